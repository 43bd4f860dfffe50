namespace Lutra.Cli.Supervision;

/// <summary>Lends this process's terminal to a job, as a shell does. Only the group in the foreground may read it.</summary>
internal sealed class ControllingTerminal(int descriptor)
{
    private readonly long[] modes = new long[Libc.OpaqueWords];
    private bool hasModes;

    /// <summary>Null under cron, a service manager and Windows.</summary>
    public static ControllingTerminal? Current { get; } =
        !OperatingSystem.IsWindows() && Libc.Open("/dev/tty", CloseOnExec) is >= 0 and var opened ? new(opened) : null;

    /// <summary>Whether standard output is a terminal that leaves line ends unchanged, as after <c>stty raw</c>.</summary>
    public static bool IsOutputRaw
    {
        get
        {
            var current = new long[Libc.OpaqueWords];
            if (OperatingSystem.IsWindows() || Libc.GetModes(terminal: 1, current) != 0)
                return false;

            // c_oflag, the second field of termios, and OPOST | ONLCR.
            var (flags, translating) = OperatingSystem.IsLinux() ? (current[0] >> 32, 0b101) : (current[1], 0b11);
            return (flags & translating) != translating;
        }
    }

    private static int CloseOnExec => OperatingSystem.IsLinux() ? 0x80000 : 0x1000000;

    private bool IsOurs => Libc.ForegroundGroup(descriptor) == Libc.GroupOf(0);

    /// <summary>Returns false if this process is in the background.</summary>
    public bool GiveTo(ProcessGroup job)
    {
        if (IsOurs)
        {
            SaveModes();
            Libc.SetForegroundGroup(descriptor, job.Id);
        }

        return Libc.ForegroundGroup(descriptor) == job.Id;
    }

    /// <summary>Returns false if the job did not have it.</summary>
    public bool TakeFrom(ProcessGroup job)
    {
        if (Libc.ForegroundGroup(descriptor) != job.Id)
            return false;
        Libc.SetForegroundGroup(descriptor, Libc.GroupOf(0));
        return true;
    }

    public void SaveModes() => hasModes = hasModes || (IsOurs && Libc.GetModes(descriptor, modes) == 0);

    /// <summary>Returns to the modes that were saved first, such as the echo.</summary>
    public void RestoreModes()
    {
        if (hasModes && IsOurs)
            Libc.SetModes(descriptor, when: 0, modes);
    }
}
