using System.Diagnostics;
using System.Globalization;
using System.IO.Pipes;
using System.Runtime.InteropServices;
using Lutra.Cli.Supervision;
using Lutra.Client.Tokens;

namespace Lutra.Cli.Client;

/// <summary>Runs the shell command of <c>--token-command</c>. It shares standard error, but standard input is left to the job.</summary>
internal sealed class TokenProcess(string command)
{
    /// <summary>Cleared for the command, which would start itself without end if it used <c>lutra</c>.</summary>
    public const string Variable = "LUTRA_TOKEN_COMMAND";

    // A job's supervisor reaps every child of this process, so neither Process nor waitpid is sure to get the exit code. The shell
    // appends it to the output instead. The pipe arrives as descriptor 0, the one that PosixSpawn can replace.
    private const string Script = """exec >&0 </dev/null; /bin/sh -c "$1"; printf ' exit=%d' $?""";

    public TokenSource AsSource() =>
        new TokenCallback("token command", OperatingSystem.IsWindows() ? RunOnWindowsAsync : RunOnUnixAsync, TimeProvider.System);

    private async Task<string> RunOnUnixAsync(CancellationToken cancellationToken)
    {
        using var pipe = new AnonymousPipeServerStream(PipeDirection.In);
        using var writeEnd = pipe.ClientSafePipeHandle;
        using var reader = new StreamReader(pipe);
        var variables = new Dictionary<string, string> { [Variable] = "" };
        var group = PosixSpawn.Start(PosixSpawn.Shell, ["sh", "-c", Script, "sh", command], variables, writeEnd);
        pipe.DisposeLocalCopyOfClientHandle();
        try
        {
            var output = await ReadAsync(reader, () => group.Send(Signals.Kill), cancellationToken);
            return output.Split(" exit=") switch
            {
                [var token, "0"] => token,
                [_, var code] when int.TryParse(code, CultureInfo.InvariantCulture, out var number) => throw Exited(number),
                _ => throw new IOException("It was killed, or printed more than a token."),
            };
        }
        finally
        {
            _ = Libc.Wait(group.Id, out _, 0);
        }
    }

    private async Task<string> RunOnWindowsAsync(CancellationToken cancellationToken)
    {
        using var process = Process.Start(new ProcessStartInfo("cmd.exe", $"/d /s /c \"{command}\"")
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            Environment = { [Variable] = "" },
        })!;
        process.StandardInput.Close();
        var output = await ReadAsync(process.StandardOutput, () => process.Kill(entireProcessTree: true), cancellationToken);
        await process.WaitForExitAsync(cancellationToken);
        return process.ExitCode == 0 ? output : throw Exited(process.ExitCode);
    }

    // Kills the command unless its output ends. Left behind, it would keep standard error open, and a CI step would wait for that.
    private static async Task<string> ReadAsync(StreamReader output, Action kill, CancellationToken cancellationToken)
    {
        using var onInterrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, _ => kill());
        using var onTerminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, _ => kill());
        EventHandler onExit = (_, _) => kill();
        AppDomain.CurrentDomain.ProcessExit += onExit;
        try
        {
            var buffer = new char[2 * TokenSource.LengthMax];
            var length = await output.ReadBlockAsync(buffer, cancellationToken).AsTask().WaitAsync(cancellationToken);
            return length < buffer.Length ? new string(buffer, 0, length) : throw new IOException("It printed more than a token.");
        }
        catch
        {
            kill();
            throw;
        }
        finally
        {
            AppDomain.CurrentDomain.ProcessExit -= onExit;
        }
    }

    private static IOException Exited(int code) => new($"It exited with code {code}.");
}
