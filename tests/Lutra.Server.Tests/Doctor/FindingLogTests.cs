using Lutra.Protocol.Operators;
using Lutra.Server.Doctor;
using Lutra.Server.Tests.Support;
using Microsoft.Extensions.Logging;

namespace Lutra.Server.Tests.Doctor;

/// <summary>The log lines of a problem: when it begins and when it ends.</summary>
public sealed class FindingLogTests
{
    private static readonly Finding Full = new("disk_space", "1", FindingLevel.Warning, "The disk is nearly full.", "Make room:", "rm FILE")
    {
        Over = "The disk has room again.",
    };

    private readonly ManualTime time = new();
    private readonly ListLogger lines = new();
    private FindingLog log;
    private ClusterView cluster = ClusterCheckTests.View("\"leader\":\"1\"", "", "");

    public FindingLogTests() => log = new FindingLog(lines, time, isPrompt: true);

    [Fact]
    public void A_finding_that_lasts_is_logged_once_and_so_is_its_end()
    {
        Check(10, Full with { Text = "The disk is nearly full: 9 GiB are free." });
        Assert.Equal(["The disk is nearly full: 9 GiB are free. Make room: rm FILE"], lines.Taken());
        Check(10, Full with { Text = "The disk is nearly full: 8 GiB are free." });
        Assert.Empty(lines.Taken());
        Check(10);
        Assert.Equal(["The disk has room again."], lines.Taken());
    }

    [Fact]
    public void Findings_are_told_apart_by_code_and_subject_and_not_by_wording()
    {
        Check(5, Full, Full with { Subject = "2" }, Full with { Code = "quota" }, Full with { Over = "Reworded." });
        Assert.Equal(3, lines.Taken().Length);
    }

    [Fact]
    public void What_is_over_at_the_next_look_is_not_logged()
    {
        Check(1, Full);
        Check(5);
        Assert.Empty(lines.Taken());
    }

    [Fact]
    public void What_is_back_at_the_next_look_is_not_logged_as_over()
    {
        Check(5, Full);
        Check(1);
        Check(5, Full);
        Assert.Single(lines.Taken());
    }

    [Fact]
    public void A_finding_that_gets_worse_is_logged_again()
    {
        Check(5, Full);
        Check(5, Full with { Level = FindingLevel.Problem, Text = "The disk is full." });
        Assert.Equal(["The disk is nearly full. Make room: rm FILE", "The disk is full. Make room: rm FILE"], lines.Taken());
    }

    [Fact]
    public void A_finding_that_comes_and_goes_does_not_fill_the_log()
    {
        for (var time = 0; time < 1000; time++)
        {
            Check(3, Full);
            Check(3);
        }

        Assert.InRange(lines.Taken().Length, 2, 10);
    }

    [Fact]
    public void Any_warning_that_lasts_is_logged_but_no_note()
    {
        Finding[] found = [Full with { Over = null }, Full with { Code = "two_voters", Level = FindingLevel.Note, Over = null }];
        Check(9, found);
        Assert.Empty(lines.Taken());
        Check(9, found);
        Check(5);
        Assert.Equal(["The disk is nearly full. Make room: rm FILE", $"This node no longer finds this: {Full.Text}"], lines.Taken());
    }

    [Fact]
    public void An_application_hears_of_a_finding_only_after_20_seconds_without_a_break()
    {
        log = new FindingLog(lines, time, isPrompt: false);
        Check(9, Full);
        Check(1);
        Check(9, Full);
        Assert.False(log.HasLasted(Full));
        Assert.Empty(lines.Taken());

        Check(1, Full);
        Assert.True(log.HasLasted(Full));
        Assert.Single(lines.Taken());
    }

    [Theory]
    [InlineData("disk_space", "1", true)]
    [InlineData("quota", "1", false)]
    [InlineData("disk_space", "2", false)]
    [InlineData("unreachable", "3", false)]
    public void What_a_node_no_longer_sees_is_not_logged_as_recovered(string code, string subject, bool isOver)
    {
        Check(5, Full with { Code = code, Subject = subject });

        // Node 1 no longer leads, node 2 is down, and node 3 was removed.
        cluster = ClusterCheckTests.View("\"leader\":null", null);
        Check(5);
        Assert.Equal(isOver ? Full.Over : $"This node can no longer check this: {Full.Text}", lines.Taken()[^1]);
    }

    private void Check(int times, params Finding[] found)
    {
        for (; times > 0; times--)
        {
            time.Pass(TimeSpan.FromSeconds(2));
            log.Update(found, cluster);
        }
    }

    private sealed class ListLogger : ILogger
    {
        private readonly List<string> lines = [];

        public string[] Taken()
        {
            string[] taken = [.. lines];
            lines.Clear();
            return taken;
        }

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            lines.Add(formatter(state, exception));
    }
}
