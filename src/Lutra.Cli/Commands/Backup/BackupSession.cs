using System.Diagnostics;
using System.Runtime.InteropServices;
using Lutra.Cli.Memory;
using Lutra.Cli.Options;
using Lutra.Cli.Output;
using Lutra.Node.Backup.Tools;
using Lutra.Node.Model.Options;

namespace Lutra.Cli.Commands.Backup;

/// <summary>A command's access to a backup, in bounded memory. A first signal lets the command delete its temporary files.</summary>
internal sealed class BackupSession : IDisposable
{
    private static readonly TimeSpan ProgressLineInterval = TimeSpan.FromSeconds(10);

    private readonly IBackupDestination destination;
    private readonly string? keyFile;
    private readonly CancellationTokenSource interrupted = new();
    private readonly PosixSignalRegistration[] signals;
    private readonly HeapTrimmer heap;

    /// <exception cref="ArgumentException">The text names no destination.</exception>
    public BackupSession(string destination, string? keyFile)
    {
        (this.destination, this.keyFile) = (Destinations.Parse(destination, isForReading: true), keyFile is "" ? null : keyFile);
        PosixSignal[] ending = [PosixSignal.SIGINT, PosixSignal.SIGTERM, PosixSignal.SIGHUP];
        signals = [.. ending.Select(signal => PosixSignalRegistration.Create(signal, Interrupt))];
        heap = HeapTrimmer.Start(MemoryBudget.LimitBytesMin);
    }

    public static string? KeyFileOfEnvironment =>
        Environment.GetEnvironmentVariable(OptionSource.EnvironmentName(OptionTable.BackupKeyFile.Key));

    public CancellationToken Interrupted => interrupted.Token;

    /// <summary>Runs a command that reads a backup, and reports an interruption or a backup that cannot be read.</summary>
    public static async Task<ExitCode> GuardAsync(Func<Task<ExitCode>> run)
    {
        try
        {
            return await run();
        }
        catch (OperationCanceledException)
        {
            ErrorOutput.Write("Interrupted.");
        }
        catch (StandardOutputException failure)
        {
            ErrorOutput.Report(failure);
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            ErrorOutput.Write(fault.Message);
        }

        return ExitCode.Error;
    }

    /// <summary>Runs the work and shows its progress under a name.</summary>
    public T Run<T>(string name, Func<BackupTools, T> work)
    {
        var loggedAt = Stopwatch.GetTimestamp();
        return TransferProgress.Show(name, moved => work(new BackupTools(destination, keyFile, Interrupted)
        {
            Progress = Console.IsErrorRedirected ? Log : moved,
            Warn = ErrorOutput.Note,
        }));

        void Log(double done)
        {
            if (Stopwatch.GetElapsedTime(loggedAt) < ProgressLineInterval)
                return;
            loggedAt = Stopwatch.GetTimestamp();
            ErrorOutput.Hint($"{name}: {(int)(done * 100)} %");
        }
    }

    public void Dispose()
    {
        heap.Dispose();
        foreach (var signal in signals)
            signal.Dispose();
        interrupted.Dispose();
    }

    private void Interrupt(PosixSignalContext signal)
    {
        signal.Cancel = !interrupted.IsCancellationRequested;
        interrupted.Cancel();
    }
}
