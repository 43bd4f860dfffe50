using Lutra.Cli.Commands.Serve;
using Lutra.Node.Api.Host;
using Lutra.Node.Model.Options;
using Lutra.Server.Logging;
using Microsoft.Extensions.Logging;

namespace Lutra.Cli.Tests.Serve;

public sealed class FileLogTests : IDisposable
{
    private readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("lutra-log-");

    private string Current => Path.Combine(directory.FullName, "node.log");

    private string Previous => Current + ".1";

    public void Dispose() => directory.Delete(recursive: true);

    [Fact]
    public void A_failed_rotation_loses_no_line_and_is_reported_once_and_retried()
    {
        using (var full = File.Create(Current))
            full.SetLength(LogOutput.FileBytesMax);
        Directory.CreateDirectory(Previous);
        using var log = new LogOutput(Current, LogStyle.Plain);
        Write(log, "one", "two");
        Directory.Delete(Previous);
        Write(log, "three", "four");

        Assert.Equal(["one", "This file cannot be rotated and keeps growing", "two", "three"], Messages(Previous));
        Assert.Equal(["four"], Messages(Current));
    }

    [Fact]
    public void Another_program_may_rotate_the_file()
    {
        using var log = new LogOutput(Current, LogStyle.Plain);
        Write(log, "one");
        File.Move(Current, Previous);
        Write(log, "two");

        Assert.Equal(["two"], Messages(Current));
    }

    [Fact]
    public async Task Lines_that_cannot_be_written_are_counted_and_reported_when_the_file_works_again()
    {
        using var logging = new ServeLog(LogLevel.Information, IsJson: false, [Current]).Open(NodeMode.Embedded, promptLog: null);
        var logger = logging.CreateLogger("test");
        var queue = new LogQueue { Warn = logger.Said };
        File.Delete(Current);
        Directory.CreateDirectory(Current);
        queue.Add(() => logger.Said("one"), isAudit: true);
        await Poll.UntilAsync(() => queue.Dropped == new LogQueue.Loss(Lines: 1, AuditLines: 1));

        Directory.Delete(Current);
        queue.Add(() => logger.Said("two"));
        await Poll.UntilAsync(() => File.Exists(Current) && Messages(Current).Length == 2);
        Assert.Contains("has missed 1 line (1 of the audit log)", File.ReadAllText(Current), StringComparison.Ordinal);
    }

    private static void Write(LogOutput log, params string[] messages)
    {
        foreach (var message in messages)
            log.CreateLogger("test").Log(LogLevel.Information, default, message, null, static (text, _) => text);
    }

    private static string[] Messages(string path) => [.. File.ReadLines(path).Select(line => line.Split("] ")[1].Split(": ")[0])];
}
