using System.Buffers;
using System.Text.Json;
using Lutra.Keyspace.Model;
using Lutra.Protocol.Json;
using Lutra.Protocol.Leases;
using Lutra.Server.Calls.Results;
using Lutra.Server.Rest.Replies;
using Microsoft.AspNetCore.Http;

namespace Lutra.Server.Rest.Leases;

/// <summary>Writes a <see cref="LeaseReply"/> with its keys or, without <paramref name="lease"/>, a <see cref="LeasesReply"/>.</summary>
internal sealed class LeaseListJsonFormat(HttpResponse response, LeaseStatus? lease) : KeyJsonFormat(response)
{
    public override void Begin(ResultPart part)
    {
        var json = WriterOn(Output.Body);
        json.WriteStartObject();
        if (lease is not null)
        {
            json.WriteNumber("lease", lease.Lease);
            json.WriteNumber("granted_ttl", lease.GrantedTtlSeconds);
            json.WriteNumber("ttl", lease.TtlSeconds);
        }

        json.WriteStartArray(lease is null ? "leases" : "keys");
        json.Flush();
    }

    public override void End(ResultPart part) => Output.Body.Write("]}"u8);

    protected override void Write(Utf8JsonWriter json, in FoundKey found)
    {
        if (lease is null)
            json.WriteNumberValue(found.Lease);
        else
            JsonSerializer.Serialize(json, KeyName.Of(found.Key), LutraJson.Lenient.KeyName);
    }
}
