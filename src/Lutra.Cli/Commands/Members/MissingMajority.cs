namespace Lutra.Cli.Commands.Members;

/// <summary>
/// Explains a change of the members that has timed out. The node waits longer for a leader than the client waits for the node, so the
/// client's own error does not name the cause.
/// </summary>
internal static class MissingMajority
{
    private static readonly TimeSpan StatusTimeout = TimeSpan.FromSeconds(5);

    public static async Task<T> ExplainAsync<T>(ILutraClient client, ValueTask<T> change)
    {
        try
        {
            return await change;
        }
        catch (LutraException failure) when (failure.Error is LutraError.OutcomeUnknown or LutraError.Unavailable)
        {
            if (await StatusAsync(client) is not { LeaderLabel: null, Role: not NodeRole.Waiting } status)
                throw;
            throw new LutraException(
                failure.Error,
                $"{failure.Message} Node {status.Label} has no leader, so a majority of the voters is probably down or unreachable. "
                + "Members cannot be changed without it. Start the missing ones; if they are lost for good, see 'lutra recover'.",
                failure);
        }
    }

    private static async Task<NodeStatus?> StatusAsync(ILutraClient client)
    {
        using var timeout = new CancellationTokenSource(StatusTimeout);
        try
        {
            return await client.StatusAsync(timeout.Token);
        }
        catch (Exception unknown) when (unknown is LutraException or OperationCanceledException)
        {
            return null;
        }
    }
}
