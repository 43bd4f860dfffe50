using System.Diagnostics;

namespace Lutra.Testing;

/// <summary>The output of a process on both streams.</summary>
internal sealed class ProcessOutput
{
    private static readonly string[] CrashReports = ["Unhandled exception.", "Process terminated.", "Fatal error.", "Stack overflow."];

    private readonly List<(string Text, bool IsError)> lines = [];

    /// <param name="process">A started process with both streams redirected.</param>
    public ProcessOutput(Process process)
    {
        process.OutputDataReceived += (_, line) => Add(line.Data, isError: false);
        process.ErrorDataReceived += (_, line) => Add(line.Data, isError: true);
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
    }

    public string StandardOutput => string.Join('\n', LinesOf(isError: false));

    public string StandardError => string.Join('\n', LinesOf(isError: true));

    /// <summary>The lines of both streams as they were read. Each keeps its index, but the order between the streams varies.</summary>
    public string[] Arrived => Array.ConvertAll(Snapshot(), line => line.Text);

    /// <summary>Standard output followed by standard error, so that the order is the same in every run.</summary>
    /// <param name="linesMax">The number of last lines to take from each. The report of a crash is never cut off.</param>
    public string Text(int linesMax = int.MaxValue)
    {
        // Other threads keep logging between the runtime's report and the end of the process.
        string[] errors = [.. LinesOf(isError: true)];
        var lastErrors = errors.SkipWhile((line, at) => at < errors.Length - linesMax && !ReportsCrash(line));
        return string.Join('\n', LinesOf(isError: false).TakeLast(linesMax).Concat(lastErrors));
    }

    private static bool ReportsCrash(string line) => CrashReports.Any(report => line.Contains(report, StringComparison.Ordinal));

    private IEnumerable<string> LinesOf(bool isError) => Snapshot().Where(line => line.IsError == isError).Select(line => line.Text);

    private (string Text, bool IsError)[] Snapshot()
    {
        lock (lines)
            return [.. lines];
    }

    private void Add(string? line, bool isError)
    {
        if (line is null)
            return;
        lock (lines)
            lines.Add((line, isError));
    }
}
