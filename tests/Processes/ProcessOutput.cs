using System.Diagnostics;

namespace Lutra.Testing;

/// <summary>The output of a process on both streams.</summary>
internal sealed class ProcessOutput
{
    private readonly List<string> lines = [];

    /// <param name="process">A started process with both streams redirected.</param>
    public ProcessOutput(Process process)
    {
        process.OutputDataReceived += (_, line) => Add(line.Data);
        process.ErrorDataReceived += (_, line) => Add(line.Data);
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
    }

    /// <summary>The last lines so far, or all of them.</summary>
    public string Text(int linesMax = int.MaxValue)
    {
        lock (lines)
            return string.Join('\n', lines.TakeLast(linesMax));
    }

    private void Add(string? line)
    {
        if (line is null)
            return;
        lock (lines)
            lines.Add(line);
    }
}
