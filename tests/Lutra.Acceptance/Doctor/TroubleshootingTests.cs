namespace Lutra.Acceptance.Doctor;

/// <summary>
/// Walks through the tables of the troubleshooting page. Each row is caused on real nodes; the doctor must report it, the advice must cure
/// it, and the finding must then clear.
/// </summary>
public sealed class TroubleshootingTests
{
    // A process cannot be given wrong data with valid checksums. The simulator does that, and ClusterCheckTests has the findings.
    private const string OnlySimulated = "its data differs from the majority's";

    // By the start of a row's first cell.
    private static readonly Dictionary<string, Func<Task>> Quick = new()
    {
        ["writes and reads fail with 503"] = FailingRequests.NoMajorityAsync,
        ["writes fail with 507, and a disk"] = FailingRequests.FullDiskAsync,
        ["writes fail with 507, and the store"] = FailingRequests.QuotaAsync,
        ["puts fail with `quota_exceeded`"] = FailingRequests.PrefixQuotaAsync,
        ["writes fail with 507 or 409"] = FailingRequests.AlarmAsync,
        ["`kill -9`"] = FailingNodes.KilledAsync,
        ["its directory is lost"] = FailingNodes.LostDirectoryAsync,
    };

    private static readonly Dictionary<string, Func<Task>> Slow = new()
    {
        ["a write ends with 504"] = FailingRequests.UnknownOutcomeAsync,
        ["requests fail with 503 `overloaded`"] = FailingRequests.OverloadAsync,
        ["new connections are closed"] = FailingRequests.ConnectionLimitAsync,
        ["writing or syncing a file failed"] = FailingNodes.FailedSyncAsync,
        ["the disk hangs"] = FailingNodes.HangingDiskAsync,
        ["another process uses the directory"] = FailingNodes.SecondProcessAsync,
        ["the identity, the vote, or a log entry"] = FailingNodes.CorruptFileAsync,
        ["it is behind"] = FailingNodes.BehindAsync,
        ["a table is corrupt"] = FailingNodes.CorruptTableAsync,
        ["the data disk hangs"] = FailingNodes.HangingDataDiskAsync,
        ["old versions of keys pile up"] = FailingNodes.HistoryAsync,
    };

    public static TheoryData<string> Rows => [.. Tier.Pick(Quick.Keys, full: Quick.Keys.Concat(Slow.Keys))];

    [Fact]
    public void Every_row_of_the_page_has_a_scenario_and_every_scenario_a_row()
    {
        var lines = File.ReadAllLines(Path.Combine(Repository.Root(), "docs", "operating", "troubleshooting.md"));
        string[] rows = [.. lines.SkipWhile(line => !line.StartsWith("## ", StringComparison.Ordinal))
            .Where(line => line.StartsWith("| ", StringComparison.Ordinal) && !line.EndsWith("| what to do |", StringComparison.Ordinal))
            .Select(line => line.Split('|')[1].Trim()).Where(cell => cell != "---")];
        string[] known = [.. Quick.Keys, .. Slow.Keys, OnlySimulated];

        Assert.All(rows, row => Assert.Single(known, start => row.StartsWith(start, StringComparison.Ordinal)));
        Assert.All(known, start => Assert.Single(rows, row => row.StartsWith(start, StringComparison.Ordinal)));
    }

    [Theory]
    [MemberData(nameof(Rows))]
    public Task The_advice_cures(string row) => (Quick.GetValueOrDefault(row) ?? Slow[row])();
}
