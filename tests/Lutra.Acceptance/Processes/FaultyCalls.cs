using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;

namespace Lutra.Acceptance.Processes;

/// <summary>Attaches strace to a running node and makes system calls fail or hang.</summary>
internal sealed partial class FaultyCalls : IAsyncDisposable
{
    private static readonly TimeSpan patience = TimeSpan.FromSeconds(60);

    private readonly string log = Path.GetTempFileName();
    private readonly Process strace;

    private FaultyCalls(int process, string calls, string fault, bool allThreads)
    {
        strace = Process.Start(new ProcessStartInfo("strace")
        {
            ArgumentList = { allThreads ? "-fy" : "-y", "-qq", "-o", log, "-p", $"{process}", "-e", $"trace={calls}", "-e", $"inject={calls}:{fault}" },
        })!;
    }

    /// <param name="calls">Such as <c>fsync,fdatasync</c>.</param>
    /// <param name="fault">Such as <c>error=EIO:when=3</c>, in each thread, or <c>delay_enter=120s</c>.</param>
    /// <param name="thread">The name of the only thread to affect; null: all.</param>
    public static async Task<FaultyCalls> AttachAsync(int process, string calls, string fault, string? thread = null)
    {
        Tools.Require("strace");
        if (thread is not null)
            process = ThreadOf(process, thread);
        var faulty = new FaultyCalls(process, calls, fault, allThreads: thread is null);
        var started = Stopwatch.GetTimestamp();
        while (File.ReadLines($"/proc/{process}/status").Any(line => line is "TracerPid:\t0"))
        {
            Assert.True(Stopwatch.GetElapsedTime(started) < patience && !faulty.strace.HasExited, "strace did not attach.");
            await Task.Delay(10);
        }

        return faulty;
    }

    /// <summary>The files of the failed calls so far.</summary>
    public string[] Struck() => [.. Injected().Matches(ReadLog()).Select(found => found.Groups[1].Value)];

    /// <summary>No call fails after this.</summary>
    public Task DetachAsync()
    {
        if (!strace.HasExited)
            strace.Kill();
        return strace.WaitForExitAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await DetachAsync();
        strace.Dispose();
        File.Delete(log);
    }

    private static int ThreadOf(int process, string name)
    {
        var line = Tool.Run("ps", "-L", "-o", "tid=,comm=", "-p", $"{process}").Output.Split('\n').First(line => line.EndsWith(name, StringComparison.Ordinal));
        return int.Parse(line[..^name.Length], CultureInfo.InvariantCulture);
    }

    private string ReadLog()
    {
        using var reader = new StreamReader(new FileStream(log, FileMode.Open, FileAccess.Read, FileShare.ReadWrite));
        return reader.ReadToEnd();
    }

    [GeneratedRegex(@"\(\d+<([^>]*)>.*\(INJECTED\)")]
    private static partial Regex Injected();
}
