using System.Diagnostics;

namespace Lutra.Cli.Commands.Dev;

/// <summary>A node of <c>lutra dev</c>: a child process that logs to a file.</summary>
/// <param name="peers">The value of its <c>--peers</c>.</param>
internal sealed class DevNode(DevMember member, string folder, string peers, string[] allowedHosts) : IDisposable
{
    private readonly Lock gate = new();
    private Process? process;

    public DevMember Member => member;

    public int Number => member.Number;

    public string Address => member.ClientAddress;

    public string LogPath => Path.Combine(folder, $"node{Number}.log");

    public bool IsRunning
    {
        get
        {
            lock (gate)
                return process is { HasExited: false };
        }
    }

    /// <summary>Starts the process. Returns false if it is running.</summary>
    public bool Start()
    {
        lock (gate)
        {
            if (process is { HasExited: false })
                return false;
            process?.Dispose();

            // The handle of a stream is at the stream's position. That of File.OpenHandle would be at the start of the log.
            using var log = new FileStream(LogPath, FileMode.Append, FileAccess.Write, FileShare.ReadWrite);
            var start = new ProcessStartInfo(Environment.ProcessPath!)
            {
                RedirectStandardInput = true,
                StandardOutputHandle = log.SafeFileHandle,
                StandardErrorHandle = log.SafeFileHandle,
            };

            // Under "dotnet lutra.dll" the program is the first argument.
            if (Path.GetFileNameWithoutExtension(Environment.ProcessPath) == "dotnet")
                start.ArgumentList.Add(Environment.GetCommandLineArgs()[0]);
            foreach (var argument in Arguments())
                start.ArgumentList.Add(argument);
            process = Process.Start(start) ?? throw new IOException("The node's process could not be started.");
            return true;
        }
    }

    /// <summary>Kills the process without any shutdown, as a power cut would. Returns false if it is not running.</summary>
    public bool Kill()
    {
        lock (gate)
        {
            if (process is not { HasExited: false })
                return false;
            process.Kill();
            process.WaitForExit();
            return true;
        }
    }

    /// <summary>Closes the process's standard input, which shuts it down, and waits. Returns false if it is not running.</summary>
    public async Task<bool> StopAsync(TimeSpan timeout)
    {
        Process? running;
        lock (gate)
            running = process;
        if (running is not { HasExited: false })
            return false;
        running.StandardInput.Close();
        await EndAsync(timeout);
        return true;
    }

    /// <summary>Waits for the process to end and kills it after the timeout.</summary>
    public async Task EndAsync(TimeSpan timeout)
    {
        Process? running;
        lock (gate)
            running = process;
        if (running is not { HasExited: false })
            return;
        try
        {
            using var limit = new CancellationTokenSource(timeout);
            await running.WaitForExitAsync(limit.Token);
        }
        catch (OperationCanceledException)
        {
            Kill();
        }
    }

    public void Dispose()
    {
        Kill();
        lock (gate)
        {
            // The status of a removed node may still be read.
            process?.Dispose();
            process = null;
        }
    }

    // Peers connect to the proxy's port, which forwards to the client port.
    private string[] Arguments() =>
    [
        "serve", $"--id={Number}", $"--addr={member.ClientAddress}", $"--peer-addr={member.PeerAddress}", $"--peer-listen={member.ClientAddress}", $"--dir={folder}",
        $"--peers={peers}", .. member.IsFounder ? Array.Empty<string>() : ["--join"], "--until-input-ends",
        .. allowedHosts.Length == 0 ? Array.Empty<string>() : [$"--allowed-hosts={string.Join(',', allowedHosts)}"],
    ];
}
