using System.Diagnostics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Lutra.Testing;

/// <summary>One run of Lutra or of another program, with its output. Disposing of it kills the process.</summary>
internal sealed partial class LutraProcess : IDisposable
{
    /// <summary>The command of the program: the build beside the tests, or the program that LUTRA_PROGRAM names.</summary>
    public static string[] Program { get; } = Environment.GetEnvironmentVariable("LUTRA_PROGRAM") is { Length: > 0 } program
        ? CommandOf(program)
        : ["dotnet", Path.Combine(AppContext.BaseDirectory, "lutra.dll")];

    private readonly Process process;
    private readonly ProcessOutput output;

    private LutraProcess(ProcessStartInfo start)
    {
        process = Process.Start(start) ?? throw new InvalidOperationException("No process was started.");
        output = new ProcessOutput(process);
    }

    /// <summary>Raised when a process is disposed of.</summary>
    public static event Action<LutraProcess>? Ended;

    /// <summary>Environment variables for every process.</summary>
    public static Dictionary<string, string> Variables { get; } = new() { ["LUTRA_ENDPOINTS"] = "" };

    /// <summary>The process, with current figures for its memory and CPU time.</summary>
    public Process Usage
    {
        get
        {
            process.Refresh();
            return process;
        }
    }

    public bool HasExited => process.HasExited;

    public int ExitCode => process.ExitCode;

    public int Id => process.Id;

    public string Command => string.Join(' ', [process.StartInfo.FileName, .. process.StartInfo.ArgumentList]);

    public string StandardOutput => output.StandardOutput;

    public string StandardError => output.StandardError;

    /// <summary>Standard output so far, followed by standard error.</summary>
    public string Output => output.Text();

    /// <inheritdoc cref="ProcessOutput.Arrived"/>
    public string[] ArrivedLines => output.Arrived;

    /// <summary>The command that runs an assembly or a native binary.</summary>
    public static string[] CommandOf(string program) => Path.GetExtension(program) == ".dll" ? ["dotnet", program] : [program];

    public static LutraProcess Start(params string[] arguments) => Under([], arguments);

    /// <summary>Runs the program with another one, such as strace.</summary>
    public static LutraProcess Under(string[] wrapper, params string[] arguments) => Run([.. wrapper, .. Program, .. arguments]);

    /// <summary>Runs a complete command, such as that of another release.</summary>
    public static LutraProcess Run(string[] line)
    {
        var start = new ProcessStartInfo(line[0]) { RedirectStandardOutput = true, RedirectStandardError = true, RedirectStandardInput = true };
        foreach (var word in line[1..])
            start.ArgumentList.Add(word);
        foreach (var (name, value) in Variables)
            start.Environment[name] = value;
        return new LutraProcess(start);
    }

    /// <summary>Runs a command to its end.</summary>
    public static async Task<(int ExitCode, string Output)> RunAsync(params string[] arguments)
    {
        using var run = Start(arguments);
        run.EndInput();
        await run.ExitedAsync(TimeSpan.FromSeconds(180));
        return (run.ExitCode, run.Output);
    }

    /// <summary>Runs a command to its end and returns its trimmed output.</summary>
    public static async Task<string> LineAsync(params string[] arguments) => (await RunAsync(arguments)).Output.Trim();

    /// <summary>Runs a complete command, which must succeed, and returns its trimmed output. It may be as slow as a build or a test suite.</summary>
    public static async Task<string> SucceedAsync(params string[] line)
    {
        using var run = Run(line);
        run.EndInput();
        await run.ExitedAsync(TimeSpan.FromMinutes(45));
        return run.ExitCode == 0
            ? run.Output.Trim()
            : throw new InvalidOperationException($"{string.Join(' ', line)} ended with {run.ExitCode}:\n{run.Output}");
    }

    /// <summary>Sends lines to <c>lutra shell</c> through a pipe and returns its output.</summary>
    public static async Task<string> ShellAsync(string servers, string lines)
    {
        // One pipe for both streams keeps replies and errors in order.
        using var shell = Under(["sh", "-c", "exec \"$@\" 2>&1", "sh"], "shell", servers);
        await shell.WriteAsync(lines + "\n");
        shell.EndInput();
        await shell.ExitedAsync(TimeSpan.FromSeconds(180));
        return shell.Output;
    }

    /// <summary>Waits until the condition holds. Fails if the process ends before that.</summary>
    public Task UntilAsync(Func<bool> holds, [CallerArgumentExpression(nameof(holds))] string condition = "") =>
        Poll.UntilAsync(async () => holds() || (HasExited && await HoldsAtEndAsync(holds, condition)), () => Output, condition);

    /// <summary>Waits for a text in its output. A line may arrive after the effect that it reports is visible.</summary>
    public Task UntilOutputAsync(string text) => UntilAsync(() => Output.Contains(text, StringComparison.Ordinal), $"it prints '{text}'");

    /// <summary>The last lines of each stream.</summary>
    public string Tail(int lines) => output.Text(lines);

    /// <summary>Writes to its standard input.</summary>
    public async Task WriteAsync(string text)
    {
        await process.StandardInput.WriteAsync(text);
        await process.StandardInput.FlushAsync();
    }

    public void EndInput() => process.StandardInput.Close();

    /// <summary>Sends SIGKILL.</summary>
    public void Kill()
    {
        if (!process.HasExited)
            process.Kill(entireProcessTree: true);
        process.WaitForExit();
    }

    /// <summary>Sends SIGTERM.</summary>
    public void Terminate() => Signal(PosixSignal.SIGTERM);

    /// <summary>Sends SIGSTOP and waits for its delivery. The process pauses until <see cref="Continue"/>.</summary>
    public void Pause()
    {
        Signal((PosixSignal)19); // SIGSTOP has no name in .NET.

        // The other threads keep serving requests until the one that receives the signal is scheduled.
        if (!SpinWait.SpinUntil(IsStopped, TimeSpan.FromMinutes(1)))
            throw new TimeoutException($"Still running after SIGSTOP:\n{Output}");

        bool IsStopped() => File.ReadAllText($"/proc/{Id}/status").Contains("State:\tT", StringComparison.OrdinalIgnoreCase);
    }

    /// <summary>Sends SIGCONT.</summary>
    public void Continue() => Signal((PosixSignal)18); // Its name is refused in code that may run on Windows.

    public async Task ExitedAsync(TimeSpan atMost)
    {
        using var limit = new CancellationTokenSource(atMost);
        try
        {
            // Also waits for the end of the output.
            await process.WaitForExitAsync(limit.Token);
        }
        catch (OperationCanceledException)
        {
            throw new TimeoutException($"Still running after {atMost}:\n{Output}");
        }
    }

    public void Dispose()
    {
        Kill();
        Ended?.Invoke(this);
        process.Dispose();
    }

    // The last lines of a process may be read after its exit.
    private async Task<bool> HoldsAtEndAsync(Func<bool> holds, string condition)
    {
        await ExitedAsync(TimeSpan.FromMinutes(1));
        return holds() ? true : throw new InvalidOperationException($"The process exited with {ExitCode} before {condition}\n{Output}");
    }

    private void Signal(PosixSignal signal)
    {
        if (!process.Signal(signal))
            throw new InvalidOperationException($"{signal} was not sent, because the process has ended.\n{Output}");
    }
}
