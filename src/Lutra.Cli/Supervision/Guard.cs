using System.IO.Pipes;
using System.Runtime.InteropServices;

namespace Lutra.Cli.Supervision;

/// <summary>All that the <see cref="GuardProcess"/> needs to end a job. The default means that none runs.</summary>
/// <param name="Job">A random number, which is also in the job's environment.</param>
/// <param name="TerminateAt">A <see cref="Environment.TickCount64"/>, which all processes of a machine share.</param>
/// <param name="Group">The default while the job is being started.</param>
/// <param name="IsGraceful">The command gets SIGTERM before the other processes.</param>
[StructLayout(LayoutKind.Sequential)]
internal readonly record struct GuardOrder(
    long Job, long TerminateAt, long GraceMillis, bool IsGraceful, ProcessGroup Group = default, bool WasTerminated = false);

/// <summary>Starts the <see cref="GuardProcess"/> and keeps it informed. The pipe holds the orders, so nobody waits for it.</summary>
internal sealed class Guard : IDisposable
{
    private readonly AnonymousPipeServerStream pipe = new(PipeDirection.Out);
    private readonly int process;

    public Guard()
    {
        var program = Environment.ProcessPath!;
        string[] words = Path.GetFileName(program) == "dotnet"
            ? [GuardProcess.Name, Environment.GetCommandLineArgs()[0], GuardProcess.Argument]
            : [GuardProcess.Name, GuardProcess.Argument];

        // The runtime would leave its diagnostic sockets behind when the guard is killed. The guard belongs to no outer job,
        // because it must outlive a supervisor that is killed as part of one.
        var variables = new Dictionary<string, string> { ["DOTNET_EnableDiagnostics"] = "0", [JobProcesses.Variable] = "" };
        process = PosixSpawn.Start(program, words, variables, pipe.ClientSafePipeHandle).Id;
        pipe.DisposeLocalCopyOfClientHandle();
    }

    public void Send(GuardOrder order)
    {
        try
        {
            pipe.Write(MemoryMarshal.AsBytes(new ReadOnlySpan<GuardOrder>(in order)));
        }
        catch (IOException)
        {
            // Somebody has killed the guard. This process still supervises the job.
        }
    }

    public void Dispose()
    {
        if (Libc.Wait(process, out _, Libc.NoHang) == 0 && Libc.Kill(process, Signals.Kill) == 0)
            _ = Libc.Wait(process, out _, 0);
        pipe.Dispose();
    }
}
