using System.Text;
using System.Text.Json;
using Lutra.Node.Api.Reports;
using Lutra.Node.Model.Options;
using Lutra.Node.Peers.Messages;
using Lutra.Protocol.Operators;
using Lutra.Server.Doctor;
using Lutra.Server.Doctor.Checks;

namespace Lutra.Server.Tests.Doctor;

/// <summary>What <c>lutra doctor</c> and the console say about a cluster.</summary>
public sealed class ClusterCheckTests
{
    private const long Now = 1_000_000_000_000, Day = 86_400_000;
    private const string Healthy = """
        "leader":"1","role":"follower","health":"ok","version":"0.2.0","now":1000000000000,"up_seconds":100,"last_snapshot":999999999000,
        "disk_free":500000000000,"disk_total":1000000000000
        """;

    [Fact]
    public void A_healthy_cluster_has_no_findings() => Assert.Empty(Check(Healthy, Healthy, Healthy));

    [Fact]
    public void A_few_elections_are_no_finding() => Assert.Empty(Check(Healthy, Healthy + ",\"recent_elections\":3", Healthy));

    [Fact]
    public void A_peer_that_is_too_old_needs_an_upgrade_and_no_look_at_the_network()
    {
        var link = $$""" "peers":[{"id":"2","name":"2","failure":"Refused: {{PeerProtocol.UpgradeAdvice}}"}]""";
        var finding = Assert.Single(Check($"{Healthy},{link}", null, Healthy), one => one.Code == "unreachable");
        Assert.Equal(("Node 2 is too old.", PeerProtocol.UpgradeAdvice), (finding.Text, finding.Advice));
    }

    [Fact]
    public void A_finding_is_sent_with_its_code_and_subject()
    {
        var reply = new DoctorReply(3, 2, [.. Check(Healthy, null, Healthy)]);
        var sent = JsonSerializer.SerializeToElement(reply, OperatorJson.Default.DoctorReply).GetProperty("findings")[0];
        Assert.Equal("unreachable 2", $"{sent.GetProperty("code")} {sent.GetProperty("subject")}");
    }

    [Theory]
    [InlineData("\"disk_full\":true", "The disk of node 2 is full.")]
    [InlineData("\"disk_free\":1000000000", "The disk of node 2 is nearly full: 954 MiB of 931 GiB are free.")]
    [InlineData("\"hangs\":true", "Node 2 is stalled.")]
    [InlineData("\"table_damage\":\"1.table\"", "Node 2 has corrupt data, and no other member has a copy.")]
    [InlineData("\"log_damage\":\"1.log\"", "A part of the log of node 2 is corrupt.")]
    [InlineData("\"repairing\":true", "Node 2 is replacing its data with a copy from another member.")]
    [InlineData("\"certificate_faults\":[\"x\"]", "Node 2 cannot load its changed certificate files.")]
    [InlineData("\"stalled_snapshots\":[{\"stalled\":30000}]", "Node 2 has 1 stalled backup download, the longest for 30 s.")]
    [InlineData(
        "\"saved_copies\":[\"a.db\"]",
        "The source was restored or replaced, and lost revisions that this cluster had. They are saved on node 2 in a.db.")]
    [InlineData("\"leader\":null", "Node 2 has no leader.")]
    [InlineData("\"version\":\"0.1.0\"", "The nodes run different versions: 0.1.0, 0.2.0.")]
    [InlineData("\"version\":\"0.10.0\"", "The nodes run different versions: 0.2.0, 0.10.0.")]
    [InlineData("\"now\":1000000010000", "The clocks of the nodes are 10 seconds apart.")]
    [InlineData("\"samples\":{\"sync_slowest\":[200,200,200,200,200,200]}", "The disk of node 2 is slow, which can delay writes.")]
    [InlineData("\"disk_stalled\":30000", "The disk of node 2 has not completed a write for 30 s.")]
    [InlineData("\"recent_elections\":4", "The cluster has elected a leader 4 times in the last 15 minutes.")]
    [InlineData("\"apply_stalled\":30000", "Node 2 has not applied committed entries for 30 s.")]
    [InlineData("\"apply_delay\":3000", "Writes waited at least 3 s to be applied on node 2 in the last minute.")]
    [InlineData("\"paced_expiries\":40", "Node 2 has yet to revoke 40 expired leases with many keys.")]
    [InlineData("""
        "peers":[{"name":"3","transfer_received":1024,"transfer_total":4096,"transfer_stalled":100,"transfer_attempts":1}]
        """, "Node 3 is receiving a snapshot: 1 KiB of 4 KiB.")]
    [InlineData("""
        "peers":[{"name":"3","transfer_received":1024,"transfer_total":4096,"transfer_stalled":9000,"transfer_attempts":1}]
        """, "The snapshot for node 3 has been stuck at 1 KiB of 4 KiB for 9 s.")]
    [InlineData("""
        "peers":[{"name":"3","transfer_received":1024,"transfer_total":4096,"transfer_stalled":100,"transfer_attempts":3}]
        """, "Node 3 has started 3 snapshot transfers without catching up.")]
    [InlineData("""
        "peers":[{"name":"3","connected":true,"lag":600,"behind":25000}]
        """, "Node 3 is 600 entries and at least 25 s behind.")]
    public void Each_fault_is_named_with_advice(string fault, string text)
    {
        // Of two properties with the same name the last one counts.
        var finding = Check(Healthy, $"{Healthy},{fault}", Healthy).First(one => one.Text == text);
        Assert.NotEmpty(finding.Advice);
    }

    [Theory]
    [InlineData("\"store_bytes\":90", false)]
    [InlineData("\"store_bytes\":70,\"quota_reached\":true,\"out_of_space\":true", true)]
    public void Only_the_quota_of_the_leader_counts(string store, bool isReached)
    {
        var full = $"{Healthy},\"quota\":100,{store}";
        Assert.Contains(
            Check(full, full, full), finding => finding.Level == (isReached ? FindingLevel.Problem : FindingLevel.Warning)
                && finding.Text.StartsWith("The store on node 1 uses", StringComparison.Ordinal));
        Assert.Empty(Check($"{Healthy},\"quota\":100", full, $"{Healthy},\"quota\":100"));
    }

    [Fact]
    public void Data_that_differs_without_a_majority_is_a_problem() => Assert.Contains(
        Check($"{Healthy},\"different\":[\"1\",\"2\"]", Healthy),
        finding => finding.Level == FindingLevel.Problem
            && finding.Text == "The data of nodes 1, 2 differs, and no majority agrees on one copy.");

    [Fact]
    public void A_reached_quota_is_not_a_full_disk() =>
        Assert.DoesNotContain(
            Check($"{Healthy},\"quota\":100,\"store_bytes\":100,\"out_of_space\":true"),
            finding => finding.Text.Contains("disk", StringComparison.Ordinal));

    [Fact]
    public void A_silent_member_is_a_problem_and_comes_first()
    {
        var findings = Check($"{Healthy},\"version\":\"0.1.0\"", null, Healthy);
        Assert.Equal(("Node 2 is unreachable.", FindingLevel.Problem), (findings[0].Text, findings[0].Level));
        Assert.Equal(FindingLevel.Note, findings[^1].Level);
    }

    [Fact]
    public void A_member_that_is_down_is_not_advised_to_be_replaced()
    {
        var finding = Assert.Single(Check(Peer(2, "\"refused\":true"), null, Healthy));
        Assert.StartsWith("Nothing listens at localhost:2. Start the node", finding.Advice, StringComparison.Ordinal);
        Assert.DoesNotContain("replace", $"{finding.Advice} {finding.Command}", StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("EmptyNode", "Node 2 has lost its data")]
    [InlineData("RestoredNode", "Node 2 was restored from a snapshot")]
    [InlineData("OlderCopy", "Node 2 was started on an older copy")]
    [InlineData("ForeignCluster", "The node at localhost:2, the address of node 2, belongs to another cluster")]
    public void Replacing_a_member_is_advised_on_evidence_and_only_with_a_leader(string kind, string text)
    {
        var finding = Assert.Single(Check(Healthy, null, Refusing(kind)));
        Assert.StartsWith(text, finding.Text, StringComparison.Ordinal);
        Assert.Equal("lutra member replace 2", finding.Command);

        Assert.All(Check($"{Refusing(kind)},\"leader\":null", null, null), one => Assert.Null(one.Command));
        Assert.All(Check(Refusing(kind), Healthy, Healthy), one => Assert.Null(one.Command));
        Assert.All(Check(Refusing(kind), null, Peer(2, "\"connected\":true")), one => Assert.Null(one.Command));
    }

    [Theory]
    [InlineData("Clone", "A second process ran as node 2")]
    [InlineData("ForeignCluster", "Node 2 at localhost:2 belongs to another cluster")]
    [InlineData("OfALaterRelease", "The handshake with node 2 at localhost:2 is refused")]
    public void A_refused_node_is_reported_once(string kind, string text) =>
        Assert.StartsWith(text, Assert.Single(Check(Refusing(kind), Healthy, Refusing(kind))).Text, StringComparison.Ordinal);

    [Theory]
    [InlineData("disk", "slow_disk")]
    [InlineData("link", "slow_link")]
    [InlineData("pauses", "pauses")]
    public void A_member_that_is_slower_than_the_others_is_named_with_the_cause(string cause, string code)
    {
        var seen = $$"""{{Healthy}},"slow_members":[{"name":"2","cause":"{{cause}}","millis":200,"usual_millis":2}]""";
        var finding = Assert.Single(Check(seen, seen, seen));
        Assert.Equal((code, "2"), (finding.Code, finding.Subject));
        Assert.Contains("200 ms, against 2 ms", finding.Advice, StringComparison.Ordinal);
    }

    [Fact]
    public void A_slow_member_is_told_from_one_that_is_down_or_cut_off()
    {
        var down = View(Healthy, null, Healthy);
        var slow = down.Members[1] with { IsSilent = false, IsSlow = true };
        var finding = Assert.Single(ClusterCheck.Run(new ClusterView(down.Own, [down.Members[0], slow, down.Members[2]], down.Names)));
        Assert.Equal((FindingLevel.Warning, "Node 2 is connected, but slow."), (finding.Level, finding.Text));

        const string Up = "\"connected\":true", Down = "\"connected\":false";
        Assert.Equal("Node 1 cannot reach node 2, although node 3 can.", Assert.Single(Check(Healthy, null, Peer(2, Up))).Text);
        Assert.Equal("Nodes 2 and 3 cannot reach each other.", Assert.Single(Check(Healthy, Peer(3, Down), Peer(2, Down))).Text);
    }

    [Fact]
    public void Many_entries_that_were_committed_a_moment_ago_are_no_lag()
    {
        Assert.Empty(Check(Peer(2, "\"connected\":true,\"lag\":20000,\"behind\":100"), Healthy, Healthy));
        Assert.Single(Check(Peer(2, "\"connected\":true,\"lag\":20000,\"behind\":3000"), Healthy, Healthy));
    }

    [Fact]
    public void Writes_are_said_to_be_refused_only_if_no_majority_has_space()
    {
        const string Full = $"{Healthy},\"disk_full\":true";
        Assert.StartsWith("Writes continue", Assert.Single(Check(Healthy, Full, Healthy)).Advice, StringComparison.Ordinal);
        Assert.All(Check(Healthy, Full, Full), one => Assert.StartsWith("Writes that need space", one.Advice, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("own", true, 20, "Warning: The peer certificate of node 1 expires on 2001-09-29.")]
    [InlineData("own", false, 2, "Problem: The certificate of node 1 expires on 2001-09-11.")]
    [InlineData("intermediate", true, -1, "Problem: The intermediate certificate CN=x of node 1 expired on 2001-09-08.")]
    [InlineData("ca", false, 20, "Warning: The CA certificate CN=x of node 1 expires on 2001-09-29.")]
    [InlineData("other_ca", true, -1, "Note: The CA certificate CN=x of node 1 expired on 2001-09-08.")]
    public void Every_kind_of_certificate_is_reported_in_its_last_month(string kind, bool forPeers, int days, string expected)
    {
        var finding = Assert.Single(Check(Certificate(kind, days, forPeers)));
        Assert.Equal(expected, $"{finding.Level}: {finding.Text}");
        Assert.Contains("x.crt", finding.Advice, StringComparison.Ordinal);
        Assert.Empty(Check(Certificate(kind, 31, forPeers)));
    }

    [Theory]
    [InlineData(6, "")]
    [InlineData(3, "Warning: The peer certificate of node 1 expires on 2001-09-09 04:46 UTC.")]
    [InlineData(1, "Problem: The peer certificate of node 1 expires on 2001-09-09 02:46 UTC.")]
    public void A_certificate_for_one_day_is_reported_in_its_last_hours(double hours, string expected)
    {
        var findings = Check(Certificate("own", hours / 24, startDays: (hours / 24) - 1));
        Assert.Equal(expected, string.Concat(findings.Select(finding => $"{finding.Level}: {finding.Text}")));
    }

    [Fact]
    public void A_weak_certificate_is_a_warning()
    {
        var finding = Assert.Single(Check(Certificate("own", 99, more: ",\"weakness\":\"a SHA-1 signature\"")));
        Assert.Equal("Warning: The peer certificate of node 1 has a SHA-1 signature.", $"{finding.Level}: {finding.Text}");
    }

    [Theory]
    [InlineData("has_successor", "Warning: Node 1 still has a certificate of the old CA.")]
    [InlineData("has_predecessor", "Warning: Node 1 still trusts the old CA.")]
    public void A_node_that_has_missed_a_round_of_a_rotation_is_named(string field, string expected)
    {
        var finding = Assert.Single(Check(Certificate("ca", 99, more: $",\"{field}\":true")));
        Assert.Equal(expected, $"{finding.Level}: {finding.Text}");
    }

    [Fact]
    public void A_certificate_that_is_revoked_or_not_valid_yet_is_a_problem()
    {
        var revoked = Certificate("own", 99, more: ",\"revoked\":true");
        Assert.EndsWith("is revoked.", Assert.Single(Check(revoked)).Text, StringComparison.Ordinal);
        Assert.Contains("not valid before", Assert.Single(Check(Certificate("own", 99, startDays: 1))).Text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("history_retention_bytes", "0", "2147483648", "--auto-compaction-size")]
    [InlineData("history_retention", "\"none\"", "\"01:00:00\"", "--auto-compaction-retention")]
    [InlineData("heartbeat_interval_millis", "100", "200", "--heartbeat-interval")]
    [InlineData("election_timeout_millis", "1000", "2000", "--election-timeout")]
    [InlineData("auto_membership", "true", "false", "--auto-membership")]
    [InlineData("request_bytes_max", "1000", "2000", "--max-request-bytes")]
    [InlineData("transaction_operations_max", "10", "20", "--max-txn-ops")]
    [InlineData("tokens", "\"simple\"", "\"ES256\"", "--auth-token")]
    [InlineData("client_tls", "true", "false", "--cert-file")]
    [InlineData("client_certificate_required", "true", "false", "--client-cert-auth")]
    public void Settings_are_compared_between_the_members_that_report_them(string field, string usual, string other, string option)
    {
        var finding = Assert.Single(Check(With(usual), With(other), With(usual)));
        Assert.Matches("on nodes 1, 3; .* on node 2", finding.Text);
        Assert.Contains($"Set {option} ", finding.Advice, StringComparison.Ordinal);
        Assert.Empty(Check(With(usual), Healthy, With(usual)));

        string With(string value) => $$"""{{Healthy}},"settings":{"{{field}}":{{value}}}""";
    }

    [Fact]
    public void A_missing_backup_is_a_note_at_once_and_a_warning_after_a_week()
    {
        const string New = $"{Healthy},\"last_snapshot\":null", Old = $"{New},\"up_seconds\":1000000";
        var note = Assert.Single(Check(Old, New, Old));
        Assert.Equal(("no_backup", FindingLevel.Note, null), (note.Code, note.Level, note.Over));
        Assert.DoesNotContain(Check(New, null, New), finding => finding.Code == "no_backup");
        Assert.Contains(Check(Old, Old, Old), finding => finding.Text == "No backup has been taken in the last week.");
        Assert.Empty(Check(Old, $"{Old},\"last_snapshot\":999999999000", Old));
        Assert.Empty(Check(New, Healthy, New));
        Assert.Contains(Check($"{Healthy},\"last_snapshot\":1"), finding => finding.Text == "No backup has been taken in the last week.");
    }

    [Theory]
    [InlineData(813, 882, false)]
    [InlineData(200, 882, true)]
    [InlineData(1_100, 10_000, false)]
    [InlineData(1_000, 10_000, true)]
    [InlineData(4_000, 100_000, true)]
    public void What_is_nearly_full_depends_on_the_size_of_the_disk(long freeMiB, long totalMiB, bool isNearlyFull) =>
        Assert.Equal(isNearlyFull, Check($"{Healthy},\"disk_free\":{freeMiB << 20},\"disk_total\":{totalMiB << 20}").Count > 0);

    [Theory]
    [InlineData("\"disk_full\":true", "df -i")]
    [InlineData("\"recent_elections\":4", "MTU")]
    public void Advice_names_a_cause_that_is_easily_overlooked(string fault, string cause) =>
        Assert.Contains(cause, Assert.Single(Check($"{Healthy},{fault}")).Advice, StringComparison.Ordinal);

    [Theory]
    [InlineData(3_600_000, true)]
    [InlineData(90_000_000, false)]
    public void History_that_was_cut_early_is_reported_for_a_day(long agoMillis, bool isReported) => Assert.Equal(
        isReported ? ["history_cut"] : [],
        Check($"{Healthy},\"history_cut_early\":{Now - agoMillis}").Select(finding => finding.Code));

    [Theory]
    [InlineData(500, 0, true)]
    [InlineData(200, 200, false)]
    public void A_full_member_that_is_behind_is_told_how_to_be_replaced(int historyBytes, int ownBytes, bool needsCompaction)
    {
        var ahead = $"{Healthy},\"revision\":9000,\"history_bytes\":{historyBytes}";
        var findings = Check(ahead, ahead, $"{Healthy},\"disk_full\":true,\"disk_total\":1000,\"history_bytes\":{ownBytes}");
        var finding = Assert.Single(findings, finding => finding.Code == "disk_space");
        Assert.Equal("lutra member replace 3", finding.Command);
        Assert.Equal(needsCompaction, finding.Advice.Contains("lutra compact", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(20_000, 0, "lutra member replace 3")]
    [InlineData(20_000, 900, null)]
    [InlineData(100, 0, null)]
    public void So_is_one_that_has_no_room_for_a_snapshot(int behindMillis, int receivedBytes, string? command)
    {
        var leader = Peer(3, $"\"connected\":true,\"lag\":1,\"behind\":{behindMillis},\"transfer_received\":{receivedBytes}");
        var findings = Check($"{leader},\"store_bytes\":1700", Healthy, $"{Healthy},\"disk_total\":1000,\"disk_free\":840");
        Assert.Equal(command, findings.SingleOrDefault(finding => finding.Code == "disk_space")?.Command);
    }

    [Fact]
    public void The_summary_has_the_versions_and_the_feature_level()
    {
        const string New = $"{Healthy},\"version\":\"0.9.0\",\"feature_level\":7";
        Assert.Contains(new ClusterFact("Version", "0.9.0. The feature level is 7."), Summary(New, New).Facts);
        Assert.Contains(
            new ClusterFact("Version", "0.9.0 on node 1; 0.2.0 on node 2. The feature level is 7."), Summary(New, Healthy).Facts);
    }

    [Fact]
    public void A_node_without_a_cluster_states_no_facts()
    {
        var waiting = View($"{Healthy},\"leader\":null,\"role\":\"waiting\"").Own;
        Assert.Empty(ClusterSummary.Of(new ClusterView(waiting, [], OptionNames.Serve), []).Facts);
    }

    [Fact]
    public void The_headline_names_a_problem_before_the_leader()
    {
        Assert.Equal("Node 1 is the leader", Summary(Healthy, $"{Healthy},\"version\":\"0.1.0\"", Healthy).Headline);
        Assert.Equal("The disk of node 2 is full", Summary(Healthy, $"{Healthy},\"disk_full\":true", Healthy).Headline);
        Assert.Equal("There is no leader", Summary($"{Healthy},\"leader\":null", null, null).Headline);
        var degraded = Summary(Healthy, Healthy, null);
        Assert.Equal("Node 3 is unreachable", degraded.Headline);
        Assert.StartsWith("Node 1 is the leader. 2 of 3 voters", degraded.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public void A_majority_of_empty_nodes_is_named_as_the_reason_for_having_no_leader()
    {
        const string Survivor = $"{Healthy},\"leader\":null,\"term\":4", Empty = $"{Healthy},\"leader\":null,\"role\":\"waiting\"";
        Assert.Contains("have none: 2, 3.", Check(Survivor, Empty, Empty)[0].Advice, StringComparison.Ordinal);
        Assert.StartsWith("An election", Check(Survivor, Survivor, Empty)[0].Advice, StringComparison.Ordinal);
        Assert.StartsWith("An election", Check($"{Survivor},\"term\":0", Empty, Empty)[0].Advice, StringComparison.Ordinal);
    }

    [Fact]
    public void Advice_uses_the_option_names_of_the_node()
    {
        var full = View($"{Healthy},\"quota\":100,\"store_bytes\":100");
        Assert.Contains("Raise --quota,", Advice(OptionNames.Serve), StringComparison.Ordinal);
        Assert.Contains("Raise --quota-backend-bytes,", Advice(OptionNames.Etcd), StringComparison.Ordinal);
        Assert.Contains("Raise QuotaBytes,", Advice(OptionNames.Embedded), StringComparison.Ordinal);

        string Advice(OptionNames names) => ClusterCheck.Run(full with { Names = names })[0].Advice;
    }

    [Fact]
    public void Revisions_that_Lua_rounds_are_noted()
    {
        Assert.Empty(Check($"{Healthy},\"revision\":99999999999999", Healthy, Healthy));
        Assert.Equal("long_revisions", Assert.Single(Check($"{Healthy},\"revision\":1790000000000000", Healthy, Healthy)).Code);
    }

    private static string Certificate(string kind, double days, bool forPeers = true, double startDays = -365, string more = "") => $$"""
        {{Healthy}},"certificates":[{"for_peers":{{(forPeers ? "true" : "false")}},"kind":"{{kind}}","subject":"CN=x","file":"x.crt",
        "start":{{Now + (long)(startDays * Day)}},"end":{{Now + (long)(days * Day)}}{{more}}}]
        """;

    private static string Refusing(string kind) =>
        $$"""{{Healthy}},"refusals":[{"kind":"{{kind}}","name":"2","address":"localhost:2","message":"Why.","age":0}]""";

    private static string Peer(int id, string fields) => $$"""{{Healthy}},"peers":[{"id":"{{id}}","name":"{{id}}",{{fields}}}]""";

    private static ClusterSummary Summary(params string?[] reports) => ClusterSummary.Of(View(reports), []).WithProblem(Check(reports));

    private static IReadOnlyList<Finding> Check(params string?[] reports) => ClusterCheck.Run(View(reports));

    /// <param name="reports">The members' reports as JSON without braces; null: not connected. The first member is asked.</param>
    internal static ClusterView View(params string?[] reports)
    {
        ReportedMember[] members = [.. reports.Select((json, at) => Member($"{at + 1}", json))];
        return new ClusterView(members[0].Report!, members, OptionNames.Serve);

        static ReportedMember Member(string id, string? json) => new(
            new ClusterMember(id, id, $"localhost:{id}", $"localhost:{id}", IsLearner: false, HasStarted: true, IsLeader: id == "1"),
            json is null ? null : MemberReportJson.Read(Encoding.UTF8.GetBytes($"{{{json}}}")) with { Name = id })
        {
            IsSilent = json is null,
        };
    }
}
