using System.IO.Pipes;
using System.Runtime.InteropServices;
using Lutra.Cli.Output;

namespace Lutra.Cli.Supervision;

/// <summary>A job in its own process group. Only one may exist at a time, because it reaps all children of this process.</summary>
internal sealed class UnixJob : IJob
{
    private const int SetChildSubreaper = 36;
    private const int SignalBits = 0x7f;
    private const int ResumeDelayMillis = 50;

    private readonly ControllingTerminal? terminal = ControllingTerminal.Current;
    private readonly Lock gate = new();
    private readonly Guard guard;
    private readonly ProcessGroup group;
    private readonly AnonymousPipeServerStream? input;
    private readonly JobProcesses processes;
    private readonly Dictionary<string, string> variables;

    // The checks that are running, by process id. Guarded by the gate.
    private readonly Dictionary<int, TaskCompletionSource<bool>> checks = [];
    private readonly bool isGraceful;
    private GuardOrder order;
    private bool areAllTerminated;

    public UnixJob(Executable command, JobOptions options, Guard guard)
    {
        this.guard = guard;
        isGraceful = options.DrainTime is not null;

        // A job whose supervisor dies loses its lock, so the guard stops it gracefully only if it has none.
        var id = Random.Shared.NextInt64(1, long.MaxValue);
        order = new GuardOrder(id, options.Deadline(), options.GraceMillis, isGraceful && options.TimeLeft is null);
        input = options.Input is null ? null : new AnonymousPipeServerStream(PipeDirection.Out);
        variables = new Dictionary<string, string>(options.Variables) { [JobProcesses.Variable] = JobProcesses.VariableOf(id) };

        // In a pipeline, the terminal stays with the other programs until the command tries to use it.
        var isInteractive = input is null && !Console.IsInputRedirected && !Console.IsOutputRedirected;
        guard.Send(order);
        group = PosixSpawn.Start(command.File, command.Words, variables, input?.ClientSafePipeHandle);
        guard.Send(order = order with { Group = group });
        processes = new JobProcesses(id, group);
        if (isInteractive && terminal?.GiveTo(group) == true)
            group.Send(Signals.Continue);
        if (input is not null)
        {
            input.DisposeLocalCopyOfClientHandle();
            _ = options.WriteInputAsync(input);
        }

        Exited = Task.Factory.StartNew(WaitForExit, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
    }

    public Task<JobExit> Exited { get; }

    public bool IsGone
    {
        get
        {
            if (!Exited.IsCompleted)
                return false;
            while (Libc.Wait(-1, out _, Libc.NoHang) > 0)
            {
                // A zombie still counts as a member of its group.
            }

            return processes.IsEmpty;
        }
    }

    /// <summary>Takes children and the terminal away from .NET. Call it after .NET has installed its signal handlers.</summary>
    public static void PrepareProcess()
    {
        // As process 1 of a container .NET would reap the command, and after a stop it would reset the terminal's modes.
        Libc.SetHandler(Signals.Child, Libc.DefaultHandler);
        Libc.SetHandler(Signals.Continue, Libc.DefaultHandler);
        Libc.SetHandler(Signals.TerminalOutput, Libc.IgnoringHandler);

        // The job's orphans become children of this process, because a container may have no init that reaps them.
        if (OperatingSystem.IsLinux())
            Libc.Control(SetChildSubreaper, 1);
    }

    public void Forward(int signal)
    {
        // The remaining signals ask a server to reload, and would kill its workers.
        if (signal is Signals.Terminate or Signals.Interrupt or Signals.Quit)
            AskToEnd(signal, commandOnly: isGraceful);
        else if (signal == Signals.WindowChange || signal == Signals.Suspend)
            group.Send(signal);
        else if (!Exited.IsCompleted)
            _ = Libc.Kill(group.Id, signal);
    }

    public void SetDeadline(long terminateAt) => Update(current => current with { TerminateAt = terminateAt });

    public async Task<bool> CheckAsync(string line, TimeSpan timeout)
    {
        var succeeded = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        ProcessGroup check;
        lock (gate)
        {
            check = PosixSpawn.Start(PosixSpawn.Shell, ["sh", "-c", $"exec </dev/null >/dev/null; {line}"], variables, null);
            checks[check.Id] = succeeded;
        }

        await ((Task)Task.WhenAny(succeeded.Task, Exited)).WaitAsync(timeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        check.Send(Signals.Kill);
        return succeeded.Task.IsCompleted && await succeeded.Task;
    }

    public void TerminateCommand() => AskToEnd(Signals.Terminate, commandOnly: true);

    public void Terminate()
    {
        if (!areAllTerminated)
            AskToEnd(Signals.Terminate, commandOnly: false);
    }

    public void Kill() => processes.Kill();

    public void Dispose()
    {
        Update(_ => default);
        input?.Dispose();
    }

    private void AskToEnd(int signal, bool commandOnly)
    {
        if (signal == Signals.Terminate)
        {
            areAllTerminated |= !commandOnly;
            Update(current => current with { WasTerminated = true });
        }

        if (!commandOnly)
            processes.AskToEnd(signal);
        else if (!Exited.IsCompleted)
            group.AskLeaderToEnd(signal);
    }

    private void Update(Func<GuardOrder, GuardOrder> change)
    {
        lock (gate)
            guard.Send(order = change(order));
    }

    private JobExit WaitForExit()
    {
        while (true)
        {
            var child = Libc.Wait(-1, out var status, Libc.ReportStops);
            if (child < 0 && Marshal.GetLastPInvokeError() != Libc.Interrupted)
                throw new InvalidOperationException($"The command's exit code is lost: {Marshal.GetLastPInvokeErrorMessage()}");
            lock (gate)
            {
                if (checks.Remove(child, out var succeeded))
                    succeeded.SetResult(status == 0);
            }

            if (child != group.Id)
                continue;
            var (signal, code) = (status & SignalBits, (status >> 8) & 0xff);
            if (signal == SignalBits)
            {
                FollowStop(code);
                continue;
            }

            var hadTerminal = terminal?.TakeFrom(group) == true;
            if (hadTerminal && signal != 0)
                terminal!.RestoreModes();
            return signal == 0 ? new JobExit((ExitCode)code) : JobExit.KilledBy(signal) with { HadTerminal = hadTerminal };
        }
    }

    // The shell sees only this process, so it stops with the job, and continues the job when it is continued.
    private void FollowStop(int signal)
    {
        if (terminal is null)
            return;
        var needsTerminal = signal is Signals.TerminalInput or Signals.TerminalOutput;
        if (!needsTerminal || !terminal.GiveTo(group))
        {
            var hadTerminal = terminal.TakeFrom(group);
            if (signal == Signals.Stop && !hadTerminal)
                return;
            Signals.StopSelf(needsTerminal ? signal : Signals.Suspend, withGroup: hadTerminal || needsTerminal);

            // Without a shell the stop is discarded, and a job that reads from the background would make this loop spin.
            if ((hadTerminal || needsTerminal) && !terminal.GiveTo(group))
                Task.Delay(ResumeDelayMillis).Wait();
        }

        group.Send(Signals.Continue);
    }
}
