using System.Diagnostics;
using System.Runtime.InteropServices;

namespace Lutra.Acceptance.Etcd;

/// <summary>A running command whose lines are read as they come. It ends with the test.</summary>
internal sealed class FollowedCommand(Process process) : IDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(120);

    /// <summary>The next line.</summary>
    public async Task<string> LineAsync()
    {
        using var limit = new CancellationTokenSource(Patience);
        return await process.StandardOutput.ReadLineAsync(limit.Token) ?? throw new EndOfStreamException(await process.StandardError.ReadToEndAsync(limit.Token));
    }

    public async Task<string[]> LinesAsync(int count)
    {
        var lines = new string[count];
        for (var at = 0; at < count; at++)
            lines[at] = await LineAsync();
        return lines;
    }

    public async Task TypeAsync(string line)
    {
        await process.StandardInput.WriteLineAsync(line);
        await process.StandardInput.FlushAsync();
    }

    /// <summary>Sends SIGINT, like Ctrl+C at a terminal.</summary>
    public void Interrupt() => Assert.True(process.Signal(PosixSignal.SIGINT));

    /// <summary>Waits for its end and returns its standard error.</summary>
    public async Task<string> ErrorsAsync()
    {
        using var limit = new CancellationTokenSource(Patience);
        var errors = await process.StandardError.ReadToEndAsync(limit.Token);
        await process.WaitForExitAsync(limit.Token);
        return errors;
    }

    public void Dispose()
    {
        if (!process.HasExited)
            process.Kill();
        process.WaitForExit();
        process.Dispose();
    }
}
