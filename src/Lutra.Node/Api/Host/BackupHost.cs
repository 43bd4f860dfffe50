using System.Diagnostics;
using Lutra.Node.Backup;
using Lutra.Node.Backup.Format;
using Lutra.Node.Backup.Reading;
using Lutra.Node.Backup.Tools;
using Lutra.Node.Backup.Writing;
using Lutra.Node.Formation;
using Lutra.Node.Model;
using Lutra.Node.Model.Reports;
using Lutra.Node.Platform;
using Lutra.Node.Replica.Loop;

namespace Lutra.Node.Api.Host;

/// <summary>
/// Runs a node's <see cref="ContinuousBackup"/> on two threads of its own. They may hang in a dead network file system, so the node never
/// waits for them for long. What they throw after it has closed its files no longer concerns it.
/// </summary>
internal sealed class BackupHost : IDisposable
{
    private const int PollsPerCheck = 40;

    private static readonly TimeSpan StopTimeout = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan ReplicaPollInterval = TimeSpan.FromMilliseconds(50);

    // Left to the finalizer, because a thread may outlive this object.
    private readonly CancellationTokenSource finishing = new();
    private readonly CancellationTokenSource stopping = new();
    private readonly TaskCompletionSource finished = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly NodeHost host;
    private readonly NodeLoop loop;
    private readonly NodeClock clock;
    private readonly BackupKey? key;
    private readonly EmptyStartGuard emptyStart;
    private readonly Action<NodeEvent> log;
    private readonly Thread logThread;
    private volatile Thread? baseThread;
    private volatile ContinuousBackup? backup;

    public BackupHost(NodeHost host, NodeLoop loop, NodeClock clock, BackupKey? key, EmptyStartGuard emptyStart, Action<NodeEvent> log)
    {
        (this.host, this.loop, this.clock, this.key, this.emptyStart, this.log) = (host, loop, clock, key, emptyStart, log);
        logThread = loop.Boundary.StartThread("lutra backup log", ShipLog);
    }

    public BackupStatus Status => backup?.Status ?? new BackupStatus(Destination.Location, TimeSpan.FromMilliseconds(clock.NowMillis), IsRestorable: false) { KeyId = key?.Id };

    private IBackupDestination Destination => host.Options.Backup!.Destination;

    private string VerifyDirectory => Path.Combine(host.Options.Directory, host.Options.Label, "verify");

    /// <summary>Uploads the last writes, if that takes little time.</summary>
    public async Task FinishAsync()
    {
        await finishing.CancelAsync().ConfigureAwait(false);
        await finished.Task.WaitAsync(host.Options.Tuning.BackupFinishTimeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (backup is { IsBehind: true } behind)
        {
            log(new NodeEvent(
                NodeEventLevel.Warning,
                $"The backup lacks the writes of the last {behind.Status.Age.TotalSeconds:0} s. "
                + "The next writer uploads them when the destination responds."));
        }
    }

    public void Dispose()
    {
        // The destination may be the application's, and its callbacks may block or throw.
        _ = stopping.CancelAsync();
        finishing.Cancel();
        logThread.Join(StopTimeout);
        baseThread?.Join(StopTimeout);
    }

    private void ShipLog()
    {
        try
        {
            for (var polls = 0L; loop.Replica is null; polls++)
            {
                if (polls % PollsPerCheck == 0 && host.Identity is { Formation: not Begun } identity && identity.BaseState == 0)
                    emptyStart.Check(OpenArchive());
                if (finishing.Token.WaitHandle.WaitOne(ReplicaPollInterval))
                    return;
            }

            var context = new BackupContext(loop.Replica, host.Options, clock, CatchUp, log, stopping.Token);
            var running = backup = new ContinuousBackup(context, OpenArchive, Verify);
            baseThread = loop.Boundary.StartThread("lutra backup base", () => Maintain(running));
            Repeat(running.ShipLog);
            stopping.Token.ThrowIfCancellationRequested();
            running.FinishLog();
        }
        finally
        {
            finished.SetResult();
        }
    }

    private void Maintain(ContinuousBackup running)
    {
        DeleteInterruptedVerification();
        using (running)
            Repeat(running.Maintain);
    }

    private void DeleteInterruptedVerification()
    {
        try
        {
            if (!host.Options.InMemory && Directory.Exists(VerifyDirectory))
                new ScratchDirectory(VerifyDirectory).Dispose();
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            log(new NodeEvent(NodeEventLevel.Warning, $"The temporary files in {VerifyDirectory} cannot be deleted: {fault.Message}"));
        }
    }

    private void Repeat(Action round)
    {
        for (var pause = TimeSpan.Zero; !finishing.Token.WaitHandle.WaitOne(pause);)
        {
            var began = Stopwatch.GetTimestamp();
            round();
            pause = TimeSpan.FromTicks(Math.Max(0, (ContinuousBackup.RoundInterval - Stopwatch.GetElapsedTime(began)).Ticks));
        }
    }

    private Archive OpenArchive() => new(Destination, key, new SystemRandom(), stopping.Token);

    private void CatchUp() => host.UpToDateAsync(stopping.Token).AsTask().GetAwaiter().GetResult();

    private VerificationResult Verify(Timeline timeline)
    {
        using var scratch = new ScratchDirectory(VerifyDirectory);
        return Verification.Run(new Survey(timeline), scratch.ContextOf(_ => { }, _ => { }, stopping.Token), new SystemRandom());
    }
}
