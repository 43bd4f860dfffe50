using System.Text.Json;
using Lutra.Abstractions.Operations;
using Lutra.Protocol.Http;
using Lutra.Protocol.Json;
using Lutra.Protocol.Keys;
using Lutra.Server.Calls.Errors;
using Lutra.Server.Rest.Leases;
using Lutra.Server.Rest.Requests;

namespace Lutra.Server.Rest.Keys;

/// <summary>Writes one key; with <c>If-Match</c> or <c>If-None-Match</c> only if its revision allows it.</summary>
internal static class KeyPut
{
    private static readonly string[] Parameters = ["key", "key_base64", "lease", "ttl", "forward", "return_previous", "ignore_value", "ignore_lease"];
    private static readonly JsonEncodedText SuccessName = JsonEncodedText.Encode("success");
    private static readonly JsonEncodedText MessageName = JsonEncodedText.Encode("message");
    private static readonly JsonEncodedText StoredText = JsonEncodedText.Encode("Value successfully stored");
    private static readonly JsonEncodedText RevisionName = JsonEncodedText.Encode("revision");
    private static readonly JsonEncodedText LeaseName = JsonEncodedText.Encode("lease");
    private static readonly JsonEncodedText PreviousName = JsonEncodedText.Encode("previous");

    public static async Task HandleAsync(RestCall call)
    {
        var query = call.ParseQuery(Parameters);
        var key = call.Key(query);
        var precondition = call.Preconditions();
        await Forwarding.CheckAsync(call, query);
        var body = await ValueBody.ReadAsync(call);
        var options = call.WriteOptions();
        if (body.RequestKey is { } request)
        {
            if (options.IdempotencyKey is not null)
                throw new RefusedException(Problem.Malformed("'client_id' with 'request_id' and Idempotency-Key both identify the request. Specify only one."));
            options = options with { IdempotencyKey = request };
        }

        var put = new PutOperation(
            key, body.Value, ReturnPrevious: query.Flag("return_previous"), IgnoreValue: query.Flag("ignore_value"), IgnoreLease: query.Flag("ignore_lease"));
        if (precondition.IsEmpty && PutLease.TimeToLive(query) is { } timeToLive)
        {
            await RunAsync(
                call, body, options, default, async () => await call.Node.PutExpiringAsync(put, timeToLive, options, call.Aborted));
            return;
        }

        var lease = await PutLease.ReadAsync(call, query, options);
        if (lease.Number != 0)
            put = put with { Lease = lease.Number };
        await RunAsync(call, body, options, lease, async () => precondition.IsEmpty
            ? await call.Node.PutAsync(put, options, call.Aborted)
            : await ConditionalWrite.RunAsync(call, precondition, key, put, options));
    }

    private static async Task RunAsync(
        RestCall call, ParsedPut body, WriteOptions options, PutLease lease, Func<Task<OperationResult?>> write)
    {
        try
        {
            var done = await write() as PutResult;
            if (done is null || (lease.GrantedAt is { } grantedAt && ExpiringPut.WasRepeated(grantedAt, done)))
                await lease.TakeBackAsync(call.Node);
            if (done is not null)
                Reply(call, done, done.Lease != 0 ? done.Lease : lease.Number);
        }
        catch (LutraException refused) when (refused.Error != LutraError.OutcomeUnknown)
        {
            if (ExpiringPut.LeavesLeaseUnused(refused.Error, options))
                await lease.TakeBackAsync(call.Node);
            if (refused.Error != LutraError.IdempotencyKeyReused || body.RequestKey is null)
                throw;

            // Clients that number their requests expect a success for a repeated number; the first write stays.
            call.Reply(new DuplicateReply(), LutraJson.Lenient.DuplicateReply);
        }
    }

    private static void Reply(RestCall call, PutResult done, long lease)
    {
        call.Body?.Release();
        call.SetRevision(done.Revision);
        call.SetEntityTag(done.Revision);
        var buffer = call.Api.Buffers.Get();
        try
        {
            var writer = buffer.Writer;
            writer.WriteStartObject();
            writer.WriteBoolean(SuccessName, true);
            writer.WriteString(MessageName, StoredText);
            writer.WriteNumber(RevisionName, done.Revision.Value);
            if (lease != 0)
                writer.WriteNumber(LeaseName, lease);
            if (done.Previous is { } previous)
            {
                writer.WritePropertyName(PreviousName);
                previous.ToBody().Write(writer);
            }

            writer.WriteEndObject();
            buffer.Send(call.Http.Response, MediaTypes.Json);
        }
        finally
        {
            call.Api.Buffers.Return(buffer);
        }
    }
}
