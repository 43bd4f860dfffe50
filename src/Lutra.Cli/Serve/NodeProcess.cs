using System.Runtime.InteropServices;
using Lutra.Cli.Memory;
using Lutra.Cli.Output;
using Lutra.Hosting.Following;
using Lutra.Node;
using Lutra.Server;
using Lutra.Server.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Console;

namespace Lutra.Cli.Serve;

/// <summary>Runs a node until a signal, the end of its input, or a fatal error.</summary>
internal static class NodeProcess
{
    /// <param name="whileRunning">Runs once the node has started, until it stops.</param>
    public static async Task<int> RunAsync(
        ServeOptions options, bool untilInputEnds, Func<LutraNode, ILogger, CancellationToken, Task>? whileRunning,
        CancellationToken cancellationToken)
    {
        try
        {
            return (int)await ServeAsync(options, untilInputEnds, whileRunning, cancellationToken);
        }
        catch (Exception fault) when (fault is IOException or ArgumentException or FormatException or LutraException or UnauthorizedAccessException)
        {
            ErrorOutput.Write(fault.Message);
            return (int)(fault is ArgumentException or FormatException ? ExitCode.Usage : ExitCode.Error);
        }
    }

    private static async Task<ExitCode> ServeAsync(
        ServeOptions options, bool untilInputEnds, Func<LutraNode, ILogger, CancellationToken, Task>? whileRunning,
        CancellationToken cancellationToken)
    {
        options.Tls.Generated?.Write(DateTimeOffset.UtcNow);
        if (options.LogFolder is { } logFolder)
            LogFolder.Link(options.Node, logFolder);
        var signalled = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var terminated = options.KeepsMajority ? new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously) : signalled;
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

        // Disposed last, so that messages of the shutdown are still written.
        using var logging = Logging(options, hasPrompt);
        var log = logging.CreateLogger("Lutra.Node");
        foreach (var note in options.Notes)
            log.Said(note);
        using var follower = options.Follow is { } source ? new Follower(source) : null;
        await using var node = LutraNode.Create(options.Node with { Follower = follower }, happened => log.Write(happened));
        using var heap = HeapTrimmer.Start(node.Options.MemoryLimitBytes);
        node.Clients.Allocating = () => heap.CheckIfDue(GC.GetTotalAllocatedBytes());
        var started = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var bootstrap = options.InitialRootPassword is { } password ? new AuthBootstrap(node, password, log.Said) : null;

        // The server starts first, because a refused start must not leave a new cluster in the folder.
        await using var server = await LutraServer.StartAsync(
            node,
            new LutraServerOptions
            {
                Address = options.ListenAddress,
                InsecureListen = options.InsecureListen,
                AllowedHosts = options.Api.AllowedHosts,
                Tls = options.Tls.Server,
                MoreAddresses = options.Api.MoreAddresses,
                TakeoverAddresses = options.Api.TakeoverAddresses,
                Sockets = options.Sockets,
                HasOnlySockets = options.HasOnlySockets,
                MetricsAddresses = options.Api.MetricsAddresses,
                Etcd = options.Api.Etcd,
                Auth = options.Auth with { Bootstrap = bootstrap?.Enabled },
                Console = options.Api.Console,
                LabDirectory = options.Api.LabDirectory,
                Logging = logging,
                DetachesPeers = true,
                ProcessBytesMax = node.Options.MemoryLimitBytes,
                NodeStarted = started.Task,
                Rest = new()
                {
                    PeerDoor = options.Node.ListenForPeers ? null : node.AcceptPeerAsync,
                    ReadinessChecks = bootstrap is null ? [] : [bootstrap.Readiness],
                    RequestSizeOption = options.Node.Names[OptionTable.MaxRequestBytes],
                },
            },
            cancellationToken);
        using var ended = new CancellationTokenSource();
        var announcing = SystemdNotifier.RunAsync(
            node, Environment.GetEnvironmentVariable(SystemdNotifier.SocketVariable), SystemdNotifier.Interval, log.Said, ended.Token);
        try
        {
            await node.StartAsync(cancellationToken);
            await node.Lifecycle.WaitForCreationAsync(CancellationToken.None);
        }
        finally
        {
            started.SetResult();
        }

        log.Said(Banner(options, server));
        if (options.AddressNote is { } chosen)
            log.Said(chosen);

        var prompt = interactive ? NodePrompt.Start(options, node, server.Address.ToString(), signalled) : null;
        var bootstrapping = bootstrap?.RunAsync(ended.Token) ?? Task.CompletedTask;
        var running = whileRunning?.Invoke(node, log, ended.Token) ?? Task.CompletedTask;
        var following = follower?.RunAsync(node, happened => log.Write(happened), ended.Token) ?? Task.CompletedTask;
        var guarding = options.KeepsMajority ? MajorityGuard.RunAsync(node, terminated.Task, signalled, log, ended.Token) : null;
        await Task.WhenAny(signalled.Task, node.Stopped);
        await ended.CancelAsync();
        await Task.WhenAll(announcing, bootstrapping, running, following, guarding ?? Task.CompletedTask);
        if (node.Stopped is { IsCompleted: true } over && !signalled.Task.IsCompleted)
        {
            // The node has logged the reason. If the log is a file, the terminal shows it as well.
            if (over.Exception?.InnerException is { } reason && prompt is not null)
                ErrorOutput.Write(reason.Message);

            // etcd exits with 0 when it was removed, so that its service is not restarted.
            var isExpected = options.Node.Urls is not null && node.Lifecycle.Running is { WasRemoved: true };
            return over.IsFaulted && !isExpected ? ExitCode.Error : ExitCode.Ok;
        }

        if (prompt is not null)
            Console.Out.WriteLine("Shutting down node...");
        log.Said("Stopping: transferring leadership and finishing requests.");
        await server.StopWithAsync(node);
        return prompt?.Code ?? ExitCode.Ok;
    }

    private static ILoggerFactory Logging(ServeOptions options, bool hasPrompt) => LoggerFactory.Create(builder =>
    {
        builder.SetLevels(options.Api.LogLevel);
        var isEtcd = options.Node.Urls is not null;
        var json = options.LogJson ? new JsonLog(hasEtcdFields: isEtcd) : null;

        // On a terminal the log would mix with the shell, so it goes to a file.
        var outputs = hasPrompt && options.Api.LogOutputs is [ServeApi.StandardError or ServeApi.StandardOutput] ? [NodePrompt.LogPath(options)] : options.Api.LogOutputs;
        foreach (var output in outputs)
        {
            if (output is not (ServeApi.StandardError or ServeApi.StandardOutput))
                builder.AddProvider(new FileLog(output, json));
        }

        var (toError, toOutput) = (outputs.Contains(ServeApi.StandardError), outputs.Contains(ServeApi.StandardOutput));
        if (hasPrompt || !(toError || toOutput))
            return;
        builder.AddLutraConsole(options.LogJson ? LogFormat.Json : LogFormat.Plain, options.Api.LogLevel);
        if (isEtcd && json is not null)
            builder.AddConsole(console => console.FormatterName = json.Name).Services.AddSingleton<ConsoleFormatter>(json);

        // The console's logger writes to only one of the two streams.
        if (toError && toOutput)
            builder.AddProvider(new FileLog(Console.OpenStandardOutput(), json));
        else if (toOutput)
            builder.AddConsole(static console => console.LogToStandardErrorThreshold = LogLevel.None);
    });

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

    private static string Banner(ServeOptions options, LutraServer server) =>
        $"Lutra {LutraVersion.Text}, node {options.Node.Label} of cluster {options.Node.ClusterName}: "
        + (options.HasOnlySockets ? options.Sockets[0]
            : new HttpUrl(HttpUrl.TryParse(options.ListenAddress)?.IsTls ?? options.Tls.Server is not null, server.Address.ToString()))
        + (options.Node.PeerAddress is null ? ""
            : $", peers at {(options.Node.Urls is { } urls ? string.Join(", ", urls.PeerListeners) : options.Node.PeerAddress)}")
        + $", data in {Path.GetFullPath(Path.Combine(options.Node.Directory, options.Node.Label))}"
        + (options.Node.Peers.Count > 0 ? $", with {string.Join(", ", options.Node.Peers)}" : ", alone");
}
