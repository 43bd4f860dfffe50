using Lutra.Server.Calls.Errors;
using Lutra.Server.Rest.Requests;

namespace Lutra.Server.Rest.Keys;

/// <summary>Writes a key only if its revision matches. This is one transaction, whose other branch reads the actual revision.</summary>
internal static class ConditionalWrite
{
    /// <returns>Null if the precondition failed; the client then got its answer (412).</returns>
    public static async ValueTask<OperationResult?> RunAsync(
        RestCall call, Precondition precondition, ReadOnlyMemory<byte> key, Operation write, WriteOptions options)
    {
        var look = new RangeOperation(KeyRange.Single(key), KeysOnly: true);
        if (precondition.Match is { Revisions.Length: > 1 } several)
        {
            // A transaction's compares must all hold, so choose the one revision that can.
            var current = await call.Node.RangeAsync(look, default, call.Aborted);
            var revision = current.KeyValues.IsEmpty ? 0 : current.KeyValues[0].ModRevision.Value;
            precondition = precondition with { Match = several with { Revisions = several.Has(revision) ? [revision] : [] } };
        }

        var transaction = new TransactionOperation([.. precondition.ToCompares(key)], [write], [look]);
        var result = await call.Node.TransactAsync(transaction, options, call.Aborted);
        if (result.Succeeded)
            return result.Results[0];

        var seen = (RangeResult)result.Results[0];
        call.SetRevision(result.Revision);
        call.Refuse(Problem.CompareFailed(seen.KeyValues.IsEmpty ? 0 : seen.KeyValues[0].ModRevision.Value));
        return null;
    }
}
