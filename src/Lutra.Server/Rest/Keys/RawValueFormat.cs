using System.Buffers;
using Lutra.Keyspace.Model;
using Lutra.Protocol.Http;
using Lutra.Server.Calls.Results;
using Lutra.Server.Rest.Replies;
using Microsoft.AspNetCore.Http;

namespace Lutra.Server.Rest.Keys;

/// <summary>Writes the value of a key and nothing else.</summary>
internal sealed class RawValueFormat(HttpResponse response) : ResultFormat
{
    public override RestOutput Output { get; } = new(response, MediaTypes.Bytes);

    public override int SizeBytes(in FoundKey found) => found.Value.Length;

    public override void Encode(ResultPart part, in FoundKey found, bool isFirst) => part.Encoded.Write(found.Value);

    public override void WriteKeys(ResultPart part, bool areLast) => part.Encoded.MoveTo(Output.Body);
}
