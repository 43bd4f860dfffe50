using Lutra.Node.Backup.Format;
using Lutra.Node.Backup.Writing.Plans;
using Lutra.Node.Peers.Messages;
using Lutra.Node.Replica.Agreement;
using static Lutra.Node.Backup.Writing.Plans.WriterEvent;
using static Lutra.Node.Backup.Writing.Plans.WriterState;

namespace Lutra.Node.Tests.Backup;

/// <summary>The decisions of the backup's writer, without a node or a destination.</summary>
public sealed class WriterPlanTests
{
    [Fact]
    public void A_writer_uploads_only_after_a_takeover_that_nothing_has_interrupted()
    {
        var waysIn =
            from state in Enum.GetValues<WriterState>()
            from happened in Enum.GetValues<WriterEvent>()
            where WriterStates.Next(state, happened) == Uploading
            select (state, happened);
        Assert.Equal([(TakingOver, TookOver), (Uploading, StillChosen), (Uploading, TookOver)], waysIn);
        Assert.Equal(TakingOver, After(Chosen, TookOver, Interrupted, StillChosen));
        Assert.Equal(TakingOver, After(Chosen, TookOver, NotChosen, StillChosen));
    }

    [Fact]
    public void Only_a_node_that_was_uploading_finishes_a_replaced_backup_and_only_once()
    {
        Assert.Equal(Finishing, After(Chosen, TookOver, TargetReplaced));
        Assert.Equal(Watching, After(Chosen, TookOver, TargetReplaced, TargetReplaced));
        Assert.Equal(Watching, After(Chosen, TargetReplaced));
        Assert.Equal(Watching, After(Chosen, TookOver, NotChosen));
    }

    [Fact]
    public void A_takeover_holds_for_its_term_until_another_is_requested()
    {
        var log = new ShippedLog { Term = 5, Takeovers = 2 };
        Assert.Equal(StillChosen, WriterStates.EventOf(new() { WriterTerm = 5, HasOtherTarget = true }, log, outdatedTakeovers: 1));
        Assert.Equal(Chosen, WriterStates.EventOf(new() { WriterTerm = 5 }, log, outdatedTakeovers: 2));
        Assert.Equal(Chosen, WriterStates.EventOf(new() { WriterTerm = 6 }, log, outdatedTakeovers: 1));
        Assert.Equal(TargetReplaced, WriterStates.EventOf(new() { HasOtherTarget = true }, log, outdatedTakeovers: 1));
        Assert.Equal(NotChosen, WriterStates.EventOf(new(), log, outdatedTakeovers: 1));
    }

    [Fact]
    public void A_log_is_continued_only_if_its_last_entry_is_this_nodes()
    {
        Assert.Equal(ResumeStep.Continue, Step(link: 7, own: [7]));
        Assert.Equal(ResumeStep.Branch, Step(link: 7, own: [8]));
        Assert.Equal(ResumeStep.Wait, Step(link: 7, own: []));
        Assert.Equal(ResumeStep.Restart, Step(link: 7, own: null));
        Assert.Equal(ResumeStep.Restart, Step(link: null, own: [7]));

        // After a starting state there is nothing to compare, but the next entry must not be gone.
        Assert.Equal((10L, 11L), (ResumePlan.NeededIndex(10, link: 7), ResumePlan.NeededIndex(10, LogContent.UnknownLink)));
        Assert.Equal(ResumeStep.Continue, Step(LogContent.UnknownLink, own: []));
        Assert.Equal(ResumeStep.Restart, Step(LogContent.UnknownLink, own: null));

        static ResumeStep Step(UInt128? link, UInt128[]? own) =>
            ResumePlan.Next(ResumePlan.Compare(link, own), isEstablished: true, isLost: false);
    }

    [Fact]
    public void A_missing_backup_is_begun_anew_only_if_the_others_miss_it_too()
    {
        Assert.Equal(ResumeStep.Begin, ResumePlan.Next(FoundLog.None, isEstablished: false, isLost: false));
        Assert.Equal(ResumeStep.ReportMissing, ResumePlan.Next(FoundLog.None, isEstablished: true, isLost: false));
        Assert.Equal(ResumeStep.Begin, ResumePlan.Next(FoundLog.None, isEstablished: true, isLost: true));
    }

    [Fact]
    public void The_destination_is_listed_only_after_a_pause_and_for_a_reason()
    {
        var schedule = new ShippingSchedule(markerIntervalMillis: 60_000);
        schedule.Uploaded(0);
        Assert.False(schedule.IsConfirmationDue(4_999, hasEntries: true, isInDoubt: true));
        Assert.False(schedule.IsConfirmationDue(5_000, hasEntries: false, isInDoubt: false));
        Assert.True(schedule.IsConfirmationDue(5_000, hasEntries: true, isInDoubt: false));
        Assert.True(schedule.IsConfirmationDue(60_000, hasEntries: false, isInDoubt: false));

        long?[] behind = [0, 100, 101, null];
        Assert.Equal([false, false, true, true], behind.Select(entries => schedule.IsWatchDue(10_000, entries)));
        Assert.Equal([false, true, true, true], behind.Select(entries => schedule.IsWatchDue(25_000, entries)));
    }

    [Fact]
    public void A_marker_follows_three_quiet_rounds_the_last_write_and_each_idle_interval()
    {
        var (writes, marker) = (new LogObject(default, Count: 1), new LogObject(default, Count: 0));
        var schedule = new ShippingSchedule(markerIntervalMillis: 60_000);
        schedule.Uploaded(0);
        Assert.Equal(Marker.AfterWrites, schedule.EndRound(0, marker, writes, isLast: true));
        Marker[] quiet = [.. Enumerable.Range(0, 3).Select(_ => schedule.EndRound(0, writes, writes, isLast: false))];
        Assert.Equal([Marker.None, Marker.None, Marker.AfterWrites], quiet);
        Assert.Equal(Marker.None, schedule.EndRound(59_999, marker, marker, isLast: false));
        Assert.Equal(Marker.Idle, schedule.EndRound(60_000, marker, marker, isLast: false));
    }

    [Fact]
    public void A_base_copy_is_written_when_it_is_missing_requested_or_outgrown()
    {
        var log = new LogSinceBase(Entries: 1, Cost: 9, CostMax: 10, AgeMillis: 9, AgeMillisMax: 10);
        var healthy = new KeeperFacts(LacksLog: false, IsWritingBase: false, IsBaseRequested: false, MayDelete: true, log);
        Assert.Equal(KeeperStep.Tidy, KeeperPlan.Next(healthy));
        Assert.Equal(KeeperStep.Tidy, KeeperPlan.Next(healthy with { SinceBase = log with { Entries = 0, AgeMillis = 10 } }));
        Assert.Equal(KeeperStep.Wait, KeeperPlan.Next(healthy with { MayDelete = false }));
        KeeperFacts[] due =
        [
            healthy with { SinceBase = null },
            healthy with { IsBaseRequested = true, MayDelete = false },
            healthy with { SinceBase = log with { Cost = 10 } },
            healthy with { SinceBase = log with { AgeMillis = 10 } },
        ];
        Assert.All(due, facts => Assert.Equal(KeeperStep.WriteBase, KeeperPlan.Next(facts)));
        Assert.All(due, facts => Assert.Equal(KeeperStep.Wait, KeeperPlan.Next(facts with { IsWritingBase = true })));
        Assert.All(due, facts => Assert.Equal(KeeperStep.TakeOverAgain, KeeperPlan.Next(facts with { LacksLog = true })));
    }

    [Fact]
    public void The_known_state_never_returns_to_an_earlier_branch()
    {
        var first = new SavedBackupState(Place: 1, State: null, AcknowledgedDamage.None).Restorable(default, branch: 1, 10, 100);
        Assert.Equal(first, first.Restorable(default, branch: 1, 10, 100).Began(place: 1, branch: 1));
        var second = first.Began(place: 1, branch: 2);
        Assert.Equal(new BackupState(Version: 2, default, Branch: 2, OldestIndex: 0, OldestMillis: 0), second.State);
        Assert.Equal(second, second.Restorable(default, branch: 1, 20, 200).Received(first.State, first.Acknowledged));
        Assert.Equal(second, first.Received(second.State, second.Acknowledged));
    }

    private static WriterState After(params WriterEvent[] events) => events.Aggregate(Watching, WriterStates.Next);
}
