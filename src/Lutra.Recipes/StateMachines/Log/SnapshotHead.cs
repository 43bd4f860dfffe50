using System.Text.Json;
using System.Text.Json.Serialization;
using Lutra.Recipes.StateMachines.Json;

namespace Lutra.Recipes.StateMachines.Log;

/// <summary>The value of the key <c>log/head</c>, which describes a state machine's newest snapshot (docs/formats.md).</summary>
/// <param name="Generation">The version that the key has. It differs if anything else has written the key.</param>
/// <param name="Position">The version that the key <c>log/tail</c> had after the snapshot's last batch.</param>
/// <param name="Revision">The revision of that batch; 0 if the snapshot has replaced the whole log.</param>
/// <param name="Version">The enabled version of the state machine.</param>
internal sealed record SnapshotHead(long Generation, long Position, long Revision, int Version)
{
    public const int CurrentFormat = 1;

    public int Format { get; set; } = CurrentFormat;

    /// <summary>The folder of its chunks.</summary>
    public string Id { get; set; } = "";

    /// <summary>The chunks begin with this many bytes of state. After a revert, records of the log follow.</summary>
    public int StateBytes { get; set; }

    public string Sha256 { get; set; } = "";

    /// <summary>The <see cref="JsonFingerprint"/> of the state.</summary>
    public string Fingerprint { get; set; } = "";

    public byte[] Encode() => JsonSerializer.SerializeToUtf8Bytes(this, SnapshotHeadJson.Default.SnapshotHead);

    /// <returns>Null if no state machine has written this version of the key.</returns>
    /// <exception cref="StateMachineException">A later release has.</exception>
    public static SnapshotHead? Decode(KeyValue? key)
    {
        try
        {
            var head = key?.Json(SnapshotHeadJson.Default.SnapshotHead);
            if (head?.Format > CurrentFormat)
                throw new StateMachineException($"'{key!.KeyText()}' has the format {head.Format}, which needs a later release of Lutra.");
            return head?.Generation == key?.Version ? head : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }
}

[JsonSerializable(typeof(SnapshotHead))]
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower)]
internal sealed partial class SnapshotHeadJson : JsonSerializerContext;
