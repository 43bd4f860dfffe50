using System.Runtime.CompilerServices;
using Lutra.Node.Backup;
using Lutra.Node.Backup.Format;
using Lutra.Node.Backup.Reading;
using Lutra.Node.Backup.Writing;
using Lutra.Node.Model.Options;
using Lutra.Raft;
using Lutra.Simulation.Backup;

namespace Lutra.Node.Tests.Backup;

/// <summary>Merging log objects changes nothing that can be restored, whatever happens at any of its steps.</summary>
public sealed class MergeTests
{
    private const int Writes = 12;

    private readonly BackedUpCluster backup = new();
    private readonly List<(long Revision, DateTimeOffset Time)> points = [];
    private readonly HashSet<string> damaged = [];

    private SimulatedDestination Destination => backup.Destination;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Every_revision_and_moment_stays_restorable_and_the_survey_stays_the_same(bool hasOwnLog)
    {
        Write(Writes, pauseSeconds: 1);
        Write(4, pauseSeconds: 7);
        var (before, objects) = (backup.Survey, LogOf(Destination).Length);
        MergeAll(Destination, periodSeconds: 10, hasOwnLog);

        Assert.InRange(LogOf(Destination).Length, 1, objects / 2);
        Assert.Equal((before.Start, before.End), (backup.Survey.Start, Assert.Single(backup.Survey.Intervals).End));
        Assert.Equal(before.Bases.Select(before.AgeOf), backup.Survey.Bases.Select(backup.Survey.AgeOf));
        AssertRestoresEveryPoint();
        Assert.Empty(damaged);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void After_a_crash_at_any_step_nothing_is_lost_and_the_next_leader_finishes(bool hasOwnLog)
    {
        Write(Writes, pauseSeconds: 1);
        var (expected, steps) = MergedCopy(hasOwnLog);
        for (var step = 0; step < steps; step++)
        {
            var (copy, left) = (Destination.Copy(), step);
            copy.Fails = _ => left-- <= 0;
            Assert.ThrowsAny<IOException>(() => MergeAll(copy, periodSeconds: 4, hasOwnLog));
            AssertIntact(copy);

            copy.Fails = _ => false;
            MergeAll(copy, periodSeconds: 4, hasOwnLog);
            Assert.Equal(LogOf(expected), LogOf(copy));
        }
    }

    [Theory]
    [InlineData(4)]
    [InlineData(3)]
    [InlineData(9)]
    public void A_second_leader_that_merges_at_any_step_of_the_first_loses_nothing(int otherPeriodSeconds)
    {
        Write(Writes, pauseSeconds: 1);
        for (var (step, steps) = (0, MergedCopy(hasOwnLog: false).Steps); step < steps; step++)
        {
            var (copy, left) = (Destination.Copy(), step);
            copy.Fails = _ =>
            {
                if (left-- == 0)
                    MergeAll(copy, otherPeriodSeconds, hasOwnLog: true);
                return false;
            };
            MergeAll(copy, periodSeconds: 4, hasOwnLog: false);
            AssertIntact(copy);
        }

        Assert.Empty(damaged);
    }

    [Fact]
    public void A_restore_and_a_verification_succeed_wherever_a_merge_overtakes_them()
    {
        Write(Writes, pauseSeconds: 1);
        var merged = MergedCopy(hasOwnLog: true).Merged;
        for (var (step, isOvertaken) = (0, true); isOvertaken; step++)
        {
            var (restoring, verifying) = (new Overtaken(Destination, merged, step), new Overtaken(Destination, merged, step));
            using var replay = Replay.Run(RestorePlanner.Plan(ArchiveOf(restoring), new()), SimulatedDestination.Scratch());
            Assert.Equal(backup.Hash, BackedUpCluster.HashOf(replay));
            var survey = RestorePlanner.Choose(ArchiveOf(verifying), new()).Survey;
            Assert.Empty(Verification.Run(survey, SimulatedDestination.Scratch(), new Random(1)).Problems);
            isOvertaken = verifying.HasChanged;
        }
    }

    [Fact]
    [Reaches("node: backup log merged")]
    public void Nothing_is_deleted_until_the_merged_object_has_been_read_back()
    {
        Write(Writes, pauseSeconds: 1);
        var (copy, sources) = (Destination.Copy(), LogOf(Destination));
        copy.Fails = name =>
        {
            if (copy.Objects.TryGetValue(name, out var written) && !Destination.Objects.ContainsKey(name))
                written[20] ^= 1;
            return false;
        };
        Assert.Throws<BackupDamageException>(() => MergeAll(copy, periodSeconds: 4, hasOwnLog: true));
        Assert.Empty(sources.Except(LogOf(copy)));
        using (var replay = BackedUpCluster.Restore(copy))
            Assert.Equal(backup.Hash, BackedUpCluster.HashOf(replay));

        copy.Fails = _ => false;
        MergeAll(copy, periodSeconds: 4, hasOwnLog: false);
        Assert.Equal(LogOf(MergedCopy(hasOwnLog: true).Merged), LogOf(copy));
        AssertIntact(copy);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_corrupt_source_is_replaced_from_the_own_log_or_else_left_out(bool hasOwnLog)
    {
        Write(Writes, pauseSeconds: 1);
        var corrupt = LogOf(Destination).Single(name => name.Contains("-00001-4-", StringComparison.Ordinal));
        Destination.Objects[corrupt] = [];
        MergeAll(Destination, periodSeconds: 8, hasOwnLog);

        Assert.Equal(hasOwnLog ? 0 : 1, backup.Verify().Problems.Count(problem => problem.Contains(corrupt, StringComparison.Ordinal)));
        Assert.Equal(hasOwnLog ? 0 : 1, damaged.Count);
        Assert.InRange(LogOf(Destination).Length, 1, Writes - 1);
    }

    [Fact]
    public void A_node_with_another_history_does_not_merge_its_own_entries()
    {
        Write(Writes, pauseSeconds: 1);
        var merger = new LogMerger(
            TuningOf(periodSeconds: 4),
            (first, last) => [.. OwnLog(first, last)!.Select(entry => entry with { Term = new Term(9) })]);
        Assert.True(merger.Round(SurveyOf(Destination), new LogObject(), nowMillis: 0, Damaged));
        AssertRestoresEveryPoint();
    }

    [Fact]
    public void A_merged_object_is_no_larger_than_one_that_is_uploaded()
    {
        for (var number = 0; number < Writes; number++)
        {
            backup.Put(new string('n', 3000), "1");
            backup.Run(seconds: 1);
        }

        var merger = new LogMerger(TuningOf(periodSeconds: 8) with { BackupObjectBytes = 10_000 }, (_, _) => null);
        for (var survey = SurveyOf(Destination); merger.Round(survey, new LogObject(), nowMillis: 0, Damaged);)
            AssertIntact(Destination);
        var timeline = backup.Survey.Timeline;
        Assert.InRange(timeline.Log().Max(log => timeline.Read(log).Entries.Sum(entry => entry.Payload.Length)), 9000, 10_000);
    }

    [Theory]
    [InlineData(6, 3)]
    [InlineData(365 * 86_400, 3)]
    [InlineData(365 * 86_400, 0.01)]
    public void A_clock_that_was_ahead_for_a_while_spoils_no_later_time(int aheadSeconds, double forSeconds)
    {
        Write(2, pauseSeconds: 1);
        backup.Leader.Process!.WallClockOffset = TimeSpan.FromSeconds(aheadSeconds);
        backup.Put("other", "1");
        backup.Run(forSeconds);
        backup.Leader.Process.WallClockOffset = TimeSpan.Zero;
        points.Clear();
        Write(24, pauseSeconds: 1);
        MergeAll(Destination, periodSeconds: 20, hasOwnLog: true);

        Assert.Contains(backup.Survey.Timeline.Log(), log => log.Count > 10);
        AssertRestoresEveryPoint();
    }

    private static NodeTuning TuningOf(int periodSeconds) => new() { BackupMergeMillis = periodSeconds * 1000 };

    private static Archive ArchiveOf(IBackupDestination destination) => new(destination, null, new Random(1), default);

    private static Survey SurveyOf(SimulatedDestination destination) => new(ArchiveOf(destination)[destination.Reader.Timelines()[0]]);

    private static string[] LogOf(SimulatedDestination destination) =>
        [.. destination.Objects.Keys.Where(name => name.Contains("/log/", StringComparison.Ordinal))];

    private void Damaged(string name, BackupDamageException damage) => damaged.Add(name);

    private IReadOnlyList<Entry>? OwnLog(long first, long last) =>
        backup.Leader.Loop!.Replica!.Log.Read(new LogIndex((ulong)first), new LogIndex((ulong)last), int.MaxValue);

    private void Write(int count, double pauseSeconds)
    {
        for (var write = 0; write < count; write++)
        {
            var revision = backup.Put("n", $"{points.Count}");
            backup.Run(pauseSeconds / 2);
            points.Add((revision, backup.Now));
            backup.Run(pauseSeconds / 2);
        }

        backup.Put("n", "last");
        backup.Run(seconds: 2);
    }

    /// <summary>As a node that has just become the leader.</summary>
    private void MergeAll(SimulatedDestination destination, int periodSeconds, bool hasOwnLog)
    {
        var merger = new LogMerger(TuningOf(periodSeconds), hasOwnLog ? OwnLog : (_, _) => null);
        var survey = SurveyOf(destination);
        for (var rounds = 0; merger.Round(survey, new LogObject(), nowMillis: 0, Damaged); rounds++)
            Assert.InRange(rounds, 0, 100);
    }

    private (SimulatedDestination Merged, int Steps) MergedCopy(bool hasOwnLog)
    {
        var (copy, steps) = (Destination.Copy(), 0);
        copy.Fails = _ => ++steps < 0;
        MergeAll(copy, periodSeconds: 4, hasOwnLog);
        Assert.InRange(LogOf(copy).Length, 1, LogOf(Destination).Length - 6);
        return (copy, steps);
    }

    private void AssertIntact(SimulatedDestination destination)
    {
        var result = Verification.Run(SurveyOf(destination.Copy()), SimulatedDestination.Scratch(), new Random(1));
        Assert.Empty(result.Problems);
        Assert.Equal(backup.Leader.Loop!.Replica!.Keyspace.Revision.Value, result.Restored?.Revision);
    }

    private void AssertRestoresEveryPoint()
    {
        foreach (var (number, (revision, time)) in points.Index())
        {
            Assert.Equal($"{number}", backup.Restored("n", new() { Revision = revision }));
            Assert.Equal($"{number}", backup.Restored("n", new() { Time = time }));
        }

        AssertIntact(Destination);
    }

    /// <summary>Changes from one state to another after a number of downloads and listed names.</summary>
    private sealed class Overtaken(SimulatedDestination earlier, SimulatedDestination later, int steps) : IBackupDestination
    {
        public bool HasChanged => steps < 0;

        public string Location => "bucket";

        public Task<byte[]?> GetAsync(string name, CancellationToken cancellationToken) => Step().GetAsync(name, cancellationToken);

        public async IAsyncEnumerable<BackupObject> ListAsync(
            string prefix, string after, [EnumeratorCancellation] CancellationToken cancellationToken)
        {
            while (await Step().ListAsync(prefix, after, cancellationToken).Take(1).ToArrayAsync(cancellationToken) is [var next])
            {
                yield return next;
                after = next.Name;
            }
        }

        public Task PutAsync(string name, ReadOnlyMemory<byte> content, CancellationToken cancellationToken) =>
            throw new NotSupportedException();

        public Task DeleteAsync(string name, CancellationToken cancellationToken) => throw new NotSupportedException();

        private SimulatedDestination Step() => steps-- > 0 ? earlier : later;
    }
}
