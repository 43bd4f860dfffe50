using System.Runtime.CompilerServices;
using System.Text;
using Lutra.Recipes.Locks;

namespace Lutra;

/// <summary>
/// Leader elections by name, compatible with those of etcd and etcdctl. Candidates lead in the order in which they campaigned.
/// </summary>
public sealed class LutraElections
{
    private readonly ILutraClient client;

    internal LutraElections(ILutraClient client) => this.client = client;

    /// <summary>Waits until this program leads. Cancelling withdraws the candidate.</summary>
    /// <param name="value">Published to observers while this program leads, such as its address.</param>
    /// <inheritdoc cref="LutraLocks.AcquireAsync" path="/exception"/>
    public async ValueTask<Leadership> CampaignAsync(string name, string value, HoldOptions? options = null, CancellationToken cancellationToken = default)
    {
        var entry = await QueueEntry.TryAcquireAsync(
            client, name, Encoding.UTF8.GetBytes(value), options, timedOut: CancellationToken.None, cancellationToken)
            .ConfigureAwait(false);
        return new Leadership(client, entry!);
    }

    /// <summary>
    /// The current leader's key, published value and fencing token (<see cref="KeyValue.CreateRevision"/>), or null if nobody leads.
    /// </summary>
    /// <exception cref="LutraException">The name is empty, or the store is unavailable or denies the read.</exception>
    public async ValueTask<KeyValue?> LeaderAsync(string name, CancellationToken cancellationToken = default) =>
        (await new LockQueue(client, name).FirstAsync(keysOnly: false, cancellationToken).ConfigureAwait(false)).Holder;

    /// <summary>
    /// Streams the current leader, then each change of the leader or its value; null means that nobody leads. Changes that last only a
    /// moment may be skipped. Ends when cancelled.
    /// </summary>
    /// <exception cref="LutraException">The name is empty, or the store is unavailable or denies the read.</exception>
    public async IAsyncEnumerable<KeyValue?> ObserveAsync(string name, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        var queue = new LockQueue(client, name);
        var isFirstLook = true;
        KeyValue? last = null;
        while (true)
        {
            var (leader, seenAt) = await queue.FirstAsync(keysOnly: false, cancellationToken).ConfigureAwait(false);
            if (isFirstLook || leader?.ModRevision != last?.ModRevision)
                yield return last = leader;
            isFirstLook = false;
            var watch = new WatchOperation(queue.Range, seenAt.Next);
            await queue.WaitForChangeAsync(watch, change => queue.MayBeEntry(change.Current.Key.Span), cancellationToken)
                .ConfigureAwait(false);
        }
    }
}
