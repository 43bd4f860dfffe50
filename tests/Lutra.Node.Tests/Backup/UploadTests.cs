using Lutra.Node.Backup.Format;
using static Lutra.Node.Tests.Cluster.Requests;

namespace Lutra.Node.Tests.Backup;

/// <summary>What reaches the destination, and what happens while it is unreachable.</summary>
public sealed class UploadTests
{
    [Fact]
    public void A_write_is_restorable_within_two_seconds_also_when_its_leader_dies_at_once()
    {
        var backup = new BackedUpCluster(nodes: 3);
        backup.Put("a", "1");
        backup.Run(seconds: 2);
        Assert.Equal("1", backup.Restored("a"));

        backup.Put("a", "2");
        backup.Leader.Kill();
        Assert.Equal("1", backup.Restored("a"));
        Assert.True(backup.Cluster.ElectLeader(Long));
        backup.Run(seconds: 2);
        Assert.Equal("2", backup.Restored("a"));
        Assert.Single(backup.Survey.Bases);
    }

    [Fact]
    public void An_idle_cluster_uploads_nothing_and_sends_a_few_requests_a_minute()
    {
        var backup = new BackedUpCluster(nodes: 3);
        backup.Put("a", "1");
        backup.Run(seconds: 70);
        var (requests, objects) = (0, backup.Destination.Objects.Count);
        backup.Destination.Fails = _ => ++requests < 0;
        backup.Run(seconds: 120);
        Assert.Equal(objects, backup.Destination.Objects.Count);
        Assert.InRange(requests, 0, 12);
        Assert.All(backup.Cluster.Nodes, node => Assert.True(node.Backup!.Running!.Status is { IsRestorable: true, Age.TotalSeconds: <= 1 }));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_end_of_an_outage_is_logged_only_if_it_has_ended(bool ends)
    {
        var backup = new BackedUpCluster();
        backup.Destination.Fails = _ => true;
        backup.Count(1, 3);
        backup.Destination.Fails = _ => !ends;
        backup.Run(seconds: 2);
        backup.Leader.Backup!.Running!.FinishLog();
        Assert.Equal(ends, backup.LogLines.Any(line => line.Contains("Uploading the log works again", StringComparison.Ordinal)));
    }

    [Fact]
    public void After_an_outage_another_leader_uploads_the_log_that_it_retained()
    {
        var backup = new BackedUpCluster(nodes: 3);
        backup.Destination.Fails = _ => true;
        WriteSeveralSegments(backup);
        backup.Run(seconds: 30);
        Assert.True(backup.Status is { Failure: not null, Age.TotalSeconds: > 29 }, backup.Status.ToString());

        backup.Leader.Kill();
        Assert.True(backup.Cluster.ElectLeader(Long));
        backup.Destination.Fails = _ => false;
        backup.Run(seconds: 3);
        Assert.True(backup.Status is { Failure: null, Gaps: [], Age.TotalSeconds: <= 2 }, backup.Status.ToString());
        Assert.Single(backup.Survey.Intervals);
        backup.AssertRestoresAll();
        Assert.NotEqual(0UL, backup.Leader.Loop!.Replica!.Log.Start.Index.Value);
    }

    [Fact]
    [Reaches("node: backup gap")]
    public void A_long_outage_bounds_the_log_and_leaves_a_gap_that_a_new_base_copy_ends()
    {
        var backup = new BackedUpCluster(adjust: options => options with { Tuning = options.Tuning with { RetainedLogBytes = 1 << 20 } });
        backup.Count(1, 3);
        var before = backup.Now.AddSeconds(-1.5);
        backup.Destination.Fails = _ => true;
        for (var round = 0; round < 4; round++)
        {
            WriteSeveralSegments(backup);
            Assert.InRange(backup.Leader.Loop!.Replica!.Log.Sizes.FileBytes, 0, 2 << 20);
        }

        var during = backup.Now;
        backup.Run(seconds: 1);
        backup.Destination.Fails = name => name.Contains("/parts/0", StringComparison.Ordinal);
        backup.Count(4, 8);
        Assert.True(backup.Status is { Gaps: [{ To: null }], Age.TotalSeconds: > 5 }, backup.Status.ToString());
        Assert.Contains("The last point before it that can be restored is revision 4 ", backup.Refusal(), StringComparison.Ordinal);

        backup.Destination.Fails = _ => false;
        backup.Run(seconds: 15);
        Assert.True(backup.Status is { Gaps: [{ To: not null }], Failure: null, Age.TotalSeconds: <= 2 }, backup.Status.ToString());
        backup.AssertRestoresAll();
        Assert.Equal("2", backup.Restored("n", new() { Time = before }));
        Assert.Contains("cannot be restored", backup.Refusal(new() { Time = during }), StringComparison.Ordinal);
        Assert.Empty(backup.Verify().Problems);
        Assert.Equal(backup.Status.Gaps, backup.Verify().Gaps);
    }

    [Fact]
    public void A_base_copy_that_stalls_releases_its_tables_and_its_parts_are_deleted()
    {
        var backup = new BackedUpCluster(adjust: BackedUpCluster.FrequentBases);
        backup.Put("large", Incompressible.Text(1000));
        backup.Destination.Fails = name => name.EndsWith("/00000001", StringComparison.Ordinal);
        backup.Count(1, 10);
        Assert.True(backup.Status.IsWritingBase);
        Assert.True(backup.Cluster.Scheduler.RunUntil(() => !backup.Status.IsWritingBase, TimeSpan.FromSeconds(100)));

        backup.Destination.Fails = _ => false;
        backup.Count(11, 11);
        backup.Run(seconds: 35);
        Assert.Equal(backup.Survey.Bases.Sum(copy => copy.Parts), backup.Survey.Timeline.List(BaseCopy.PartsDirectory).Count());
        Assert.Equal(2, backup.Survey.Bases.Count());
    }

    [Fact]
    public void A_base_copy_begins_again_after_a_failed_read_of_the_tables()
    {
        var backup = new BackedUpCluster(adjust: BackedUpCluster.FrequentBases);
        for (var key = 0; key < 200; key++)
            backup.Put($"k{key}", Incompressible.Text(3000));
        var parts = 0;
        backup.Destination.Fails = name =>
        {
            if (BaseCopy.ParsePart(name[(name.IndexOf('/', StringComparison.Ordinal) + 1)..]) is not null && ++parts == 10)
                backup.Leader.Disk.Faults.FailReadIn = 1;
            return false;
        };
        backup.Run(seconds: 10);
        Assert.Contains(backup.Leader.LogLines, line => line.Text.StartsWith("Maintaining the backup failed", StringComparison.Ordinal));
        Assert.Equal(2, backup.Survey.Bases.Count());
        backup.AssertRestoresAll();
    }

    [Fact]
    public void A_late_upload_of_a_deposed_leader_overwrites_nothing_and_does_no_harm()
    {
        var backup = new BackedUpCluster(nodes: 3);
        List<Action> late = [];
        (backup.Destination.Fails, backup.Destination.Delayed) = (_ => true, late.Add);
        backup.Count(1, 2);
        backup.Leader.Kill();
        Assert.True(backup.Cluster.ElectLeader(Long));
        backup.Destination.Fails = _ => false;
        backup.Count(3, 5);
        backup.Run(seconds: 2);

        var before = backup.Destination.Copy().Objects;
        late.ForEach(complete => complete());
        Assert.True(backup.Destination.Objects.Count > before.Count);
        Assert.All(before, each => Assert.Same(each.Value, backup.Destination.Objects[each.Key]));
        backup.AssertRestoresAll();
        Assert.Empty(backup.Verify().Problems);
    }

    [Theory]
    [InlineData("/", 0)]
    [InlineData("/", 5)]
    [InlineData("/parts/", 0)]
    [InlineData("/bases/", 5)]
    [InlineData("/log/", 0)]
    [InlineData("/log/", 5)]
    [InlineData("-00001-3-", 0)]
    public void Within_a_minute_the_leader_makes_up_for_objects_that_were_deleted(string deleted, int laterWrites)
    {
        var backup = new BackedUpCluster();
        backup.Count(1, 4);
        backup.Run(seconds: 4);
        foreach (var name in backup.Destination.Objects.Keys.Where(name => name.Contains(deleted, StringComparison.Ordinal)).ToArray())
            backup.Destination.Objects.Remove(name);
        Assert.NotEmpty(backup.Refusal());
        backup.Count(1, laterWrites);
        backup.Run(seconds: 60);
        Assert.True(backup.Status is { IsRestorable: true, Age.TotalSeconds: <= 2 }, backup.Status.ToString());
        backup.AssertRestoresAll();
    }

    private static void WriteSeveralSegments(BackedUpCluster backup)
    {
        for (var write = 0; write < 50; write++)
        {
            var revision = backup.Put("large", Incompressible.Text(20_000));
            backup.Write(new Keyspace.Commands.CompactCommand(new Revision(revision)));
        }
    }
}
