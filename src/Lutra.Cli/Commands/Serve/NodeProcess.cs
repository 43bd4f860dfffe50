using System.Runtime.InteropServices;
using Lutra.Cli.Memory;
using Lutra.Cli.Output;
using Lutra.Hosting;
using Lutra.Node;
using Lutra.Node.Api.Audit;
using Lutra.Node.Model;
using Lutra.Node.Model.Options;
using Lutra.Server.Logging;
using Lutra.Storage.Files;

namespace Lutra.Cli.Commands.Serve;

/// <summary>Runs a node until a signal, the end of its input, or a fatal error.</summary>
internal static class NodeProcess
{
    public static async Task<int> RunAsync(ServeOptions options, bool untilInputEnds, CancellationToken cancellationToken)
    {
        try
        {
            return (int)await ServeAsync(options, untilInputEnds, cancellationToken);
        }
        catch (DamagedFileException damage)
        {
            ErrorOutput.Write($"{damage.Message}. If this node has the only copy, 'lutra recover' salvages what is readable.");
            return (int)ExitCode.Error;
        }
        catch (Exception fault) when (fault is IOException or ArgumentException or FormatException or LutraException or UnauthorizedAccessException)
        {
            ErrorOutput.Write(fault.Message);
            return (int)(fault is ArgumentException or FormatException ? ExitCode.Usage : ExitCode.Error);
        }
    }

    private static async Task<ExitCode> ServeAsync(ServeOptions options, bool untilInputEnds, CancellationToken cancellationToken)
    {
        options.Tls.Generated?.Write(DateTimeOffset.UtcNow);
        var signalled = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var terminated = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, signal => Stop(signal, terminated));
        await using var registration = cancellationToken.Register(() => signalled.TrySetResult());

        if (untilInputEnds)
            _ = EndWithInputAsync(signalled);

        var interactive = !untilInputEnds && (options.Interactive is { } asked ? asked && ForegroundTerminal.CanRead : ForegroundTerminal.HasTerminal);

        // At the prompt Ctrl+C cancels a command and does not stop the node. A child process leaves Ctrl+C to its parent, which receives it
        // as well.
        var hasPrompt = interactive && ForegroundTerminal.HasTerminal;
        using var interrupt = hasPrompt ? null : PosixSignalRegistration.Create(PosixSignal.SIGINT, signal =>
        {
            signal.Cancel = true;
            if (!untilInputEnds)
                signalled.TrySetResult();
        });

        if (hasPrompt)
            GitIgnore.CreateDataFolder(options.Node.Directory, $"/{Path.GetFileName(NodePrompt.LogPath(options))}");

        // Disposed last, so that messages of the shutdown are still written.
        using var logging = options.Log.Open(options.Node.Mode, hasPrompt ? NodePrompt.LogPath(options) : null);
        var sink = logging.CreateLogger("Lutra.Node");
        var audit = logging.CreateLogger(AuditLog.Category);
        await using var host = new LutraHost(
            AccessLogOutput.Attach(options.Node), happened => (happened.IsAudit ? audit : sink).Write(happened));
        var node = host.Node;
        var log = new QueuedLogging(logging, node).CreateLogger("Lutra.Node");
        foreach (var note in options.Notes)
            log.Said(note);
        foreach (var warning in options.Warnings)
            log.Write(new NodeEvent(NodeEventLevel.Warning, warning));
        using var heap = HeapTrimmer.Start(
            node.Options.MemoryLimitBytes, () => node.Lifecycle.Running?.Activity ?? 0,
            release: () => node.Lifecycle.Running?.BlockCache?.FreeUnused());
        node.Clients.Allocating = () => heap.CheckIfDue(GC.GetTotalAllocatedBytes());
        using var ended = new CancellationTokenSource();

        // Also without systemd: once the node has caught up, it serves local reads without a majority.
        var ready = node.Lifecycle.Users.WaitUntilReadyAsync(ended.Token);
        var announcing = SystemdNotifier.RunAsync(
            ready, Environment.GetEnvironmentVariable(SystemdNotifier.SocketVariable), SystemdNotifier.Interval, log.Said, ended.Token);
        host.Started = () => log.Said(Banner(options, $"{host.Address}"));
        try
        {
            await host.StartAsync(options.Api with { Logging = logging }, cancellationToken);
        }
        catch (Exception fault) when (fault is not OperationCanceledException && !options.Log.IsPlainStandardError)
        {
            log.Write(new NodeEvent(NodeEventLevel.Error, fault.Message));
            throw;
        }

        if (options.AddressNote is { } chosen)
            log.Said(chosen);

        var prompt = interactive ? NodePrompt.Start(options, node, $"{host.Address}", signalled) : null;
        var cause = await Task.WhenAny(signalled.Task, terminated.Task, node.Stopped);
        if (cause == terminated.Task)
            cause = await Task.WhenAny(signalled.Task, host.WaitUntilMayStopAsync(ended.Token), node.Stopped);
        await ended.CancelAsync();
        await announcing;
        if (cause == node.Stopped)
        {
            // The node has logged the reason. If the log is a file, the terminal shows it as well.
            if (cause.Exception?.InnerException is { } reason && prompt is not null)
                ErrorOutput.Write(reason.Message);

            // etcd exits with 0 when it was removed, so that its service is not restarted.
            var isExpected = options.Node.Mode == NodeMode.Etcd && node.Lifecycle.Running is { WasRemoved: true };
            return cause.IsFaulted && !isExpected ? ExitCode.Error : ExitCode.Ok;
        }

        if (prompt is not null)
            Console.Out.WriteLine("Shutting down node...");
        log.Said("Stopping: transferring leadership and finishing requests.");
        await host.StopAsync();
        return prompt?.Code ?? ExitCode.Ok;
    }

    private static async Task EndWithInputAsync(TaskCompletionSource signalled)
    {
        await using var input = Console.OpenStandardInput();
        var ignored = new byte[256];
        while (await input.ReadAsync(ignored) > 0)
        {
        }

        signalled.TrySetResult();
    }

    private static void Stop(PosixSignalContext signal, TaskCompletionSource signalled)
    {
        signal.Cancel = true;
        signalled.TrySetResult();
    }

    private static string Banner(ServeOptions options, string address) =>
        $"Lutra {LutraVersion.Text}, node {options.Node.Label} of cluster {options.Node.ClusterName}: "
        + (options.Api.HasOnlySockets ? options.Api.Sockets[0]
            : new HttpUrl(HttpUrl.TryParse(options.Api.Address)?.IsTls ?? options.Tls.Server is not null, address))
        + (options.Node.PeerAddress is null ? ""
            : $", peers at {(options.Node.Urls is { } urls ? string.Join(", ", urls.PeerListeners) : options.Node.PeerAddress)}")
        + $", data in {Path.GetFullPath(Path.Combine(options.Node.Directory, options.Node.Label))}"
        + (options.Node.Peers.Count > 0 ? $", with {string.Join(", ", options.Node.Peers)}" : ", alone");
}
