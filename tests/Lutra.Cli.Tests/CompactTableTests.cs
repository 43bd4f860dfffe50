using Lutra.Cli.Client;
using Lutra.Cli.Output;
using Lutra.Protocol.Operators;

namespace Lutra.Cli.Tests;

public sealed class CompactTableTests
{
    private static readonly string[] Columns = ["address", "node", "role", "term", "leader", "applied", "revision", "health"];

    [Fact]
    public void A_healthy_member_takes_one_line() => Assert.Equal(
        [
            "address              node  role      term  leader  applied   revision  health",
            "192.168.100.10:2379  1     Follower  12    2       10000000  9000000   ok",
        ],
        CompactTable.Lines(Columns, [["192.168.100.10:2379", "1", "Follower", "12", "2", "10000000", "9000000", "ok"]], 80));

    [Fact]
    public void Every_word_stays_whole_within_80_columns()
    {
        for (var length = 1; length <= 60; length++)
        {
            var address = $"{new string('a', length)}:2379";
            string[][] rows =
            [
                [address, "lutra-0", "Leader", "12", "lutra-0", "123456789", "1000000042", "ok"],
                [address, "", "", "", "", "", "", $"{address} cannot be reached: the connection timed out after 2 seconds."],
            ];
            string[] lines = [.. CompactTable.Lines(Columns, rows, 80)];
            Assert.All(lines, line => Assert.InRange(line.Length, 1, 80));
            Assert.Equal(Words(rows.SelectMany(row => row)), Words(lines).Where(word => !Columns.Contains(word)));
        }
    }

    [Fact]
    public void A_long_command_continues_with_a_backslash()
    {
        var finding = new Finding(
            "not_started", "4", FindingLevel.Warning, "Node 4 has not started.", "Start it:",
            "lutra serve --id=4 --addr=localhost:8004 --join --peers=localhost:8001,localhost:8002");
        Assert.Equal(
            ["          $ lutra serve --id=4 --addr=localhost:8004 --join \\", "            --peers=localhost:8001,localhost:8002"],
            finding.Lines(80).Skip(1));
    }

    private static IEnumerable<string> Words(IEnumerable<string> texts) =>
        texts.SelectMany(text => text.Split(' ', StringSplitOptions.RemoveEmptyEntries));
}
