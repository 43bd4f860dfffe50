using System.Collections.Concurrent;
using Lutra.Recipes.Failures;

namespace Lutra.Extensions.Tests.Failures;

/// <summary>When a failure of retried work is reported, and when its end is.</summary>
public sealed class ReportRuleTests
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private readonly ReportClock clock = new();
    private readonly ConcurrentQueue<string> reports = [];
    private readonly ClientFailures client;
    private readonly FailureReporter work;

    public ReportRuleTests()
    {
        client = new ClientFailures(clock, report => reports.Enqueue(report.Message));
        work = new FailureReporter(client, "It fails.", "It works.");
    }

    [Theory]
    [InlineData(LutraError.Unavailable)]
    [InlineData(LutraError.Overloaded)]
    [InlineData(LutraError.OutcomeUnknown)]
    [InlineData(LutraError.Stopped)]
    [InlineData(LutraError.LeaseNotFound)]
    [InlineData(LutraError.Compacted)]
    public async Task An_outage_is_reported_once_after_30_seconds_with_its_latest_cause(LutraError error)
    {
        using var loop = work.Track();
        loop.Failed(new LutraException(error, "First."));
        clock.Advance(29 * Second);
        loop.Failed(new LutraException(error, "Second."));
        Assert.Empty(client.Current);

        // No further attempt ends, as if it hung.
        clock.Advance(Second);
        loop.Failed(new LutraException(error, "Third."));
        Assert.Equal(["It fails. Third."], client.Current);

        loop.Succeeded();
        Assert.Empty(client.Current);
        await AssertReportedAsync("It fails. Second.", "It works.");
    }

    [Theory]
    [InlineData(LutraError.Denied)]
    [InlineData(LutraError.LoginFailed)]
    [InlineData(LutraError.InvalidToken)]
    [InlineData(LutraError.QuotaExceeded)]
    public async Task Each_different_refusal_is_reported_at_once(LutraError error)
    {
        using var one = work.Track();
        using var other = work.Track();
        one.Failed(new LutraException(error, "No."));
        one.Failed(new LutraException(error, "No."));
        other.Failed(new LutraException(error, "No."));
        other.Failed(new LutraException(error, "Never."));
        other.Succeeded();
        Assert.Equal(["It fails. No."], client.Current);

        one.Succeeded();
        await AssertReportedAsync("It fails. No.", "It fails. Never.", "It works.");
    }

    [Fact]
    public async Task Short_failures_do_not_add_up_and_their_ends_are_not_reported()
    {
        using var loop = work.Track();
        for (var outage = 0; outage < 100; outage++)
        {
            loop.Failed(Outage());
            clock.Advance(29 * Second);
            loop.Succeeded();
        }

        clock.Advance(TimeSpan.FromDays(1));
        Assert.Equal(0, clock.FailingLoops);
        await AssertReportedAsync();
    }

    [Fact]
    public async Task A_thousand_watches_make_one_report()
    {
        var loops = Enumerable.Range(0, 1000).Select(_ => work.Track()).ToList();
        loops.ForEach(loop => loop.Failed(Outage()));
        clock.Advance(30 * Second);
        loops.ForEach(loop => loop.Succeeded());
        await AssertReportedAsync("It fails. Down.", "It works.");
    }

    [Fact]
    public async Task Work_that_ends_leaves_the_health_check_but_does_not_claim_to_have_recovered()
    {
        var loop = work.Track();
        loop.Failed(Outage());
        clock.Advance(30 * Second);
        loop.Dispose();
        loop.Failed(new LutraException(LutraError.Denied, "Late."));
        Assert.Empty(client.Current);
        await AssertReportedAsync("It fails. Down.");
    }

    [Fact]
    public async Task A_log_that_blocks_does_not_stop_the_work()
    {
        var unblocked = new TaskCompletionSource();
        var blocking = new FailureReporter(client, "It fails.", "It works.", report =>
        {
            unblocked.Task.Wait();
            reports.Enqueue(report.Message);
        });
        using var loop = blocking.Track();
        loop.Failed(new LutraException(LutraError.Denied, "No."));
        loop.Succeeded();

        unblocked.SetResult();
        await Poll.UntilAsync(() => reports.Count == 2);
        Assert.Equal(["It fails. No.", "It works."], reports);
    }

    private static LutraException Outage() => new(LutraError.Unavailable, "Down.");

    // Reports arrive in order, so one more shows that no other is on its way.
    private async Task AssertReportedAsync(params string[] expected)
    {
        using var last = work.Track();
        last.Failed(new LutraException(LutraError.Denied, "The end."));
        await Poll.UntilAsync(() => reports.Contains("It fails. The end."));
        Assert.Equal(expected, reports.SkipLast(1));
    }
}
