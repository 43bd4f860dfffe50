using System.Text;
using System.Text.Json.Nodes;
using Lutra.Node.Api.Audit;

namespace Lutra.Server.Tests.Audit;

/// <summary>No client and no disk makes the logs grow or wait without bounds.</summary>
public sealed class AuditLimitTests : IDisposable
{
    private readonly string folder = Directory.CreateTempSubdirectory("lutra-audit-").FullName;

    private string LogFile => Path.Combine(folder, "log");

    public void Dispose() => Directory.Delete(folder, recursive: true);

    [Fact]
    public async Task A_stalled_file_stalls_no_request_and_every_line_is_written_or_counted()
    {
        const int Lines = 300;
        var (resumed, written, counted) = (new TaskCompletionSource(), 0, 0);
        var log = new AccessLog([], Append, TimeProvider.System, _ => { });
        var text = new string('x', AccessLog.QueueBytesMax / 100);
        for (var line = 0; line < Lines; line++)
            log.Add(text, static (json, value) => json.WriteString("text", value));
        resumed.SetResult();
        Assert.InRange(log.Dropped!.Count, 100, Lines);
        await Poll.UntilAsync(() => written + counted == Lines);

        void Append(ReadOnlySpan<byte> lines)
        {
            resumed.Task.Wait();
            if (lines.Length < 100)
                counted += (int)JsonNode.Parse(lines)!["dropped"]!;
            else
                written += lines.Count((byte)'\n');
        }
    }

    [Fact]
    public void Rotation_keeps_the_newest_files_for_their_owner()
    {
        using var file = new RotatingFile(LogFile, bytesMax: 1, rotatedMax: 2, Assert.Fail);
        foreach (var letter in "abcdefg")
            file.Append([(byte)letter]);
        Assert.Equal(["g", "ef", "cd"], Directory.GetFiles(folder).Order(StringComparer.Ordinal).Select(File.ReadAllText));
        if (!OperatingSystem.IsWindows())
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(LogFile));
    }

    [Fact]
    public async Task A_line_counts_the_keys_that_do_not_fit()
    {
        var audit = new AuditLog(new LutraNodeOptions { AccessLog = LogFile }, null);
        var record = new AccessRecord(audit, "call", "host:1");
        for (var key = 0; key < 1000; key++)
            record.Add("put", KeyRange.Single(Encoding.UTF8.GetBytes($"{key,992}")));
        record.End(AccessRecord.Ok);
        await Poll.UntilAsync(() => File.Exists(LogFile) && File.ReadAllText(LogFile).EndsWith('\n'));
        var line = JsonNode.Parse(await File.ReadAllTextAsync(LogFile))!;
        Assert.Equal((512, 488), (line["keys"]!.AsArray().Count, (int)line["omitted"]!));
    }

    [Fact]
    public void Repeated_refusals_are_counted()
    {
        var lines = new List<string>();
        var events = new RepeatedEvents(TimeProvider.System, lines.Add);
        for (var at = 0; at < 1000; at++)
            events.Count(at < 100 ? "a" : $"{at}", " in detail");
        events.Flush();
        Assert.Equal((RepeatedEvents.KindsMax + 2, "a in detail"), (lines.Count, lines[0]));
        Assert.Equal(["a (99 more in the last 10 s)", "851 more of other users or addresses in the last 10 s"], lines[^2..]);
    }

    [Fact]
    public async Task A_node_does_not_start_without_the_log_that_was_asked_for()
    {
        await Assert.ThrowsAsync<IOException>(() => LutraNode.StartAsync(new LutraNodeOptions { InMemory = true, AccessLog = folder }));
        Assert.Throws<ArgumentException>(() => LutraNode.Create(new LutraNodeOptions { AccessLogPrefixes = ["a"] }));
    }
}
