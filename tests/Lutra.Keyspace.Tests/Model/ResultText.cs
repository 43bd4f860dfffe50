using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Model;

namespace Lutra.Keyspace.Tests.Model;

/// <summary>Responses as text, to compare those of the model and the product.</summary>
internal static class ResultText
{
    public const string Done = "done";

    public static string Of(AppliedEntry applied) => applied.Refusal is { } refusal ? Of(refusal) : applied.Result is { } result ? Of(result) : Done;

    public static string Of(Refusal refusal) => Of(refusal.Error);

    public static string Of(LutraError error) => $"refused: {error}";

    public static string Of(OperationResult result) => result switch
    {
        PutResult put => $"@{put.Revision} put [{Text.Of(put.Previous)}]",
        DeleteResult delete => $"@{delete.Revision} deleted {delete.Deleted} [{Text.Of(delete.Previous)}]",
        RangeResult range => $"@{range.Revision} {range.Count}{(range.More ? "+" : "")} [{Text.Of(range.KeyValues)}]",
        TransactionResult transaction => $"@{transaction.Revision} {transaction.Succeeded} ({string.Join("; ", transaction.Results.Select(Of))})",
        GrantLeaseResult grant => $"@{grant.Revision} lease {grant.Lease} for {grant.TtlSeconds}",
        RevokeLeaseResult revoke => $"@{revoke.Revision} revoked",
        CheckpointLeasesResult checkpoint => $"@{checkpoint.Revision} written down",
        CompactResult compact => $"@{compact.Revision} compacted",
        _ => throw new InvalidOperationException(),
    };
}

/// <summary>A request as text. Equal texts mean equal requests.</summary>
internal static class RequestText
{
    public static string Of(Command command) => Convert.ToHexString(CommandCodec.Encode(default, command));
}
