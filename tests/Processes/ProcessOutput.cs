using System.Diagnostics;

namespace Lutra.Testing;

/// <summary>The output of a process on both streams.</summary>
internal sealed class ProcessOutput
{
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
    /// <param name="linesMax">The number of last lines to take from each.</param>
    public string Text(int linesMax = int.MaxValue) =>
        string.Join('\n', LinesOf(isError: false).TakeLast(linesMax).Concat(LinesOf(isError: true).TakeLast(linesMax)));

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
