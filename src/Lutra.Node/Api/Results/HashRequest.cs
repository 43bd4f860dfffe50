using Lutra.Keyspace.Reads;
using Lutra.Keyspace.Views;
using Lutra.Node.Admission;
using Lutra.Node.Api.Handlers;
using Lutra.Node.Api.Host;
using Lutra.Storage.Scheduling;

namespace Lutra.Node.Api.Results;

/// <summary>One request for the hash of all revisions. It holds the history, and pins a view only during a slice.</summary>
internal sealed class HashRequest : IDisposable
{
    private readonly CorruptionGuard damage;
    private readonly HistoryHold history;
    private readonly RevisionHasher hasher;
    private readonly RevisionHashResult result;

    /// <exception cref="LutraException">The revision is compacted or in the future.</exception>
    public HashRequest(NodeHost host, Revision revision)
    {
        (damage, history) = (host.Damage, host.Keyspace.Hold());
        try
        {
            using var view = host.Keyspace.Pin();
            // Half of what a call may sort, because a hash holds it for long.
            hasher = view.OpenHasher(revision, host.Options.Tuning.ResponseBytesMax / 2);
            result = new RevisionHashResult(view.Revision, 0, revision.Value == 0 ? view.Revision : revision, view.CompactRevision);
        }
        catch
        {
            history.Dispose();
            throw;
        }
    }

    /// <summary>Runs all slices on the calling thread.</summary>
    public RevisionHashResult Run()
    {
        while (true)
        {
            if (Step() is { } done)
                return done;
        }
    }

    public async Task<RevisionHashResult> RunAsync(ClientAccount client, CancellationToken cancellationToken)
    {
        using var memory = await client.ReserveWorkAsync(hasher.MemoryBytes, cancellationToken).ConfigureAwait(false);
        while (true)
        {
            if (await client.RunMaintenanceAsync(Step, cancellationToken).ConfigureAwait(false) is { } done)
                return done;
        }
    }

    public void Dispose() => history.Dispose();

    private RevisionHashResult? Step()
    {
        var isDone = damage.Read(this, static request =>
        {
            using var view = request.history.PinDetached();
            return request.hasher.Advance(view) == Work.Finished;
        });
        return isDone ? result with { Hash = hasher.Hash } : null;
    }
}
