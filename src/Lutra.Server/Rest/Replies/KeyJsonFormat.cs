using System.Buffers;
using System.Text.Json;
using Lutra.Keyspace.Model;
using Lutra.Protocol.Http;
using Lutra.Protocol.Json;
using Lutra.Protocol.Keys;
using Lutra.Server.Calls.Results;
using Microsoft.AspNetCore.Http;

namespace Lutra.Server.Rest.Replies;

/// <summary>Writes keys as <see cref="KeyValueBody"/> does, and nothing around them.</summary>
internal class KeyJsonFormat(HttpResponse response) : ResultFormat
{
    private const int FieldsBytes = 160;

    // JSON takes six bytes for each of these.
    private static readonly SearchValues<byte> Controls =
        SearchValues.Create([.. Enumerable.Range(0, ' ').Where(static code => code is not ('\t' or '\n' or '\r')).Select(static code => (byte)code), 0x7f]);

    private Utf8JsonWriter? writer;

    public override RestOutput Output { get; } = new(response, MediaTypes.Json);

    /// <summary>About the most that a key takes in JSON.</summary>
    public static int SizeBytes(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) => FieldsBytes + SizeBytes(key) + SizeBytes(value);

    public override int SizeBytes(in FoundKey found) => SizeBytes(found.Key, found.Value);

    public override void Encode(ResultPart part, in FoundKey found, bool isFirst)
    {
        if (!isFirst)
            part.Encoded.Write(","u8);
        var json = WriterOn(part.Encoded);
        Write(json, found);
        json.Flush();
    }

    public override void WriteKeys(ResultPart part, bool areLast) => part.Encoded.MoveTo(Output.Body);

    protected virtual void Write(Utf8JsonWriter json, in FoundKey found) =>
        new KeyValueBody(default, default, found.ModRevision, found.CreateRevision, found.Version, found.Lease).Write(json, found.Key, found.Value);

    protected Utf8JsonWriter WriterOn(IBufferWriter<byte> target)
    {
        writer?.Reset(target);
        return writer ??= new Utf8JsonWriter(target, LutraJson.WriterOptions);
    }

    private static int SizeBytes(ReadOnlySpan<byte> bytes) => bytes.Length * (bytes.ContainsAny(Controls) && BytesJson.IsText(bytes) ? 6 : 2);
}
