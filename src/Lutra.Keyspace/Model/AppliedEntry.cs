namespace Lutra.Keyspace.Model;

/// <summary>The outcome of an applied entry, for the request that waits for it.</summary>
/// <param name="Proposal">Default for entries without a client.</param>
/// <param name="Result">Null if the command was refused, has no result, or none was requested.</param>
/// <param name="Refusal">Why the command changed nothing; null if it succeeded.</param>
internal readonly record struct AppliedEntry(ProposalId Proposal, OperationResult? Result, Refusal? Refusal);

/// <summary>A refusal that follows from the state, so it is the same on every node.</summary>
internal sealed record Refusal(LutraError Error, string Message)
{
    internal static void ThrowIf(Refusal? refusal)
    {
        if (refusal is not null)
            throw new LutraException(refusal.Error, refusal.Message);
    }
}
