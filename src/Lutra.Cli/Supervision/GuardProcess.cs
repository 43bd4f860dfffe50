using System.Runtime.InteropServices;

namespace Lutra.Cli.Supervision;

/// <summary>
/// A second process, in a group of its own, that ends the job when the supervisor cannot: when it was killed, which closes this
/// process's standard input, or is stopped at the job's deadline. Linux's parent-death signal would reach only the command itself.
/// </summary>
internal static partial class GuardProcess
{
    public const string Argument = "[guard]";

    /// <summary>Not "lutra", so that it survives <c>killall -9 lutra</c>.</summary>
    public const string Name = "job-guard";

    private const int SetName = 15;
    private const int PollMillis = 20;
    private const short Readable = 1;

    public static int Run()
    {
        foreach (var signal in (int[])[Signals.Hangup, Signals.Interrupt, Signals.Quit, Signals.Terminate])
            Libc.SetHandler(signal, Libc.IgnoringHandler);
        if (OperatingSystem.IsLinux())
            Libc.Control(SetName, Marshal.StringToCoTaskMemUTF8(Name));

        GuardOrder order = default;
        while (true)
        {
            // A supervisor that is running acts first, so that the job gets only one SIGTERM.
            var left = order.Job == 0 ? int.MaxValue : order.TerminateAt - Environment.TickCount64 + (order.GraceMillis / 4);
            var input = new PollDescriptor(0, Readable, 0);
            var ready = Poll(ref input, 1, (int)Math.Clamp(left, 0, int.MaxValue));
            if (ready > 0 && !TryRead(ref order))
                break;
            if (ready == 0 && left <= 0)
            {
                End(order);
                order = default;
            }
        }

        // Whoever sent the supervisor SIGTERM and then SIGKILL, such as a lutra lock around it, has no more time to give.
        if (order.Job != 0)
            End(order.WasTerminated ? order with { GraceMillis = 0 } : order);
        return 0;
    }

    // An order is smaller than PIPE_BUF, so it arrives whole.
    private static bool TryRead(ref GuardOrder order)
    {
        var bytes = MemoryMarshal.AsBytes(new Span<GuardOrder>(ref order));
        return Read(0, bytes, bytes.Length) == bytes.Length;
    }

    private static void End(GuardOrder order)
    {
        var killAt = Math.Min(order.TerminateAt, Environment.TickCount64) + order.GraceMillis;
        var processes = new JobProcesses(order.Job, order.Group);
        if (order.Group == default)
        {
            // The supervisor died while it started the job. The pipe closes a moment before an exec shows the new environment.
            Pause(5 * PollMillis);
        }
        else if (order.IsGraceful && !order.WasTerminated)
        {
            order.Group.AskLeaderToEnd(Signals.Terminate);
            WaitUntil(() => !order.Group.HasLeader, killAt);
        }

        if (!order.WasTerminated)
            processes.AskToEnd(Signals.Terminate);
        WaitUntil(() => processes.IsEmpty, killAt);
        processes.Kill();
    }

    // No event reports that a process group has become empty.
    private static void WaitUntil(Func<bool> condition, long deadline)
    {
        while (!condition() && Environment.TickCount64 + PollMillis < deadline)
            Pause(PollMillis);
    }

    private static void Pause(int millis) => Task.Delay(millis).Wait();

    [StructLayout(LayoutKind.Sequential)]
    private readonly record struct PollDescriptor(int Descriptor, short Events, short Result);

    [LibraryImport("libc", EntryPoint = "poll")]
    private static partial int Poll(ref PollDescriptor descriptors, nuint count, int timeoutMillis);

    [LibraryImport("libc", EntryPoint = "read")]
    private static partial nint Read(int descriptor, Span<byte> buffer, nint count);
}
