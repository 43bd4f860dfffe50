using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Lutra.Node.Api.Reports;
using Lutra.Protocol.Operators;

namespace Lutra.Server.Tests.Doctor;

/// <summary>Released nodes, consoles and command lines read the reports of this release, and the other way round.</summary>
public sealed class ReportFormatTests
{
    // Recorded from a leader.
    private const string Of030 = """
        {"id":"2423081324a49e52","name":"2","cluster_name":"1","version":"0.3.0","role":"leader","term":1,"leader":"2",
        "commit_index":2,"applied_index":2,"last_index":2,"revision":1,"compact_revision":0,"health":"ok","out_of_space":false,
        "alarms":[],"waiting":[],"now":1798307731597,"up_seconds":14,"disk_free":75418931200,"disk_total":270553174016,
        "memory":51240960,"memory_total":25273536512,"processors":2,"hangs":false,"cleartext_peers":false,"apply_stalled":0,
        "apply_delay":0,"paced_expiries":0,"quota":0,"quota_reached":false,"different":[],"leader_changes":1,"writes_waiting":0,
        "writes_failed":0,"keys":0,"leases":0,"watches":0,"store_bytes":239,"history_bytes":0,"log_bytes":8388608,
        "peers":[{"id":"78d8dcb3b1373348","name":"1","connected":true,"lag":0,"behind":93}],"backup_to":"/mnt/backup",
        "backup_id":"355f62dd","backup_age":292,"backup_restorable":true,"backup_writing_base":false,"backup_oldest":1798307719227,
        "capacity":[],"throttled":0,"dropped":0,"clients":[{"weight":120,"limited":0,
        "text":"PUT /key/{key} of prefix 'a' from 127.0.0.1: 120 requests in the last minute, 0 B held"}],
        "samples":{"time":[1798307727073],"changes":[0],"writes":[0],"reads":[0],"write_median":[null],"write_slowest":[null],
        "read_slowest":[null],"sync_slowest":[null],"cpu":[0.004],"memory":[50253824],"disk_free":[75417501696]}}
        """;

    [Fact]
    public void Every_field_of_a_released_node_is_read_and_written_unchanged() => AssertContains(JsonNode.Parse(Of030), RoundTrip(Of030));

    [Fact]
    public void So_are_the_fields_that_only_a_fault_adds()
    {
        const string Faults = """
            {"leader":null,"waiting":["a"],"different":["2"],"alarms":[{"member":"ab","kind":"NOSPACE"}],"certificate_end":5,
            "last_snapshot":6,"unfinished_snapshot":7,"capacity":[{"text":"a","advice":"b","reached":false}],"backup_key":"0a",
            "backup_failure":"c","backup_gaps":2,"backup_gap_from":8,"backup_gap_to":9,"backup_verify_interval":10,"backup_verified":11,
            "backup_verify_failure":"d","peers":[{"id":"ab","name":"2","connected":false,"transfer_received":0,"transfer_total":3,
            "transfer_stalled":4,"transfer_attempts":1}]}
            """;
        AssertContains(JsonNode.Parse(Faults), RoundTrip(Faults));
    }

    [Fact]
    public async Task A_node_writes_every_field_that_released_readers_rely_on()
    {
        await using var node = await LutraNode.StartInMemoryAsync();
        await using var server = await LutraServer.StartAsync(node, new LutraServerOptions { Address = "127.0.0.1:0" });
        using var http = new HttpClient { BaseAddress = new Uri($"http://{server.Address}") };
        var cluster = JsonNode.Parse(await http.GetStringAsync("/doctor/cluster"))!;

        Assert.Equal("asked cluster cluster_name node headline detail facts findings members", NamesOf(cluster));
        var member = cluster["members"]![0];
        Assert.Equal("id name peer_address client_address is_learner is_leader has_started is_silent report", NamesOf(member));
        var withoutDisk = NamesOf(JsonNode.Parse(Of030)).Split(' ').Where(name => name.Split('_')[0] is not ("backup" or "disk"));
        Assert.Empty(withoutDisk.Except(NamesOf(member!["report"]).Split(' ')));
        Assert.Equal("members answering findings", NamesOf(JsonNode.Parse(await http.GetStringAsync("/doctor"))));
    }

    [Fact]
    public void Fields_and_levels_of_a_later_release_are_accepted()
    {
        Assert.Equal("2", Read("""{"name":"2","later":{"a":[1]},"role":"witness"}""").Name);
        var reply = DoctorReply.Read(
            JsonElement.Parse("""{"members":1,"answering":1,"findings":[{"code":"c","level":"hint","text":"a","advice":"b"}]}"""));
        Assert.Equal(new Finding("c", Subject: null, FindingLevel.Note, "a", "b"), Assert.Single(reply.Findings));
    }

    [Theory]
    [InlineData("null")]
    [InlineData("[]")]
    [InlineData("""{"peers":null}""")]
    [InlineData("""{"peers":[null]}""")]
    [InlineData("""{"now":"today"}""")]
    [InlineData("""{"now":1.5}""")]
    [InlineData("""{"capacity":[{}]}""")]
    public void A_malformed_report_is_refused(string json) => Assert.ThrowsAny<JsonException>(() => Read(json));

    private static MemberReport Read(string json) => MemberReportJson.Read(Encoding.UTF8.GetBytes(json));

    private static JsonNode? RoundTrip(string json) => JsonNode.Parse(MemberReportJson.Write(Read(json)));

    private static string NamesOf(JsonNode? json) => string.Join(' ', json!.AsObject().Select(field => field.Key));

    private static void AssertContains(JsonNode? expected, JsonNode? actual)
    {
        if (expected is JsonObject fields)
            Assert.All(fields, field => AssertContains(field.Value, Assert.Contains(field.Key, actual!.AsObject())));
        else if (expected is JsonArray items)
            Assert.All(items, (item, at) => AssertContains(item, actual![at]));
        else
            Assert.Equal(expected?.ToJsonString(), actual?.ToJsonString());
    }
}
