using System.Text.Json;
using Lutra.Server.Logging;
using Microsoft.Extensions.Logging;

namespace Lutra.Server.Tests.Diagnostics;

/// <summary>Not parallel, because standard error belongs to the whole process.</summary>
[CollectionDefinition(nameof(LoggingTests), DisableParallelization = true)]
[Collection(nameof(LoggingTests))]
public sealed class LoggingTests
{
    [Fact]
    public void A_plain_log_has_one_line_per_event()
    {
        var lines = Capture(LogStyle.Plain);
        Assert.Single(lines);
        Assert.Matches(@"^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z warn: Lutra\.Node\[0\] two lines 7$", lines[0]);
    }

    [Fact]
    public void A_json_log_has_one_object_per_event()
    {
        var lines = Capture(LogStyle.Json);
        Assert.Single(lines);
        var entry = JsonElement.Parse(lines[0]);
        Assert.Equal("warn", entry.GetProperty("level").GetString());
        Assert.Equal("Warning", entry.GetProperty("LogLevel").GetString());
        Assert.Equal("Lutra.Node", entry.GetProperty("Category").GetString());
        Assert.Equal(7, entry.GetProperty("State").GetProperty("Number").GetInt32());
        Assert.Matches(@"^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z$", entry.GetProperty("Timestamp").GetString());
    }

    [Theory]
    [InlineData(LogStyle.Plain, "2025-01-02T03:04:05.006Z crit: Lutra.Node[202] In ü: 7 System.IO.IOException: two lines")]
    [InlineData(
        LogStyle.Json,
        """{"level":"fatal","Timestamp":"2025-01-02T03:04:05.006Z","EventId":202,"LogLevel":"Critical","Category":"Lutra.Node","""
        + """ "Message":"In \u00FC: 7","Exception":"System.IO.IOException: two\nlines","State":{"Place":"\u00FC","Count":7}}""")]
    [InlineData(
        LogStyle.EtcdJson,
        """{"level":"fatal","ts":"2025-01-02T03:04:05.006Z","caller":"Lutra.Node","msg":"In ü: 7","""
        + """ "Timestamp":"2025-01-02T03:04:05.006Z","EventId":202,"LogLevel":"Critical","Category":"Lutra.Node","""
        + """ "Message":"In ü: 7","Exception":"System.IO.IOException: two\nlines","State":{"Place":"ü","Count":7}}""")]
    internal void The_lines_that_collectors_parse_are_fixed(LogStyle style, string expected)
    {
        var time = new DateTimeOffset(2025, 1, 2, 3, 4, 5, 6, TimeSpan.Zero);
        KeyValuePair<string, object?>[] state = [new("Place", "ü"), new("Count", 7)];
        var line = new LogLine(time, LogLevel.Critical, "Lutra.Node", 202, "In ü: 7", state, new IOException("two\nlines"));
        Assert.Equal(expected.Replace(", \"", ",\"", StringComparison.Ordinal), line.Format(style));
    }

    private static string[] Capture(LogStyle format)
    {
        var before = Console.Error;
        using var captured = new StringWriter();
        Console.SetError(captured);
        try
        {
            using (var factory = LogOutput.Open(LogLevel.Information, LogOutput.StandardError(format)))
            {
#pragma warning disable CA1848, CA2254 // What is logged is the test here.
                factory.CreateLogger("Lutra.Node").LogWarning("two lines {Number}", 7);
                factory.CreateLogger("Lutra.Node").LogDebug("not said");
                factory.CreateLogger("Microsoft.AspNetCore.Hosting").LogInformation("not said either");
#pragma warning restore CA1848, CA2254
            }
        }
        finally
        {
            Console.SetError(before);
        }

        return captured.ToString().Split('\n', StringSplitOptions.RemoveEmptyEntries);
    }
}
