using System.Collections.Immutable;
using Lutra.Abstractions.Text;
using Lutra.Keyspace.Auth;
using Lutra.Node.Api.Audit;
using Lutra.Node.Model.Reports;
using Lutra.Node.Platform;
using Lutra.Node.Replica.Context;
using Lutra.Node.Replica.Loop;
using Lutra.Tls;

namespace Lutra.Node.Api.Host;

/// <summary>Starts and stops the <see cref="NodeHost"/> of a node, and replaces it when the node must reopen its directory.</summary>
internal sealed class NodeLifecycle
{
    private readonly Lock gate = new();
    private readonly MemberReporter reporter;
    private readonly Action<NodeEvent>? sink;
    private readonly TaskCompletionSource startedOrStopped = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile NodeHost? running;
    private volatile bool stopping;

    public NodeLifecycle(LutraNodeOptions options, MemberReporter reporter, Action<NodeEvent>? sink)
    {
        Options = options;
        this.reporter = reporter;
        this.sink = sink;
        LogQueue.Warn = sink is null ? null : text => sink(new NodeEvent(NodeEventLevel.Warning, text));
        Audit = new AuditLog(options, sink is null ? null : Log);
        Startup = new StartupWait(this, options);
        Users = new UsersGuard(this);
        Stopped = FollowAsync();
    }

    public LutraNodeOptions Options { get; }

    public DateTimeOffset Now => (Options.Tuning.Time ?? TimeProvider.System).GetUtcNow();

    public LogQueue LogQueue { get; } = new();

    public AuditLog Audit { get; }

    public StartupWait Startup { get; }

    public UsersGuard Users { get; }

    /// <summary>The certificates of the node's server, with the CAs of its clients; null without TLS.</summary>
    public Credentials? ClientTls { get; set; }

    public Task StartedOrStopped => startedOrStopped.Task;

    /// <inheritdoc cref="LutraNode.Stopped"/>
    public Task Stopped { get; }

    /// <summary>The node is stopping or has failed, and will not restart.</summary>
    public bool IsEnding => stopping || Stopped.IsCompleted;

    /// <summary>Null before the start.</summary>
    public NodeHost? Running => running;

    /// <exception cref="LutraException">The node has not started.</exception>
    public NodeHost Host => running ?? throw (stopping ? StoppedError() : new LutraException(LutraError.Unavailable, "The node has not started yet."));

    // The state of the current host, with the values of an empty node before there is one.
    public NodeStanding? Standing => running?.Standing;

    public TimeSpan TimeWithoutLeader => running?.TimeWithoutLeader ?? TimeSpan.Zero;

    public string? LeaderLabel => Standing is { Role: NodeRole.Leader } ? Options.Label : running?.LeaderElsewhere?.Label;

    public Revision Revision => running?.Revision ?? default;

    public Revision CompactRevision => running?.CompactRevision ?? default;

    public AuthState Auth => running?.Users.State ?? AuthState.Initial;

    public ImmutableArray<Alarm> Alarms => running?.Alarms.State.All ?? [];

    /// <summary>Never waits for the application's sink.</summary>
    public void Log(NodeEvent line)
    {
        if (sink is not null)
            LogQueue.Add(() => sink(line with { Message = PrintableText.Of(line.Message) }), line.Message.Length, line.IsAudit);
    }

    public LutraException StoppedError() => (StartedOrStopped.Exception ?? Stopped.Exception)?.InnerException is { } failure
        ? new(LutraError.Stopped, $"The node has stopped: {failure.Message}", failure)
        : new(LutraError.Stopped, "The node has stopped.");

    /// <inheritdoc cref="NodeHost.CalledByUnidentified"/>
    public void CalledByUnidentified(string host) => running?.CalledByUnidentified(host);

    /// <inheritdoc cref="NodeHost.IsAboutToCreate"/>
    public bool IsAboutToCreate => running is { IsAboutToCreate: true };

    public Task StartAsync(CancellationToken cancellationToken) => Task.Run(Start, cancellationToken);

    /// <summary>Holds a client of a single node during its first start, because the client has no other node to try.</summary>
    public async Task WaitForCreationAsync(CancellationToken cancellationToken)
    {
        while (IsAboutToCreate)
            await Polling.DelayAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>The start failed and will not be retried. Waiting and later calls fail with the reason.</summary>
    public void AbandonStart(Exception failure)
    {
        lock (gate)
        {
            stopping = true;
            startedOrStopped.TrySetException(failure);
        }
    }

    /// <param name="drainMillis">How long running requests may take.</param>
    public Task StopAsync(long drainMillis)
    {
        lock (gate)
        {
            stopping = true;
            startedOrStopped.TrySetResult();
            return running?.StopAsync(drainMillis) ?? Task.CompletedTask;
        }
    }

    private void Start()
    {
        lock (gate)
        {
            if (stopping)
                throw new LutraException(LutraError.Stopped, "The node has stopped and cannot start again. Create another one.");
            FirstStart.Check(Options);
            Audit.Access?.Open();
            running ??= NodeHost.Start(Options, Log, reporter, () => ClientTls);
            startedOrStopped.TrySetResult();
        }
    }

    /// <summary>Restarts the node when it gave up its own empty cluster to join another, and when its tables are to be replaced.</summary>
    private async Task FollowAsync()
    {
        await StartedOrStopped.ConfigureAwait(false);
        using var meter = new NodeMeter(this);
        while (true)
        {
            try
            {
                await (running?.Stopped ?? Task.CompletedTask).ConfigureAwait(false);
                return;
            }
            catch (Exception reason) when (reason is YieldedException or RepairException)
            {
                lock (gate)
                {
                    if (stopping)
                        return;
                    running = NodeHost.Start(Options, Log, reporter, () => ClientTls, reason as RepairException);
                }
            }
        }
    }
}
