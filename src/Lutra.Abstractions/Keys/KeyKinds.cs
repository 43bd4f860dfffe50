using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using System.Text.Unicode;

namespace Lutra.Abstractions.Keys;

/// <summary>What a key is. docs/using/folders.md says what each tool does with each kind.</summary>
internal enum KeyKind
{
    /// <summary>Data that can be a setting.</summary>
    Text,

    /// <summary>All other data, which includes the entries of caches.</summary>
    Binary,

    /// <summary>A holder or a waiter of a lock or an election, or a cooldown.</summary>
    Lock,

    /// <summary>A part of a log. Its revision is its place, so it cannot be written again.</summary>
    StateMachine,

    /// <summary>What a key ring, a scheduled job, a cache or a state machine has noted for itself.</summary>
    Record,
}

/// <summary>A key is data unless it proves to be something else, by having one of the formats of docs/formats.md.</summary>
internal static partial class KeyKinds
{
    private const int ProofBytes = 1024;

    /// <inheritdoc cref="MachineOf" path="/param"/>
    public static KeyKind Of(KeyValue key, ISet<string>? machines = null) =>
        IsOfLock(key) ? KeyKind.Lock
        : MachineOf(key, machines) is not null ? KeyKind.StateMachine
        : IsRecord(key) ? KeyKind.Record
        : IsText(key.Key.Span) && IsText(key.Value.Span) ? KeyKind.Text
        : KeyKind.Binary;

    /// <summary>The prefix of the state machine that a key is a part of; null if there is none.</summary>
    /// <param name="machines">
    /// The state machines that earlier keys have shown, to which it adds. The tail of an empty log is empty, so its head is its proof.
    /// </param>
    public static string? MachineOf(KeyValue key, ISet<string>? machines = null)
    {
        var name = key.Key.Span;
        if ((name.IndexOf("/log/"u8) < 0 && name.IndexOf("/snapshots/"u8) < 0)
            || MachineName().Match(Decode(key.Key)) is not { Success: true, Groups: var parts })
            return null;
        var prefix = parts["prefix"].Value;
        if (parts["end"].Success && !(key.Value.Length < ProofBytes && EndOfLog().IsMatch(Decode(key.Value))))
            return machines?.Contains(prefix) == true ? prefix : null;
        machines?.Add(prefix);
        return prefix;
    }

    /// <summary>The value of a cooldown, which ends in its own lease as the name of a lock's entry does.</summary>
    public static byte[] CooldownValue(ReadOnlySpan<byte> holder, long lease) => [.. holder, (byte)' ', .. LockKeys.SuffixOf(lease)];

    /// <summary>Every entry of a cache begins with a byte below the tab.</summary>
    public static bool IsText(ReadOnlySpan<byte> bytes) => !bytes.ContainsAnyInRange((byte)0, (byte)('\t' - 1)) && Utf8.IsValid(bytes);

    private static string Decode(ReadOnlyMemory<byte> bytes) => Encoding.UTF8.GetString(bytes.Span);

    private static bool IsOfLock(KeyValue key)
    {
        var name = key.Key.Span;
        var slash = name.LastIndexOf((byte)'/');
        return (slash >= 0 && LockKeys.IsEntry(name[(slash + 1)..], key.Lease))
            || (key.Lease != 0 && name.EndsWith(".cooldown"u8) && key.Value.Span.EndsWith(CooldownValue([], key.Lease)));
    }

    private static bool IsRecord(KeyValue key)
    {
        var name = key.Key.Span;
        var start = key.Value.Span[..Math.Min(key.Value.Length, ProofBytes)];
        return (start.TrimStart("\ufeff"u8).StartsWith("<"u8) && KeyRingElement().IsMatch(Encoding.UTF8.GetString(start)))
            || (name.EndsWith(".schedule"u8) && IsJson(key, IsOfJob))
            || (name.EndsWith("/enums"u8) && IsJson(key, IsOfEnums))
            || (name.IndexOf("-cache/"u8) >= 0 && IsOfCache(key));
    }

    private static bool IsOfCache(KeyValue key) => CacheName().Match(Decode(key.Key)).Groups["name"].Value switch
    {
        "changed" => key.Value.Span is [] or [(byte)'*'] or [(byte)'k' or (byte)'t', ..],
        "size" => key.Value.Length == 3 * sizeof(long) && !IsText(key.Value.Span),
        "t/" => key.Value.Length == sizeof(long) && !IsText(key.Value.Span),
        "x/" => key.Value.IsEmpty,
        _ => false,
    };

    private static bool IsOfJob(JsonElement root) =>
        root.TryGetProperty("schedule", out var schedule) && schedule.ValueKind == JsonValueKind.String
        && root.TryGetProperty("next", out var next) && next.TryGetDateTimeOffset(out _);

    private static bool IsOfEnums(JsonElement root) =>
        root.GetPropertyCount() == 1 && root.TryGetProperty("enums", out var members)
        && members.EnumerateObject().All(static member => Int128.TryParse(member.Value.GetString(), provider: null, out _));

    private static bool IsJson(KeyValue key, Func<JsonElement, bool> hasFormat)
    {
        try
        {
            using var json = JsonDocument.Parse(key.Value);
            return hasFormat(json.RootElement);
        }
        catch (Exception other) when (other is JsonException or InvalidOperationException)
        {
            return false;
        }
    }

    [GeneratedRegex(
        @"^(?<prefix>.*/)(log/(?<end>head|tail)|log/batches/[0-9]{10}/[0-9a-f]{32}-[0-9]+|snapshots/[0-9]+-[0-9a-f]{32}/[0-9]{5})\z",
        RegexOptions.Singleline | RegexOptions.ExplicitCapture)]
    private static partial Regex MachineName();

    [GeneratedRegex("""^[0-9a-f]{32}-[0-9]+\z|^\{"generation":.*"state_bytes":""")]
    private static partial Regex EndOfLog();

    // A ring that was moved here from files has their declarations.
    [GeneratedRegex("""^\uFEFF?(<\?xml[^>]*>\s*)?<(key id="[^"]+"|revocation) version="[0-9]+">""", RegexOptions.ExplicitCapture)]
    private static partial Regex KeyRingElement();

    [GeneratedRegex(@"(^|[/:])(hybrid|output)-cache/(?<name>changed\z|size\z|[tx]/)", RegexOptions.ExplicitCapture)]
    private static partial Regex CacheName();
}
