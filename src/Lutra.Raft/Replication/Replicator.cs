using Lutra.Raft.Coverage;
using Lutra.Raft.Log;
using Lutra.Raft.Quorum;

namespace Lutra.Raft.Replication;

/// <summary>Decides what a leader sends to a follower, once for each output, so that gathered entries are sent together.</summary>
internal sealed class Replicator(RaftState state, Partners partners)
{
    /// <summary>A state counts as lost after this many election timeouts without a confirmation.</summary>
    private const int SnapshotElectionTimeouts = 10;

    private readonly RaftLog log = state.Log;
    private readonly RaftOptions options = state.Options;

    /// <summary>Sends what is due: a heartbeat, as many entries as the window allows, or a new commit index or offer.</summary>
    public void Send(Progress follower, ulong round)
    {
        if (follower.HeartbeatDue)
            SendHeartbeat(follower, round);
        switch (follower.State)
        {
            case ProgressState.Probe when !follower.IsPaused:
                SendProbe(follower, round);
                break;
            case ProgressState.Replicate:
                SendEntries(follower, round);
                break;
            default:
                break;
        }
    }

    /// <summary>
    /// No wait lasts for ever (pitfall S06). A read from disk is requested again after an election timeout. A follower that is receiving a
    /// state is asked for its progress once in each election timeout, because its reply may have been lost, and is probed again after ten.
    /// </summary>
    public void Tick(Progress follower, ulong round)
    {
        var waitedTicks = state.NowTick - follower.WaitingSinceTick;
        if (follower.Fetching is not null && waitedTicks >= options.ElectionTicks)
        {
            CoveragePoints.FetchTimedOut.Hit();
            follower.EndFetch();
        }
        if (follower.State != ProgressState.Snapshot || waitedTicks == 0)
            return;
        if (waitedTicks >= SnapshotElectionTimeouts * options.ElectionTicks)
        {
            CoveragePoints.SnapshotTimedOut.Hit();
            follower.BecomeProbe();
        }
        else if (waitedTicks % options.ElectionTicks == 0 && follower.SnapshotIndex > LogIndex.Zero)
        {
            CoveragePoints.SnapshotProbed.Hit();
            ProbeSnapshot(follower, round);
        }
    }

    /// <summary>Entries were read from disk. Ignored unless they are the requested ones.</summary>
    public void OnFetched(Progress follower, LogIndex first, IReadOnlyList<Entry> entries, ulong round)
    {
        if (follower.Fetching != first)
        {
            CoveragePoints.FetchNotRequested.Hit();
            return;
        }
        follower.EndFetch();
        if (follower.State != ProgressState.Replicate || follower.Next != first)
            return;
        var sizeBytes = 0;
        var count = 0;
        while (count < entries.Count && entries[count].Index.Value == first.Value + (ulong)count && log.Holds(entries[count].Position))
            sizeBytes += entries[count++].SizeBytes;
        if (count == 0 || log.TermAt(first.Previous) is not { } term)
        {
            CoveragePoints.FetchedEntriesWereCut.Hit();
            // The log was cut meanwhile, or the read failed. Tries again with the next heartbeat.
            follower.BecomeProbe();
            follower.Pause();
            return;
        }

        var fetched = new Entry[count];
        for (var i = 0; i < count; i++)
            fetched[i] = entries[i];
        SendAppend(follower, new LogPosition(first.Previous, term), fetched, sizeBytes, round);
    }

    private void ProbeSnapshot(Progress follower, ulong round)
    {
        if (log.TermAt(follower.SnapshotIndex) is { } term)
            SendAppend(follower, new LogPosition(follower.SnapshotIndex, term), default, 0, round);
    }

    private void SendHeartbeat(Progress follower, ulong round)
    {
        var commit = state.Commit < follower.Matched ? state.Commit : follower.Matched;
        state.Send(new Heartbeat(state.Id, follower.Node, state.Term, commit, round));
        follower.HeartbeatDue = false;
        if (follower.CommitSent < commit)
            follower.CommitSent = commit;
    }

    private void SendProbe(Progress follower, ulong round)
    {
        if (log.TermAt(follower.Next.Previous) is not { } term)
        {
            WantSnapshot(follower);
            return;
        }

        var entries = ReadOnlyMemory<Entry>.Empty;
        var sizeBytes = 0;
        if (!follower.IsRetry && follower.Next >= log.FirstInMemory && follower.Next <= log.Last.Index)
            entries = log.Slice(follower.Next, options.AppendBytesMax, out sizeBytes);
        SendAppend(follower, new LogPosition(follower.Next.Previous, term), entries, sizeBytes, round);
    }

    private void SendEntries(Progress follower, ulong round)
    {
        var sent = false;
        CoveragePoints.InflightFull.HitIf(follower.Inflight.IsFull);
        while (follower.Next <= log.Last.Index && !follower.Inflight.IsFull && follower.Fetching is null)
        {
            if (log.TermAt(follower.Next.Previous) is not { } term)
            {
                WantSnapshot(follower);
                return;
            }

            if (follower.Next < log.FirstInMemory)
            {
                Fetch(follower);
                break;
            }

            var entries = log.Slice(follower.Next, options.AppendBytesMax, out var sizeBytes);
            SendAppend(follower, new LogPosition(follower.Next.Previous, term), entries, sizeBytes, round);
            sent = true;
        }

        var previous = follower.Next.Previous;
        var isDue = follower.ProbeDue || partners.AwaitsCommit(follower);
        if (!sent && (isDue || follower.CommitSent < Adoptable(partners.Offer(follower, previous), previous)))
        {
            if (log.TermAt(previous) is { } lastTerm)
                SendAppend(follower, new LogPosition(previous, lastTerm), default, 0, round);
            else if (follower.ProbeDue)
                WantSnapshot(follower); // What was sent last is unanswered, and the log was cut past it.
        }

        follower.ProbeDue = false;
    }

    private void SendAppend(Progress follower, LogPosition previous, ReadOnlyMemory<Entry> entries, int sizeBytes, ulong round)
    {
        var last = new LogIndex(previous.Index.Value + (ulong)entries.Length);
        var offer = partners.Offer(follower, last);
        state.Send(new AppendRequest(state.Id, follower.Node, state.Term, previous, entries, state.Commit, round) { Offer = offer });
        var commit = Adoptable(offer, last);
        if (follower.State == ProgressState.Replicate && follower.CommitSent < commit)
            follower.CommitSent = commit;
        follower.CommitAnnounced = state.Commit;
        follower.Sent(last, sizeBytes);
    }

    /// <summary>How far a follower can commit after a message that ends with <paramref name="last"/>.</summary>
    private LogIndex Adoptable(LogIndex offer, LogIndex last) => offer > state.Commit ? offer : state.Commit < last ? state.Commit : last;

    private void Fetch(Progress follower)
    {
        var last = log.FirstInMemory.Previous;
        CoveragePoints.EntriesFetchedFromDisk.Hit();
        state.Output.EntriesWanted.Add(new EntriesWanted(follower.Node, follower.Next, last, options.AppendBytesMax));
        follower.StartFetch(follower.Next, state.NowTick);
    }

    private void WantSnapshot(Progress follower)
    {
        follower.BecomeSnapshot(state.NowTick);
        CoveragePoints.SnapshotWanted.Hit();
        state.Output.SnapshotsWanted.Add(follower.Node);
    }
}
