using Lutra.Keyspace.Apply;
using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Model;
using Lutra.Keyspace.Views;
using Lutra.Node.Model;
using Lutra.Node.Model.Reports;
using Lutra.Node.Platform;
using Lutra.Node.Replica.Loop;

namespace Lutra.Node.Api.Handlers;

/// <summary>What changes for the requests of this process while its cluster follows another store.</summary>
internal sealed class FollowHandler(NodeLoop loop, NodeClock clock, LutraNodeOptions options, WriteHandler writes, CorruptionGuard damage)
{
    private const long ComparisonWaitMillisMax = 60_000;

    /// <summary>Null if the cluster has never followed a source, as far as this node knows.</summary>
    public FollowState? State => loop.Replica?.Keyspace.Following;

    /// <summary>Whether the store is a copy of a source, or is about to become one.</summary>
    public bool IsReadOnly => State?.IsReadOnly ?? (options.Follower is not null && Revision <= 1);

    /// <summary>Whether the first copy is incomplete, so that the source's users may be missing.</summary>
    public bool AwaitsCopy => IsReadOnly && State is not { HasCopy: true };

    private bool AwaitsComparison => State is { Phase: FollowPhase.Following, LastComparison: null };

    private long Revision => loop.Replica?.Keyspace.Revision.Value ?? 0;

    private string Source => State?.Source ?? options.Follower?.Source ?? "";

    public async ValueTask<FollowState> ChangeAsync(FollowCommand command, Caller caller, CancellationToken cancellationToken)
    {
        var result = await writes.Write(command, default, caller).WaitAsync(cancellationToken).ConfigureAwait(false);
        return ((FollowResult)result).State;
    }

    /// <summary>
    /// A takeover needs a comparison, and a large source may get one only on request. Requests it, and waits for a limited time.
    /// </summary>
    public async ValueTask CompareOnceAsync(Caller caller, CancellationToken cancellationToken)
    {
        if (AwaitsComparison && State is { IsComparisonRequested: false })
            await ChangeAsync(new RequestComparisonCommand(), caller, cancellationToken).ConfigureAwait(false);
        var deadlineMillis = clock.NowMillis + ComparisonWaitMillisMax;
        while (AwaitsComparison && clock.NowMillis < deadlineMillis && Report(isForRoot: false) is { Configured: true, Failure: null })
            await Polling.DelayAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>
    /// Called before a read while <see cref="IsReadOnly"/>, and after the read index of a linearizable one. Waits until this node has what
    /// the source had when the read began.
    /// </summary>
    /// <exception cref="LutraException">Unavailable: the read could be stale, or there is nothing to read yet.</exception>
    public async ValueTask ConfirmReadAsync(Consistency consistency, CancellationToken cancellationToken)
    {
        if (State is not { HasCopy: true } state)
            throw new LutraException(LutraError.Unavailable, $"This cluster follows {Source}, and its full sync is not complete yet.");
        if (consistency != Consistency.Linearizable)
            return;
        var (before, deadlineMillis) = (Revision, clock.NowMillis + options.RequestTimeoutMillis);
        if (options.Follower is not { } follower)
            throw Unconfirmed("this node was started without the source");
        if (!state.IsStreaming)
            throw Unconfirmed("its data is not current");
        SourcePosition source;
        try
        {
            var timeout = TimeSpan.FromMilliseconds(options.RequestTimeoutMillis);
            source = await follower.ReadPositionAsync().WaitAsync(timeout, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception silent) when (silent is LutraException or TimeoutException)
        {
            throw Unconfirmed("the source does not confirm its revision");
        }

        // A forced takeover has also passed the source's revision.
        if (State is { IsReadOnly: true } && (source.Cluster != state.SourceCluster || source.Revision < before))
            throw Unconfirmed("the source was restored or replaced");
        if (!source.Alarms.All(state.Owns))
            throw Unconfirmed("the source has an alarm CORRUPT, so another cluster may have taken over from it");
        while (Revision < source.Revision && IsReadOnly)
        {
            if (clock.NowMillis > deadlineMillis)
                throw Unconfirmed($"it is at revision {Revision}, and the source at {source.Revision}");
            await Polling.DelayBrieflyAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Refuses a renewal, or a linearizable read after its read index, if a standby may have newer data.</summary>
    public void RequireNoSuccessor(Operation? read = null)
    {
        // A standby learns the final revision by counting the lowest key.
        if (loop.Replica?.Keyspace.Alarms.Replaced is { } refusal
            && read is not RangeOperation { CountOnly: true, Range: { IsSingleKey: true, From.Span: [0] } })
        {
            Refusal.ThrowIf(refusal);
        }
    }

    /// <summary>A lease does not count down here, and a renewal would not reach the source.</summary>
    public LeaseStatus AnswerForLease(long lease, bool renews)
    {
        if (renews)
            Refusal.ThrowIf(FollowState.RefusalOfWrites(Source));
        return Read(view => view.Lease(lease)) is { } granted
            ? new LeaseStatus(lease, granted.TtlSeconds, granted.TtlSeconds, [])
            : throw new LutraException(LutraError.LeaseNotFound, $"Lease {lease} does not exist or has expired.");
    }

    /// <summary>Null unless the cluster follows a source or has taken over from one, or this node has one in its options.</summary>
    public FollowReport? Report(bool isForRoot)
    {
        var state = State;
        if (state is null && options.Follower is null)
            return null;
        var report = new FollowReport
        {
            Phase = state is null ? (IsReadOnly ? FollowPhases.Connecting : FollowPhases.Refused) : NameOf(state.Phase),
            Source = Source,
            StandbyId = state is null ? null : Successor.NameOf(state.Fence),
            Configured = options.Follower is not null,
            Reason = state is { Reason.Length: > 0 } ? state.Reason : null,
            Revision = Revision,
            Discarded = loop.Replica?.Keyspace.ClearedAt > 0,
            Applied = state is { HasCopy: true, IsReadOnly: true } ? TimeOfNewestRevision() : null,
            ComparisonRequest = state?.ComparisonRequest ?? 0,
            LastComparison = Of(state?.LastComparison, isForRoot),
            LastEqual = Of(state?.LastEqual, isForRoot),
            FinalRevision = state is { IsReadOnly: false } ? state.FinalRevision : null,
            Forced = state?.IsForced ?? false,
            FreezeExposesUsers = options.Follower is { AlarmsDropAuth: true } && loop.Replica is { Keyspace.Auth.IsEnabled: true },
        };
        options.Follower?.AddTo(report);
        return report;
    }

    private static string NameOf(FollowPhase phase) => phase switch
    {
        FollowPhase.Copying => FollowPhases.Copying,
        FollowPhase.Following => FollowPhases.Following,
        FollowPhase.Diverged => FollowPhases.Diverged,
        FollowPhase.Freezing => FollowPhases.Freezing,
        FollowPhase.Thawing => FollowPhases.Thawing,
        _ => FollowPhases.TakenOver,
    };

    private static ReportedComparison? Of(SourceComparison? comparison, bool isForRoot) => comparison is null ? null : new()
    {
        Outcome = comparison.Outcome switch
        {
            ComparisonOutcome.Equal => ComparisonOutcomes.Equal,
            ComparisonOutcome.HistoryDiffers => ComparisonOutcomes.HistoryDiffers,
            ComparisonOutcome.KeysDiffer => ComparisonOutcomes.KeysDiffer,
            _ => ComparisonOutcomes.Missed,
        },
        Revision = comparison.Revision,
        Hash = comparison.Hash,
        Time = DateTimeOffset.FromUnixTimeMilliseconds(comparison.TimeMillis),
        Key = isForRoot && !comparison.Key.IsEmpty ? comparison.Key.ToArray() : null,
        Request = comparison.Request,
        Final = comparison.IsFinal,
    };

    private DateTimeOffset? TimeOfNewestRevision()
    {
        try
        {
            return Read(view => view.NewestStamp?.Time);
        }
        catch (LutraException)
        {
            // The rest of the report shows that the node is being repaired or is stopping.
            return null;
        }
    }

    private T? Read<T>(Func<KeyspaceView, T?> read) => loop.Replica is not { } replica ? default : damage.Read(replica.Keyspace, keyspace =>
    {
        using var view = keyspace.Pin();
        return read(view);
    });

    private LutraException Unconfirmed(string reason) => new(
        LutraError.Unavailable,
        $"This cluster follows {Source} and cannot serve a linearizable read: {reason}. A serializable read returns its data.");
}
