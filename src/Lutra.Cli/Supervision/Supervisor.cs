using System.Runtime.InteropServices;
using Lutra.Cli.Output;

namespace Lutra.Cli.Supervision;

/// <summary>Runs a command, one job at a time, and passes on the signals of this process.</summary>
internal sealed class Supervisor : ISupervisor, IDisposable
{
    private const int PollMillis = 10;
    private const int RevokedGraceMillis = 1000;

    // A process that belongs to another user, or hangs in the kernel, outlives SIGKILL.
    private const int KillPatienceMillis = 5000;

    private readonly Executable command;
    private readonly Lock gate = new();
    private readonly CancellationTokenSource stopping = new();
    private readonly List<PosixSignalRegistration> handlers = [];
    private readonly Guard? guard;
    private IJob? running;
    private Func<Task>? beforeStop;
    private int stopSignal;
    private bool hasTakenInterrupt;

    public Supervisor(Executable command)
    {
        this.command = command;
        Handle(Signals.Hangup, PosixSignal.SIGHUP);
        Handle(Signals.Interrupt, PosixSignal.SIGINT);
        Handle(Signals.Quit, PosixSignal.SIGQUIT);
        Handle(Signals.Terminate, PosixSignal.SIGTERM);
        if (OperatingSystem.IsWindows())
            return;
        int[] ofTerminal = ControllingTerminal.Current is null ? [] : [Signals.Suspend, Signals.WindowChange];
        foreach (var signal in Signals.User.Concat(ofTerminal))
            Handle(signal, (PosixSignal)signal);
        UnixJob.PrepareProcess();
        guard = new Guard();
    }

    private enum EndCause
    {
        Exited,
        Stopping,
        Replaced,
        LockLost,
    }

    /// <summary>Cancelled by a signal that asks this process to end. No job starts afterwards.</summary>
    public CancellationToken Stopping => stopping.Token;

    /// <summary>The exit code for the signal that cancelled <see cref="Stopping"/>.</summary>
    public ExitCode StopCode => JobExit.KilledBy(stopSignal).Code;

    /// <summary>
    /// Runs a job and returns its exit code, or null if the options ended it. Its other processes are gone by then, unless the command
    /// exited of its own accord and the job is not graceful.
    /// </summary>
    /// <exception cref="OperationCanceledException">This process is stopping, and the job was not started.</exception>
    /// <exception cref="System.ComponentModel.Win32Exception">The job cannot be started.</exception>
    public async Task<ExitCode?> RunAsync(JobOptions options)
    {
        using var job = Start(options);
        try
        {
            options.Started?.Invoke(job);
            var cause = await WaitAsync(job, options, options.DrainTime is null ? CancellationToken.None : Stopping);
            if (cause is EndCause.Stopping or EndCause.Replaced && options.BeforeStop is { } prepare)
                await prepare();
            var exit = cause == EndCause.Exited ? await job.Exited : default;
            if (exit.Signal is Signals.Interrupt or Signals.Quit or Signals.Hangup)
                hasTakenInterrupt = Stop(exit.Signal) && exit.HadTerminal;
            if (options.DrainTime is { } time && cause != EndCause.LockLost)
                cause = await DrainAsync(job, options, time, cause);
            else if (cause != EndCause.Exited || exit.Signal != 0 || Stopping.IsCancellationRequested)
                await EndAsync(job, options);
            if (cause is EndCause.Replaced or EndCause.LockLost)
                return null;
            return (job.Exited.IsCompleted ? await job.Exited : JobExit.KilledBy(Signals.Kill)).Code;
        }
        catch
        {
            job.Kill();
            throw;
        }
        finally
        {
            lock (gate)
                running = null;
        }
    }

    /// <summary>
    /// Ends this process with SIGINT if that is what the code stands for. A shell abandons a script or a loop only if it received the
    /// signal too, and its child died of it. Call it last.
    /// </summary>
    public void RepeatInterrupt(ExitCode code)
    {
        if (OperatingSystem.IsWindows() || stopSignal != Signals.Interrupt || code != StopCode)
            return;
        Libc.SetHandler(Signals.Interrupt, Libc.DefaultHandler);
        _ = Libc.Kill(hasTakenInterrupt ? 0 : Environment.ProcessId, Signals.Interrupt);
    }

    public void Dispose()
    {
        guard?.Dispose();
        handlers.ForEach(handler => handler.Dispose());
        lock (gate)
        {
            // A handler may still be on its way.
            Stop(Signals.Terminate);
            stopping.Dispose();
        }
    }

    // A deadline that has passed stays final, because the guard may have acted on it.
    private static bool IsLockLost(JobOptions options, long deadline) =>
        options.Revoked.IsCancellationRequested || Environment.TickCount64 >= deadline;

    private static async Task<EndCause> WaitAsync(IJob job, JobOptions options, CancellationToken stopping)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(options.Replaced, options.Revoked, stopping);
        do
        {
            var deadline = options.Deadline();
            job.SetDeadline(deadline);
            var wait = deadline == JobOptions.Never
                ? Timeout.Infinite
                : Math.Clamp((deadline - Environment.TickCount64) / 8, PollMillis, int.MaxValue);
            Task waiting = job.Exited.WaitAsync(TimeSpan.FromMilliseconds(wait), ended.Token);
            await waiting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (IsLockLost(options, deadline))
                return EndCause.LockLost;
            if (ended.IsCancellationRequested)
                return stopping.IsCancellationRequested ? EndCause.Stopping : EndCause.Replaced;
        }
        while (!job.Exited.IsCompleted);
        return EndCause.Exited;
    }

    // Draining may take longer than a lock's time to live, so the guard's deadline keeps moving.
    private static async Task<EndCause> DrainAsync(IJob job, JobOptions options, TimeSpan time, EndCause cause)
    {
        var killAt = Environment.TickCount64 + (long)time.TotalMilliseconds;
        if (cause == EndCause.Replaced)
            job.TerminateCommand();
        while (!job.IsGone && Environment.TickCount64 < killAt)
        {
            if (job.Exited.IsCompleted)
                job.Terminate();
            var deadline = options.Deadline();
            job.SetDeadline(deadline);
            await Task.Delay(PollMillis, CancellationToken.None);
            if (IsLockLost(options, deadline))
            {
                await EndAsync(job, options);
                return EndCause.LockLost;
            }
        }

        if (!job.IsGone)
            ErrorOutput.Note($"The command's processes did not end within {time.TotalSeconds}s, and are killed.");
        await KillAsync(job);
        return cause;
    }

    private static async Task EndAsync(IJob job, JobOptions options)
    {
        var killAt = Math.Min(options.Deadline(), Environment.TickCount64) + options.GraceMillis;
        if (!job.IsGone)
            job.Terminate();
        while (!job.IsGone && Environment.TickCount64 < killAt)
        {
            if (options.Revoked.IsCancellationRequested)
                killAt = Math.Min(killAt, Environment.TickCount64 + RevokedGraceMillis);
            await Task.Delay(PollMillis);
        }

        await KillAsync(job);
    }

    private static async Task KillAsync(IJob job)
    {
        for (var waited = 0; !job.IsGone && waited < KillPatienceMillis; waited += PollMillis)
        {
            job.Kill();
            await Task.Delay(PollMillis);
        }

        if (!job.IsGone)
            ErrorOutput.Note("Some processes of the command could not be killed.");
    }

    private IJob Start(JobOptions options)
    {
        lock (gate)
        {
            Stopping.ThrowIfCancellationRequested();
            beforeStop = options.BeforeStop;
            return running = guard is null ? new WindowsJob(command, options) : new UnixJob(command, options, guard);
        }
    }

    private void Handle(int signal, PosixSignal name) => handlers.Add(PosixSignalRegistration.Create(name, context =>
    {
        context.Cancel = true;
        lock (gate)
        {
            // A running command decides what SIGHUP means.
            var stops = signal is Signals.Interrupt or Signals.Quit or Signals.Terminate || (signal == Signals.Hangup && running is null);
            var isFirstStop = stops && Stop(signal);
            if (isFirstStop && running is not null && beforeStop is not null)
                _ = ForwardAfterAsync(beforeStop(), running, signal);
            else if (running is not null)
                running.Forward(signal);
            else if (signal == Signals.Suspend)
                Signals.StopSelf(signal, withGroup: false);
        }
    }));

    private async Task ForwardAfterAsync(Task preparation, IJob job, int signal)
    {
        await preparation;
        lock (gate)
        {
            if (running == job)
                job.Forward(signal);
        }
    }

    // Returns false if an earlier signal has done it.
    private bool Stop(int signal)
    {
        lock (gate)
        {
            if (stopSignal != 0)
                return false;
            stopSignal = signal;
            _ = stopping.CancelAsync();
            return true;
        }
    }
}
