using Lutra.Abstractions.Operations;
using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Layout;
using Lutra.Keyspace.Model;
using Lutra.Node.Model;
using Lutra.Node.Peers.Messages;
using Lutra.Node.Platform;
using Lutra.Node.Replica.Inputs;
using Lutra.Node.Replica.Loop;

namespace Lutra.Node.Api.Handlers;

/// <summary>Takes lease requests of this process.</summary>
internal sealed class LeaseHandler(
    NodeLoop loop, NodeClock clock, LutraNodeOptions options, WriteHandler writes, ReadHandler reads, FollowHandler following)
{
    private const int DrawsMax = 16;

    private readonly Completions completions = new(loop.Boundary);
    private readonly LeaseIds ids = new(new SystemRandom());

    /// <summary>The shortest time to live: a holder must be able to renew the lease after an election, as in etcd.</summary>
    private long TtlSecondsMin => ((3L * options.ElectionTimeoutMillis / 2) + 999) / 1000;

    /// <param name="isBound">See <see cref="GrantLeaseCommand.IsBound"/>.</param>
    public async ValueTask<GrantLeaseResult> GrantAsync(long ttlSeconds, long lease, bool isBound, Caller caller, CancellationToken cancellationToken)
    {
        if (isBound)
            await WaitForFirstFeatureLevelAsync(cancellationToken).ConfigureAwait(false);
        var ttl = ttlSeconds < 1 ? ttlSeconds : Math.Max(ttlSeconds, TtlSecondsMin);
        for (var draw = 1; ; draw++)
        {
            var number = lease != 0 ? lease : ids.Next();
            try
            {
                var grant = new GrantLeaseCommand(number, ttl) { IsBound = isBound };
                return (GrantLeaseResult)await writes.Write(grant, default, caller).AsTask().WaitAsync(cancellationToken).ConfigureAwait(false);
            }
            catch (LutraException taken) when (taken.Error == LutraError.LeaseExists && lease == 0 && draw < DrawsMax)
            {
                // The id is in use: draws another one.
            }
        }
    }

    /// <summary>
    /// Writes a key with a lease of its own. The grant and the put enter the log together, in this order. Returns null if they must be
    /// repeated one after the other: only the put got there, or the drawn id belongs to another lease.
    /// </summary>
    public async ValueTask<PutResult?> TryPutAsync(PutOperation put, long ttlSeconds, WriteOptions options, Caller caller, CancellationToken cancellationToken)
    {
        // Only an ordinary put reads the previous value for its caller.
        if (put.ReturnPrevious)
            return null;
        await WaitForFirstFeatureLevelAsync(cancellationToken).ConfigureAwait(false);
        var lease = options.IdempotencyKey is not null ? LeaseOf(options, caller) : ids.Next();
        var (grant, write) = writes.WritePair(
            new GrantLeaseCommand(lease, Math.Max(ttlSeconds, TtlSecondsMin)) { IsBound = true }, new WriteCommand(put with { Lease = lease }), options, caller);
        try
        {
            await Task.WhenAll(grant, write).WaitAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (LutraException)
        {
            // Each of the two has its own error.
        }

        var (granted, written) = (ErrorOf(grant), ErrorOf(write));
        if (written == LutraError.LeaseNotFound || (granted == LutraError.LeaseExists && options.IdempotencyKey is null))
            return null;
        var isUnused = granted is null && (written is { } error
            ? ExpiringPut.LeavesLeaseUnused(error, options)
            : ExpiringPut.WasRepeated(grant.Result.Revision, write.Result));
        if (isUnused)
            await ((Task)RevokeAsync(lease, caller, CancellationToken.None).AsTask()).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return ((PutResult)await write.ConfigureAwait(false)) with { Lease = lease };
    }

    /// <summary>The lease of a put with an idempotency key, or 0. A retry gets the lease of an attempt that had no user.</summary>
    public long LeaseOf(WriteOptions write, in Caller caller) =>
        caller.Name is { } user && write.IdempotencyKey is { } key && loop.Replica?.Keyspace.IsShared(key) == false
            ? ExpiringPut.LeaseOf(write, AuthRecords.ToBytes(user))
            : ExpiringPut.LeaseOf(write);

    public async ValueTask<RevokeLeaseResult> RevokeAsync(long lease, Caller caller, CancellationToken cancellationToken) =>
        (RevokeLeaseResult)await writes.Write(new RevokeLeaseCommand(lease), default, caller).AsTask().WaitAsync(cancellationToken).ConfigureAwait(false);

    public ValueTask<LeaseStatus> KeepAliveAsync(long lease, CancellationToken cancellationToken) =>
        AskAsync(new LeaseQuestion(lease, Renews: true), cancellationToken);

    public ValueTask<LeaseStatus> StatusAsync(long lease, CancellationToken cancellationToken) =>
        AskAsync(new LeaseQuestion(lease, Renews: false), cancellationToken);

    // This node may not have applied the takeover yet.
    private async ValueTask<bool> IsFollowerAsync(CancellationToken cancellationToken)
    {
        if (following.IsReadOnly)
            await reads.UpToDate().WaitAsync(cancellationToken).ConfigureAwait(false);
        return following.IsReadOnly;
    }

    // A new cluster sets its feature level a tick after its first election. Leases granted before that could not be bound.
    private async ValueTask WaitForFirstFeatureLevelAsync(CancellationToken cancellationToken)
    {
        if (loop.Replica is not { Keyspace.FeatureLevel: 0 })
            return;
        await reads.UpToDate().AsTask().WaitAsync(cancellationToken).ConfigureAwait(false);
        await writes.WaitForFeatureLevelAsync(1, cancellationToken).ConfigureAwait(false);
    }

    private static LutraError? ErrorOf(Task ended) => (ended.Exception?.InnerException as LutraException)?.Error;

    private async ValueTask<LeaseStatus> AskAsync(LeaseQuestion question, CancellationToken cancellationToken)
    {
        if (await IsFollowerAsync(cancellationToken).ConfigureAwait(false))
            return following.AnswerForLease(question.Lease, question.Renews);
        var asked = new AwaitedQuestion(question, clock.NowMillis + options.RequestTimeoutMillis, completions);
        loop.Post(asked);
        var answer = await asked.Answer.WaitAsync(cancellationToken).ConfigureAwait(false);
        if (answer.Error is { } error)
            throw NodeRefusal.Of(loop, error, answer.Message ?? "");
        if (question.Renews)
            following.RequireNoSuccessor();
        return new LeaseStatus(question.Lease, answer.TtlSeconds, answer.RemainingSeconds, []);
    }

    private sealed class AwaitedQuestion : ClientLeaseRequest, ICompletion
    {
        private readonly TaskCompletionSource<LeaseAnswer> source = new();
        private readonly Completions completions;
        private LeaseAnswer answer;

        public AwaitedQuestion(LeaseQuestion question, long deadlineMillis, Completions completions)
        {
            (Question, DeadlineMillis) = (question, deadlineMillis);
            this.completions = completions;
        }

        public Task<LeaseAnswer> Answer => source.Task;

        public override void Answered(LeaseAnswer answer)
        {
            this.answer = answer;
            completions.Add(this);
        }

        public void Run() => source.TrySetResult(answer);
    }
}
