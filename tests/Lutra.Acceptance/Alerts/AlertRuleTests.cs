using System.Text.RegularExpressions;

namespace Lutra.Acceptance.Alerts;

public sealed class AlertRuleTests
{
    [Theory]
    [InlineData("docs/operating/monitor.md", @"\| `(Lutra\w+)`")]
    [InlineData("tests/Lutra.Acceptance/Alerts/AlertTests.cs", @"FiresAsync\(""(\w+)")]
    public void Every_rule_is_documented_and_tested(string file, string pattern) =>
        Assert.Equal(Names(Prometheus.Rules, @"alert: (\w+)"), Names(File.ReadAllText(Path.Combine(Repository.Root(), file)), pattern));

    [Fact]
    [FullTier]
    public async Task Long_outages_keep_firing_and_long_routines_stay_silent()
    {
        Tools.Require("promtool");
        var timelines = Path.Combine(Repository.Root(), "tests/Lutra.Acceptance/Alerts/timelines.yaml");
        await LutraProcess.SucceedAsync("promtool", "test", "rules", timelines);
    }

    private static string[] Names(string text, string pattern) =>
        [.. Regex.Matches(text, pattern).Select(match => match.Groups[1].Value).Distinct().Order(StringComparer.Ordinal)];
}
