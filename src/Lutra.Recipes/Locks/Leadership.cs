using System.Text;
using Lutra.Recipes.Failures;
using Lutra.Recipes.Locks;

namespace Lutra;

/// <summary>An election that this program won, until it disposes or loses it.</summary>
public sealed class Leadership : IAsyncDisposable
{
    private readonly ILutraClient client;
    private readonly QueueEntry entry;

    internal Leadership(ILutraClient client, QueueEntry entry) => (this.client, this.entry) = (client, entry);

    /// <summary>A number that increases with every leader: see <see cref="HeldLock.FencingToken"/>.</summary>
    public long FencingToken => entry.Revision.Value;

    /// <summary>A transaction condition that is true while this program leads.</summary>
    public Compare IsHeld => entry.IsHeld;

    /// <summary>Cancelled before another program can lead, and on dispose. See <see cref="HeldLock.Lost"/>.</summary>
    public CancellationToken Lost => entry.Lease.Lost;

    /// <inheritdoc cref="HeldLease.RenewalFault"/>
    internal string? RenewalFault => entry.Lease.RenewalFault;

    /// <inheritdoc cref="HoldOptions.Attempts"/>
    internal Attempts? Attempts => entry.Attempts;

    /// <summary>Changes the value that observers see.</summary>
    /// <exception cref="LutraException">The leadership was lost (<see cref="LutraError.LeaseNotFound"/>), or the write failed.</exception>
    public async ValueTask ProclaimAsync(string value, CancellationToken cancellationToken = default)
    {
        var proclaim = new TransactionOperation([IsHeld], [new PutOperation(entry.Key, Encoding.UTF8.GetBytes(value), entry.Lease.Id)], []);
        if (!(await client.TransactAsync(proclaim, cancellationToken: cancellationToken).ConfigureAwait(false)).Succeeded)
            throw new LutraException(LutraError.LeaseNotFound, "Leadership was lost: the lease expired or was revoked.");
    }

    /// <summary>Resigns: the next candidate leads.</summary>
    public ValueTask DisposeAsync() => entry.DisposeAsync();
}
