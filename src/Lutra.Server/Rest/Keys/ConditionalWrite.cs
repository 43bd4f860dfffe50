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

        // Compares must all hold, so "one of these revisions" is the other branch of "none of them".
        var isNegated = precondition.Match is { Revisions.Length: > 1 };
        var transaction = isNegated
            ? new TransactionOperation([.. Negate(precondition).ToCompares(key)], [look], [write])
            : new TransactionOperation([.. precondition.ToCompares(key)], [write], [look]);
        var result = await call.Node.TransactAsync(transaction, options, call.Aborted);
        if (result.Succeeded != isNegated)
            return result.Results[0];

        var seen = (RangeResult)result.Results[0];
        call.SetRevision(result.Revision);
        call.Refuse(Problem.CompareFailed(seen.KeyValues.IsEmpty ? 0 : seen.KeyValues[0].ModRevision.Value));
        return null;
    }

    private static Precondition Negate(Precondition several)
    {
        var allowed = several.Match!.Value.Revisions.RemoveAll(revision => several.NoneMatch?.Has(revision) == true);
        return new Precondition(Match: null, NoneMatch: new EntityTags(IsAny: false, allowed));
    }
}
