using System.CommandLine;
using System.Text.Json.Nodes;
using Lutra.Abstractions.Text;
using Lutra.Cli.Client;
using Lutra.Cli.Input;
using Lutra.Cli.Output;
using Lutra.Settings.Copies;

namespace Lutra.Cli.Commands.Leases;

/// <summary>
/// Revokes leases that have no keys. The store cannot do that by itself, because a lease that an old release left behind looks like one
/// that a client has not used yet.
/// </summary>
internal sealed class LeasePruneCommand : ClientCommand
{
    private const int ProgressLinesFrom = 1000;

    private readonly DurationOption idle = new("--idle", "Keep leases that were granted or renewed within this time [default: 10m]");
    private readonly Confirmation confirmation = new("Count the leases", Confirmation.NeverAsks);

    public LeasePruneCommand()
        : base("prune", "Revokes leases that have no keys and are not being renewed")
    {
        Add(idle);
        confirmation.AddTo(this);
    }

    protected override async Task<ExitCode> RunAsync(ILutraClient client, ParseResult parsed, ResultWriter writer, CancellationToken cancellationToken)
    {
        var idleSeconds = DurationText.WholeSeconds(parsed.GetValue(idle) ?? TimeSpan.FromMinutes(10));
        var (revokes, unused) = (!confirmation.IsDryRun(parsed), 0);
        var leases = await client.LeasesAsync(cancellationToken);
        await TransferProgress.ShowAsync("prune", leases.Length, PruneAllAsync, leases.Length >= ProgressLinesFrom ? ErrorOutput.Hint : null);
        writer.Write(
            new JsonObject { ["leases"] = leases.Length, ["unused"] = unused },
            $"{(revokes ? "Revoked" : "Would revoke")} {unused} of {Plural.Of(leases.Length, "lease")}.");
        return ExitCode.Ok;

        async Task<int> PruneAllAsync(Action<double> report)
        {
            var (gate, done) = (new Lock(), 0);
            await Parallel.ForEachAsync(leases, LeaseCalls.Parallel(cancellationToken), async (lease, stop) =>
            {
                await PruneAsync(lease, stop);
                lock (gate)
                    report(++done);
            });
            return done;
        }

        async ValueTask PruneAsync(long lease, CancellationToken stop)
        {
            try
            {
                var status = await client.LeaseAsync(lease, withKeys: true, stop);
                if (!status.Keys.IsEmpty || status.GrantedTtlSeconds - status.TtlSeconds < idleSeconds)
                    return;
                if (revokes)
                    await client.RevokeLeaseAsync(lease, stop);
                Interlocked.Increment(ref unused);
            }
            catch (LutraException ended) when (ended.Error == LutraError.LeaseNotFound)
            {
                // It ended after it was listed.
            }
        }
    }
}
