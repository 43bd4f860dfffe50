using System.Runtime.InteropServices;

namespace Lutra.Cli.Supervision;

/// <summary>A command and the processes that it has started. The id is also that of the command's process.</summary>
internal readonly record struct ProcessGroup(int Id)
{
    private const int NoSuchProcess = 3;

    public bool IsEmpty => Libc.Kill(-Id, 0) != 0 && Marshal.GetLastPInvokeError() == NoSuchProcess;

    public bool HasLeader => Libc.Kill(Id, 0) == 0;

    public void Send(int signal) => _ = Libc.Kill(-Id, signal);

    /// <summary>Also continues stopped processes, which could not handle the signal otherwise.</summary>
    public void AskToEnd(int signal)
    {
        Send(signal);
        Send(Signals.Continue);
    }

    /// <summary>Signals the command alone, and continues the processes that it may wait for.</summary>
    public void AskLeaderToEnd(int signal)
    {
        _ = Libc.Kill(Id, signal);
        Send(Signals.Continue);
    }
}
