using System.Text.RegularExpressions;
using Lutra.Node.Backup;
using Lutra.Node.Backup.Format;
using Lutra.Node.Backup.Reading;
using Lutra.Simulation.Backup;
using Lutra.Simulation.Cluster;

namespace Lutra.Node.Tests.Backup;

/// <summary>Damage is named, and never gives an incomplete store.</summary>
public sealed partial class DamagedBackupTests
{
    private static readonly BackupKey Key = new("a key"u8);

    [Theory]
    [InlineData("missing", false)]
    [InlineData("truncated", false)]
    [InlineData("altered", false)]
    [InlineData("altered", true)]
    [InlineData("exchanged", true)]
    public void Whichever_object_is_damaged_a_restore_is_complete_or_names_it_and_a_point_that_works(string damage, bool isEncrypted)
    {
        var backup = new BackedUpCluster(adjust: BackedUpCluster.FrequentBases, key: isEncrypted ? Key : null);
        while (backup.Survey.Bases.Count() < 3)
            backup.Count(1, 1);
        backup.Count(2, 3);
        backup.Run(seconds: 5);
        var (refused, warned) = (0, 0);
        foreach (var name in backup.Destination.Objects.Keys)
        {
            var damaged = Damaged(backup.Destination, name, damage);
            // Of a missing log object, only the first entry is known.
            var named = damage == "missing" ? LogSuffix().Replace(name, "") : name;
            try
            {
                using var replay = BackedUpCluster.Restore(damaged, warn: warning => warned += warning.Contains(named, StringComparison.Ordinal) ? 1 : 0);
                Assert.Equal(backup.Hash, BackedUpCluster.HashOf(replay));
            }
            catch (BackupException refusal)
            {
                refused++;
                Assert.Contains(named, refusal.Message, StringComparison.Ordinal);
                var index = long.Parse(Advice().Match(refusal.Message).Groups[1].Value, provider: null);
                using var last = BackedUpCluster.Restore(damaged, new() { Index = index });
                Assert.Equal(long.Parse(FirstEntry().Match(name).Groups[1].Value, provider: null) - 1, last.Point.Index);
            }

            // Nothing shows the name of a lost marker, manifest or promise.
            if (damage != "missing" || !Unreferenced().IsMatch(name))
                Assert.Contains(Problems(damaged), problem => problem.Contains(named, StringComparison.Ordinal));
        }

        Assert.True(refused > 0 && (warned > 0 || damage == "missing"), $"{refused} restores were refused, and {warned} used an older base copy.");
    }

    [Theory]
    [InlineData("/bases/")]
    [InlineData("/parts/")]
    [InlineData("-00001-")]
    public void An_object_that_cannot_be_read_is_not_called_damaged(string failing)
    {
        var backup = new BackedUpCluster();
        backup.Count(1, 2);
        var copy = backup.Destination.Copy();
        copy.Fails = name => name.Contains(failing, StringComparison.Ordinal);
        var archive = new Archive(copy, null, new Random(1), default);
        Assert.Throws<BackupUnreadableException>(() => Replay.Run(RestorePlanner.Plan(archive, new()), SimulatedDestination.Scratch()));
        Assert.Throws<BackupUnreadableException>(
            () => Verification.Run(RestorePlanner.Choose(archive, new()).Survey, SimulatedDestination.Scratch(), new Random(1)));
    }

    [Fact]
    public void A_restore_that_fails_names_the_points_on_both_sides_of_the_damage()
    {
        var backup = new BackedUpCluster(adjust: BackedUpCluster.FrequentBases);
        backup.Count(1, 12);
        var objects = backup.Destination.Objects;
        objects[objects.Keys.Single(name => name.Contains("-00001-3-", StringComparison.Ordinal))] = [];
        var restored = Advice().Matches(backup.Refusal(new() { Revision = 3 }))
            .Select(found => backup.Restored("n", new() { Index = long.Parse(found.Groups[1].Value, provider: null) }));
        Assert.Equal(["1", $"{backup.Survey.Bases.ElementAt(1).Point.Revision - 1}"], restored);
    }

    [Fact]
    public void A_restore_that_fails_names_the_other_timelines()
    {
        var first = new BackedUpCluster();
        first.Count(1, 3);
        var earlier = first.Survey.Timeline.Name;
        var second = new BackedUpCluster(from: first, seed: 2);
        second.Count(4, 5);
        var archive = second.Destination.Reader;
        var live = RestorePlanner.Live([.. archive.Timelines().Select(name => new Survey(archive[name]))])!;
        Assert.NotEqual(earlier, live.Timeline.Name);

        var part = live.Timeline.Name.Directory + Assert.Single(live.Bases).PartName(0);
        second.Destination.Objects[part] = [];
        Assert.Contains("is corrupt", second.Refusal(second.Newest), StringComparison.Ordinal);
        second.Destination.Objects.Remove(part);
        Assert.Matches($@"(?s)--timeline, these can be restored:\s+{earlier}: from .* to revision 4 ", second.Refusal());
    }

    [Fact]
    public void Without_any_base_copy_nothing_is_restored()
    {
        var backup = new BackedUpCluster();
        backup.Count(1, 2);
        backup.Destination.Objects.Remove(backup.Destination.Objects.Keys.Single(name => name.Contains("/bases/", StringComparison.Ordinal)));
        Assert.Matches("No base copy in bucket/lutra-.*/bases/ .* No point before it can be restored", backup.Refusal());
    }

    [Fact]
    public void The_key_hides_the_data_and_a_wrong_or_missing_one_is_named()
    {
        const string Secret = "k7Qz9XvB2mLp";
        var (plain, encrypted) = (new BackedUpCluster(), new BackedUpCluster(key: Key));
        foreach (var backup in new[] { plain, encrypted })
        {
            backup.Put("a", Secret);
            backup.Run(seconds: 2);
            Assert.Equal(backup == plain, backup.Destination.Objects.Values.Any(content => content.AsSpan().IndexOf(Cluster.Requests.Bytes(Secret)) >= 0));
        }

        plain.Destination.Key = Key;
        Assert.Contains("is not encrypted", plain.Refusal(), StringComparison.Ordinal);
        encrypted.Destination.Key = new BackupKey("another"u8);
        Assert.Matches($"^Wrong key: .* the key {Key.Id}, but the key file has the key {encrypted.Destination.Key.Id}", encrypted.Refusal());
        encrypted.Destination.Key = new BackupKey("\uFEFFa key\r\n"u8);
        Assert.Equal(Secret, encrypted.Restored("a"));
    }

    [Fact]
    public void An_intact_object_of_another_history_is_refused()
    {
        var backup = new BackedUpCluster();
        backup.Count(1, 3);
        var timeline = new Archive(backup.Destination, null, new Random(1), default)[backup.Survey.Timeline.Name];
        var log = timeline.LogAfter(0).Last();
        var content = new Storage.Bytes.ByteWriter();
        (timeline.Read(log) with { Previous = 1 }).Write(content);
        timeline.Put(log.Name, content.Written);
        Assert.Contains($"{log.Name} is corrupt: it is not contiguous with the preceding log", backup.Refusal(), StringComparison.Ordinal);
    }

    [Fact]
    public void Verification_notices_that_the_log_does_not_lead_to_what_the_cluster_had()
    {
        var backup = new BackedUpCluster(adjust: BackedUpCluster.FrequentBases);
        backup.Put("a", "right");
        StoredValue.Change(backup.Leader.Loop!.Replica!, "a"u8.ToArray());
        for (var number = 1; backup.Survey.Bases.Count() < 2; number++)
            backup.Count(number, number);
        Assert.Contains("but the cluster recorded", Assert.Single(backup.Verify().Problems), StringComparison.Ordinal);
    }

    [Fact]
    public void A_scheduled_verification_reports_damage_and_a_new_base_copy_makes_the_newest_point_restorable()
    {
        var backup = new BackedUpCluster(adjust: options => options with { Backup = options.Backup! with { VerifyInterval = TimeSpan.FromSeconds(10) } });
        backup.Count(1, 3);
        var verified = backup.Status.Verified;
        Assert.True(backup.Status is { Verified: not null, VerifyFailure: null });

        var name = backup.Destination.Objects.Keys.First(each => each.Contains("-00001-", StringComparison.Ordinal));
        backup.Destination.Objects[name] = [];
        backup.Run(seconds: 12);
        Assert.Contains(name, backup.Status.VerifyFailure, StringComparison.Ordinal);
        Assert.Equal(verified, backup.Status.Verified);
        backup.AssertRestoresAll();

        // Nothing was written since that copy.
        var part = backup.Survey.Bases.Last().PartName(0);
        backup.Destination.Objects[backup.Destination.Objects.Keys.Single(each => each.EndsWith(part, StringComparison.Ordinal))] = [];
        backup.Run(seconds: 12);
        backup.AssertRestoresAll();
    }

    private static IReadOnlyList<string> Problems(SimulatedDestination destination) =>
        Verification.Run(RestorePlanner.Choose(destination.Reader, new()).Survey, SimulatedDestination.Scratch(), new Random(1)).Problems;

    private static SimulatedDestination Damaged(SimulatedDestination intact, string name, string damage)
    {
        var copy = intact.Copy();
        var content = intact.Objects[name];
        copy.Objects[name] = damage switch
        {
            "truncated" => content[..^1],
            "exchanged" => intact.Objects.First(other => other.Key != name).Value,
            _ => [.. content[..20], (byte)(content[20] ^ 1), .. content[21..]],
        };
        if (damage == "missing")
            copy.Objects.Remove(name);
        return copy;
    }

    [GeneratedRegex(@"(?<=/log/.*/\d{16})-.*")]
    private static partial Regex LogSuffix();

    [GeneratedRegex(@"/log/.*/(\d{16})")]
    private static partial Regex FirstEntry();

    [GeneratedRegex("-00000-|/bases/|/retention/")]
    private static partial Regex Unreferenced();

    [GeneratedRegex(@"--index (\d+)")]
    private static partial Regex Advice();
}
