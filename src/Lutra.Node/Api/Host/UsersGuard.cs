using Lutra.Node.Model.Options;
using Lutra.Node.Platform;

namespace Lutra.Node.Api.Host;

/// <summary>Why a node must not serve clients while authentication is disabled.</summary>
/// <param name="Cause">The beginning of a sentence.</param>
/// <param name="Alternative">What removes the cause, as an imperative in lower case.</param>
internal sealed record UsersDemand(string Cause, string Alternative)
{
    public string RefusalOfDisabling =>
        $"{Cause}, so authentication stays enabled. To disable it, first {Alternative}. Nothing was changed.";

    public string Refusal(LutraNodeOptions options)
    {
        var names = options.Names;
        var means = options.Values.Has(OptionTable.Follow) ? $"in the source, with {names[OptionTable.FollowUser]} here"
            : names == OptionNames.Embedded ? $"with the node's {nameof(LutraNode.Users)}"
            : $"with {names[OptionTable.InitialRootPassword]}";
        return $"{Cause}, but authentication is not enabled. Give the clients users and enable it {means}, or {Alternative}.";
    }
}

/// <summary>
/// Holds a node to its <see cref="UsersDemand"/>. Whether users are enabled is replicated, so a node knows it only once it has caught up.
/// If they are not, it stops, and so does a rolling upgrade. In an unused store it waits instead, because another member or the embedding
/// program may be about to enable them. Its server refuses clients in any case. Thread-safe.
/// </summary>
internal sealed class UsersGuard(NodeLifecycle lifecycle)
{
    private UsersDemand? demand;

    /// <summary>The first demand that was made; null if the node may be open.</summary>
    public UsersDemand? Demand => Volatile.Read(ref demand);

    /// <summary>Why clients are refused; null if they are not.</summary>
    public string? Refusal => Demand is { } made && !lifecycle.Auth.IsEnabled ? made.Refusal(lifecycle.Options) : null;

    public void Require(UsersDemand made)
    {
        if (Interlocked.CompareExchange(ref demand, made, null) is null && lifecycle.Options.Get(OptionTable.InitialRootPassword) is null)
            _ = CheckAsync(made);
    }

    /// <summary>Waits until the node has caught up, and has the users that it needs.</summary>
    public Task WaitUntilReadyAsync(CancellationToken cancellationToken) =>
        WaitAsync(() => Demand is not null && !lifecycle.Auth.IsEnabled, cancellationToken);

    private async Task WaitAsync(Func<bool> isEarly, CancellationToken cancellationToken)
    {
        await lifecycle.Startup.WaitUntilReadyAsync(cancellationToken).ConfigureAwait(false);
        while (isEarly())
        {
            if (lifecycle.IsEnding)
                throw lifecycle.StoppedError();
            await Polling.DelayAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    private async Task CheckAsync(UsersDemand made)
    {
        try
        {
            await WaitAsync(() => lifecycle.Host.Following.AwaitsCopy, CancellationToken.None).ConfigureAwait(false);
            if (lifecycle.Auth.IsEnabled)
                return;
            var (host, refusal) = (lifecycle.Host, made.Refusal(lifecycle.Options));
            if (host.Revision.Value > 1 || (!host.Options.IsEmbedded && host.Keyspace.Configuration.Members.Length == 1))
                host.Fail(new LutraException(LutraError.Stopped, refusal));
            else
                lifecycle.Log(new NodeEvent(NodeEventLevel.Warning, $"{refusal} Until then, clients are refused."));
        }
        catch (LutraException)
        {
            // The node has stopped for another reason.
        }
    }
}
