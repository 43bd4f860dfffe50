using System.Runtime.InteropServices;

namespace Lutra.Cli.Supervision;

/// <summary>A command and the processes that it has started. The id is also that of the command's process.</summary>
internal readonly record struct ProcessGroup(int Id)
{
    private const int NoSuchProcess = 3;

    public bool IsEmpty => Libc.Kill(-Id, 0) != 0 && Marshal.GetLastPInvokeError() == NoSuchProcess;

    public void Send(int signal) => _ = Libc.Kill(-Id, signal);

    /// <summary>Also continues stopped processes, which could not handle the signal otherwise.</summary>
    public void AskToEnd(int signal)
    {
        Send(signal);
        Send(Signals.Continue);
    }
}
