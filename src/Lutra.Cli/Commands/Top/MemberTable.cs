using Lutra.Cli.Output;
using Lutra.Cli.Screen;
using Lutra.Server.Doctor;
using Lutra.Server.Text;

namespace Lutra.Cli.Commands.Top;

/// <summary>The members of a cluster, one a line.</summary>
internal static class MemberTable
{
    private const string Unknown = "-";
    private const int Gap = 2;

    // In a narrow terminal the columns with the highest rank are left out.
    private static readonly Column[] columns =
    [
        new("NODE", 0, static (member, _) => member.Name.Length > 0 ? member.Name : member.PeerAddress),
        new("ROLE", 0, static (member, _) => RoleOf(member)),
        new("TERM", 5, static (member, _) => member.Report is { Term: > 0 } report ? $"{report.Term}" : Unknown),
        new("BEHIND", 1, LagOf),
        new("DISK FREE", 2, static (member, _) => Size(member.Report?.DiskFree)),
        new("USED", 8, static (member, _) => Size(member.Report?.DiskTotal - member.Report?.DiskFree)),
        new("MEMORY", 6, static (member, _) => Size(member.Report?.Memory)),
        new("CPU", 7, static (member, _) => Newest(
            member.Report?.Samples.Cpu, cpu => $"{Figures.Count(cpu * 100 / Math.Max(1, member.Report!.Processors))} %")),
        new("WRITES/S", 3, static (member, _) => Newest(member.Report?.Samples.Writes, Figures.Rate)),
        new("READS/S", 3, static (member, _) => Newest(member.Report?.Samples.Reads, Figures.Rate)),
        new("WRITE P99", 4, static (member, _) => Newest(member.Report?.Samples.WriteSlowest, Figures.Millis)),
        new("READ P99", 9, static (member, _) => Newest(member.Report?.Samples.ReadSlowest, Figures.Millis)),
        new("SYNC P99", 7, static (member, _) => Newest(member.Report?.Samples.SyncSlowest, Figures.Millis)),
        new("ADDRESS", 10, static (member, _) => member.ClientAddress),
    ];

    public static IEnumerable<StyledLine> Lines(IReadOnlyList<MemberReply> members, int width)
    {
        var leader = members.FirstOrDefault(member => member.Report is { IsLeader: true });
        var cells = columns.ToDictionary(
            column => column, column => members.Select(member => ResultWriter.Text(column.Value(member, leader))).ToArray());
        var shown = columns.ToList();
        while (shown.Count > 2 && shown.Sum(WidthOf) + (Gap * (shown.Count - 1)) > width)
            shown.Remove(shown.MaxBy(column => column.Rank)!);

        yield return new StyledLine(Line(column => column.Name), Style.Faint);
        for (var at = 0; at < members.Count; at++)
        {
            var style = members[at].IsSilent ? new Style(Colour.Red) : members[at] == leader ? new Style(Colour.Green) : Style.Plain;
            yield return new StyledLine(Line(column => cells[column][at]), style);
        }

        int WidthOf(Column column) => cells[column].Append(column.Name).Max(cell => cell.Length);

        // Names on the left, numbers on the right.
        string Line(Func<Column, string> cell) =>
            string.Join("  ", shown.Select(column => column.Rank is 0 or 10 ? cell(column).PadRight(WidthOf(column)) : cell(column).PadLeft(WidthOf(column)))).TrimEnd();
    }

    private static string RoleOf(MemberReply member) =>
        member.IsSilent ? "unreachable"
        : !member.HasStarted ? "never started"
        : member.Report?.Role switch
        {
            null => member.IsLearner ? "learner" : member.IsLeader ? "leader" : "follower",
            "pre_candidate" or "candidate" => "in an election",
            var role => role,
        };

    private static string LagOf(MemberReply member, MemberReply? leader) =>
        member == leader ? "0"
        : leader?.Report?.Peers.FirstOrDefault(peer => peer.Name == member.Name)?.Lag is { } entries ? Figures.Count(entries)
        : Unknown;

    private static string Size(long? bytes) => bytes > 0 ? Figures.Size(bytes.Value) : Unknown;

    private static string Newest(double?[]? samples, Func<double, string> show) => samples is [.., { } newest] ? show(newest) : Unknown;

    /// <param name="Value">The cell of a member; the second argument is the leader.</param>
    private sealed record Column(string Name, int Rank, Func<MemberReply, MemberReply?, string> Value);
}
