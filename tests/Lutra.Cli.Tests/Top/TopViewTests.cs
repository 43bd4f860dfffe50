using System.Text.Json;
using Lutra.Cli.Commands.Top;
using Lutra.Server.Doctor;

namespace Lutra.Cli.Tests.Top;

/// <summary>The live view of a cluster, in terminals of several sizes.</summary>
public sealed class TopViewTests
{
    private const string Report = """
        {
          "headline": "Node 1 is the leader", "detail": "2 of 3 voters answer. If another one fails, writes stop.",
          "facts": [{ "name": "Disk", "text": "5 GiB of 10 GiB are free." }],
          "findings": [{ "code": "unreachable", "level": "problem", "text": "Node 3 does not answer.",
            "advice": "Start it again:", "command": "lutra serve \u001b[31m" }],
          "members": [
            { "id": "a", "name": "1", "client_address": "localhost:2379", "has_started": true, "report": { "role": "leader", "term": 7, "disk_free": 5368709120,
              "disk_total": 10737418240, "samples": { "writes": [1, 1200] }, "peers": [{ "id": "c", "name": "3", "connected": false, "lag": 12000 }] } },
            { "id": "c", "name": "3", "client_address": "localhost:2381", "has_started": true, "is_silent": true }
          ]
        }
        """;

    private static readonly ClusterLook Look = new(ClusterReply.Read(JsonElement.Parse(Report)), default, DateTimeOffset.UnixEpoch, null);

    [Fact]
    public void Members_findings_and_facts_are_shown()
    {
        var rows = TopView.Draw(Look, DateTimeOffset.UnixEpoch, 160, 40).Rows();
        Assert.Contains(rows, row => row.EndsWith("Node 1 is the leader", StringComparison.Ordinal));
        Assert.Contains(rows, row => row.StartsWith("1     leader", StringComparison.Ordinal) && row.Contains("1,200", StringComparison.Ordinal) && row.EndsWith("localhost:2379", StringComparison.Ordinal));
        Assert.Contains(rows, row => row.StartsWith("3     unreachable", StringComparison.Ordinal) && row.Contains("12,000", StringComparison.Ordinal));
        Assert.Contains(rows, row => row.StartsWith("problem   Node 3 does not answer.", StringComparison.Ordinal));
        Assert.Contains("Disk  5 GiB of 10 GiB are free.", rows);
        Assert.DoesNotContain(rows, row => row.Contains('\e'));
    }

    [Theory]
    [InlineData(1, 1)]
    [InlineData(20, 5)]
    [InlineData(40, 12)]
    [InlineData(80, 24)]
    [InlineData(300, 100)]
    public void Any_size_shows_the_most_important_first_and_how_to_leave(int width, int height)
    {
        var rows = TopView.Draw(Look, DateTimeOffset.UnixEpoch, width, height).Rows();
        Assert.Equal(height, rows.Length);
        Assert.StartsWith("q quits"[..Math.Min(width, 7)], rows[^1], StringComparison.Ordinal);
        if (width >= 40)
            Assert.Contains(rows, row => row.StartsWith("3     unreachable  12,000", StringComparison.Ordinal) || row.StartsWith("3     unreachable     ", StringComparison.Ordinal));
    }

    [Fact]
    public void The_last_picture_stays_when_no_node_answers()
    {
        var fault = new LutraException(LutraError.Unavailable, "localhost:2379 does not answer.");
        var rows = TopView.Draw(Look with { Fault = fault }, DateTimeOffset.UnixEpoch.AddSeconds(5), 100, 40).Rows();
        Assert.Equal("No node has responded for 5 s. localhost:2379 does not answer.", rows[0]);
        Assert.Contains(rows, row => row.StartsWith("1     leader", StringComparison.Ordinal));
    }
}
