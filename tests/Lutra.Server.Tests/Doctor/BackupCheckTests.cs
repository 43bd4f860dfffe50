using System.Text;
using Lutra.Node.Api.Reports;
using Lutra.Node.Model.Options;
using Lutra.Node.Model.Reports;
using Lutra.Protocol.Operators;
using Lutra.Server.Doctor;
using Lutra.Server.Doctor.Checks;
using Lutra.Server.Metrics;
using Lutra.Server.Tests.Metrics;

namespace Lutra.Server.Tests.Doctor;

/// <summary>From each member's <see cref="BackupStatus"/> to what people read. Node 1 leads.</summary>
public sealed class BackupCheckTests
{
    private static readonly DateTimeOffset Now = new(2026, 3, 14, 12, 0, 0, TimeSpan.Zero);
    private static readonly BackupStatus Follower = new("/mnt/backup", TimeSpan.FromSeconds(11), IsRestorable: true);
    private static readonly BackupStatus Leader = Follower with { Age = TimeSpan.FromSeconds(1), Oldest = Now.AddDays(-7), Verified = Now.AddHours(-3) };
    private static readonly BackupStatus Nothing = Follower with { Age = TimeSpan.FromMinutes(5), IsRestorable = false };

    [Fact]
    public void A_working_backup_has_no_findings_although_no_snapshot_was_saved()
    {
        var members = Members(Leader, Follower, Follower);
        Assert.Empty(ClusterCheck.Run(View(members, asked: 1)));
        Assert.Equal("Continuous, to /mnt/backup. The newest restorable point is 1 s old, and the oldest is from 2026-03-07 12:00:00 UTC. Verified 3 h 0 min ago.", Fact(members));
    }

    [Fact]
    public void Without_a_backup_the_advice_names_the_option()
    {
        var members = Members(null, null, null);
        Assert.StartsWith("Set --backup-to on", Assert.Single(ClusterCheck.Run(View(members))).Advice, StringComparison.Ordinal);
        var embedded = View(members) with { Names = OptionNames.Embedded };
        Assert.StartsWith("Set Backup.Destination on", Assert.Single(ClusterCheck.Run(embedded)).Advice, StringComparison.Ordinal);
    }

    [Fact]
    public void A_node_that_has_no_members_yet_is_not_asked_for_a_backup() =>
        Assert.Empty(ClusterCheck.Run(new ClusterView(Member(1, null).Report!, [], OptionNames.Serve)));

    [Fact]
    public void A_failure_affects_health_but_neither_a_first_base_copy_nor_having_no_backup_does()
    {
        Assert.True(Assert.Single(ClusterCheck.Run(View(Members(Leader with { Failure = "a" })))).AffectsHealth);
        Assert.False(Assert.Single(ClusterCheck.Run(View(Members(Nothing with { IsWritingBase = true })))).AffectsHealth);

        var withOldSnapshot = Members([null]);
        withOldSnapshot[0].Report!.LastSnapshot = Now.AddDays(-8);
        var advice = Assert.Single(ClusterCheck.Run(View(withOldSnapshot)));
        Assert.Equal((FindingLevel.Warning, false), (advice.Level, advice.AffectsHealth));
    }

    [Fact]
    public void Faults_of_the_leader_are_found()
    {
        Finds(["Problem: The newest restorable point of the backup is 5 min old."], Leader with { Age = Nothing.Age }, Follower with { Age = Nothing.Age });
        Finds(["Problem: The backup has no restorable point.", "Warning: The backup is failing on nodes 1, 2."], Nothing with { Failure = "a" }, Nothing with { Failure = "b" });
        Finds(["Warning: The backup has no restorable point."], Nothing with { IsWritingBase = true }, Follower);
        Finds([], Nothing with { Age = TimeSpan.FromSeconds(3) }, Nothing with { Age = TimeSpan.FromSeconds(3) });
        Finds(["Problem: The last verification of the backup failed."], Leader with { VerifyFailure = "corrupt" }, Follower);
        Finds(["Warning: The backup could not be verified."], Leader with { VerifyInterruption = "timeout" }, Follower);
        Finds(
            ["Warning: The backup destination has another history of this cluster: a-2."],
            Leader with { OtherTimelines = ["a-2"] }, Follower);
        Finds(["Warning: The backup was last verified 3 d 0 h ago."], Leader with { Verified = Now.AddDays(-3) }, Follower);
        Finds(["Warning: The backup has not been verified yet."], Leader with { Verified = null }, Follower);

        var closed = new BackupGap(Now.AddHours(-2), Now.AddHours(-1)) { IsAcknowledged = true };
        Finds(
            ["Problem: The backup cannot restore the period from 2026-03-14 10:00:00 UTC to 2026-03-14 11:00:00 UTC."],
            Leader with { Gaps = [closed with { IsAcknowledged = false }] }, Follower);
        Finds(["Note: The backup has a gap from 2026-03-14 10:00:00 UTC to 2026-03-14 11:00:00 UTC."], Leader with { Gaps = [closed] }, Follower);
        Finds(["Warning: The backup has 2 gaps, the newest since 2026-03-14 12:00:00 UTC."], Leader with { Gaps = [closed, new(Now, null)] }, Follower);
    }

    [Fact]
    public void A_short_new_gap_does_not_hide_a_longer_one()
    {
        BackupGap[] two = [new(Now.AddHours(-2), Now.AddHours(-2).AddMinutes(12)), new(Now.AddSeconds(-16), Now)];
        const string Longest = "from 2026-03-14 10:00:00 UTC to 2026-03-14 10:12:00 UTC";
        Finds(
            [$"Problem: The backup cannot restore 2 periods: {Longest}; from 2026-03-14 11:59:44 UTC to 2026-03-14 12:00:00 UTC."],
            Leader with { Gaps = two }, Follower);

        var many = Members(Leader with { Gaps = [two[0], .. Enumerable.Repeat(two[1], 999)] }, Follower);
        var text = Assert.Single(BackupCheck.Of(View(many))).Text;
        Assert.StartsWith($"The backup cannot restore 1000 periods. The longest are {Longest};", text, StringComparison.Ordinal);
        Assert.Equal(5, text.Split(';').Length);
    }

    [Fact]
    public void Members_that_differ_are_found()
    {
        Finds(["Warning: Continuous backup is not configured on node 2."], Leader, null);
        Finds(["Problem: The newest restorable point of the backup is 5 min old, as node 2 sees it.", "Warning: Continuous backup is not configured on node 1."], null, Follower with { Age = Nothing.Age });
        Finds(["Warning: The nodes have different backup destinations: /mnt/backup on node 1; /other on node 2."], Leader, Nothing with { Destination = "/other" });
        Finds(["Warning: The nodes have different backup keys: none on node 1; 0a0b0c0d on node 2."], Leader, Nothing with { KeyId = "0a0b0c0d" });
        Finds(["Problem: The backup is up to date at the destination of node 1, but missing or outdated at that of node 2."], Leader, Nothing);
        Finds(["Problem: The backup is up to date at the destination of node 1, but missing or outdated at that of node 2."], Leader, Follower with { Age = Nothing.Age });
        Finds(["Warning: The backup is failing on node 2."], Leader, Nothing with { Failure = "denied" });
    }

    [Fact]
    public void A_follower_that_writes_the_backup_for_a_leader_with_other_settings_speaks_for_it()
    {
        var leader = Nothing with { KeyId = "0a0b0c0d", Retention = TimeSpan.FromHours(1), SettingsDiffer = true };
        var members = Members(leader, Leader with { Retention = TimeSpan.FromDays(7), IsWriter = true, Timeline = "a-1" });
        Assert.Contains("UTC. The live timeline is a-1, written by node 2.", Fact(members), StringComparison.Ordinal);
        Assert.Collection(
            BackupCheck.Of(View(members)),
            keys => Assert.StartsWith("The settings of the majority hold, and not those of node 1.", keys.Advice, StringComparison.Ordinal),
            periods => Assert.Equal("The nodes have different backup retentions: 1 h 0 min on node 1; 7 d 0 h on node 2.", periods.Text));
    }

    [Fact]
    public void A_member_without_a_backup_is_named_and_a_silent_one_is_not_blamed()
    {
        ReportedMember[] members = [Member(1, Leader), Member(2, null), Member(3, null) with { Report = null }];
        var finding = Assert.Single(BackupCheck.Of(View(members)));
        Assert.Equal("Continuous backup is not configured on node 2.", finding.Text);
    }

    [Fact]
    public void Only_root_sees_destinations_and_reasons()
    {
        var failing = Leader with { Failure = "/mnt/backup is full", VerifyFailure = "/mnt/backup/x is corrupt" };
        ReportedMember[] members = [Member(1, failing, isForRoot: false), Member(2, Follower with { Destination = "/mnt/other" }, isForRoot: false)];
        Assert.All(members, member => Assert.Equal(-1, MemberReportJson.Write(member.Report!).AsSpan().IndexOf("mnt"u8)));
        Assert.Equal(3, BackupCheck.Of(View(members)).Count());
        members = Members(failing, Follower);
        Assert.Contains(BackupCheck.Of(View(members)), finding => finding.Advice == "/mnt/backup is full.");
        Assert.Contains(BackupCheck.Of(View(members)), finding => finding.Command == "lutra backup verify '/mnt/backup'");
    }

    [Fact]
    public void Only_the_writer_exports_gaps_and_verifications()
    {
        BackupGap[] gaps = [new(Now, Now) { IsAcknowledged = true }, new(Now, Now), new(Now, null)];
        var leader = MetricsOf(Leader with { IsWriter = true, Gaps = gaps, VerifyFailure = "corrupt", UploadedBytes = 5 });
        Assert.Equal(
            [
                "enabled 1", "restorable 1", "age_seconds 1", "failing 0", "uploaded_bytes_total 5", "writer 1", "settings_differ 0",
                "oldest_timestamp_seconds 1772884800", "gaps 3", "unacknowledged_gaps 1", "other_timelines 0",
                "verify_interval_seconds 86400", "verified_timestamp_seconds 1773478800", "verify_failed 1", "verify_interrupted 0",
            ],
            leader);
        Assert.Equal(
            [
                "enabled 1", "restorable 0", "age_seconds 300", "failing 1", "uploaded_bytes_total 0", "writer 0", "settings_differ 1",
                "verify_interval_seconds 86400",
            ],
            MetricsOf(Nothing with { Failure = "denied", SettingsDiffer = true }));
        Assert.Equal(["enabled 0"], MetricsOf(null));
    }

    private static string[] MetricsOf(BackupStatus? status)
    {
        var text = new MetricsText(false);
        BackupMetrics.Write(text, ReportOf(status));
        return [.. Exposition.Parse(Encoding.UTF8.GetString(text.ToBytes())).Samples.Select(sample => $"{sample.Name["lutra_backup_".Length..]} {sample.Value}")];
    }

    private static void Finds(string[] expected, BackupStatus? leader, BackupStatus? follower)
    {
        var members = Members(leader, follower);
        Assert.Equal(expected, BackupCheck.Of(View(members, asked: 1)).Select(finding => $"{finding.Level}: {finding.Text}"));
    }

    private static string Fact(ReportedMember[] members) =>
        ClusterSummary.Of(View(members, asked: 1), []).Facts.Single(fact => fact.Name == "Backup").Text;

    private static ClusterView View(ReportedMember[] members, int asked = 0) => new(members[asked].Report!, members, OptionNames.Serve);

    private static NodeReport ReportOf(BackupStatus? status) => new("1", "1", "", LoopAnswered: true, null, null, default!, default!, default!, 0, 0, default!, default!, 0, 0)
    {
        Backup = status,
        BackupVerifyInterval = status is null ? null : TimeSpan.FromDays(1),
    };

    private static ReportedMember[] Members(params BackupStatus?[] statuses) => [.. statuses.Select((status, at) => Member(at + 1, status))];

    private static ReportedMember Member(int id, BackupStatus? status, bool isForRoot = true)
    {
        var report = new MemberReport { Name = $"{id}", Leader = "1", Version = "0.11.0", Now = Now, UpSeconds = 1_000_000 };
        report.AddBackup(ReportOf(status), isForRoot);
        var member = new ClusterMember($"{id}", $"{id}", "", "", IsLearner: false, HasStarted: true, IsLeader: id == 1);
        return new ReportedMember(member, MemberReportJson.Read(MemberReportJson.Write(report)));
    }
}
