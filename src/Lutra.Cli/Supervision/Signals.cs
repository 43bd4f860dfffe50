namespace Lutra.Cli.Supervision;

/// <summary>The numbers of signals, some of which differ between Linux and macOS.</summary>
internal static class Signals
{
    public const int Hangup = 1;
    public const int Interrupt = 2;
    public const int Quit = 3;
    public const int Kill = 9;
    public const int BrokenPipe = 13;
    public const int Terminate = 15;
    public const int TerminalInput = 21;
    public const int TerminalOutput = 22;
    public const int WindowChange = 28;

    public static int Child => OperatingSystem.IsLinux() ? 17 : 20;

    public static int Continue => OperatingSystem.IsLinux() ? 18 : 19;

    public static int Stop => OperatingSystem.IsLinux() ? 19 : 17;

    public static int Suspend => OperatingSystem.IsLinux() ? 20 : 18;

    /// <summary>SIGUSR1 and SIGUSR2. On macOS the runtime uses the first for itself.</summary>
    public static int[] User => OperatingSystem.IsLinux() ? [10, 12] : [31];

    /// <summary>Stops this process, as the signal would without a handler, and returns when it is continued.</summary>
    /// <param name="withGroup">Also stop the script or pipeline around it, as a terminal does.</param>
    public static unsafe void StopSelf(int signal, bool withGroup)
    {
        var action = stackalloc long[Libc.OpaqueWords];
        Libc.SwapAction(signal, null, action);

        // The group's signal may arrive on another thread while this one runs on, so this thread needs its own. That must be pending
        // before the shell sees the group stop, because SIGCONT cancels only a stop that was sent before it.
        Libc.SetHandler(signal, Libc.DefaultHandler);
        Libc.Block(signal);
        Libc.Raise(signal);
        if (withGroup)
            _ = Libc.Kill(0, signal);
        Libc.Unblock(signal);
        Libc.SwapAction(signal, action, null);
    }
}
