using System.Diagnostics.CodeAnalysis;
using Lutra.Abstractions.Threading;
using Lutra.Keyspace.Layout;
using Lutra.Keyspace.Store;
using Lutra.Keyspace.Views;
using Lutra.Node.Api.Handlers;
using Lutra.Node.Backup;
using Lutra.Node.Backup.Format;
using Lutra.Node.Formation.Identity;
using Lutra.Node.Model;
using Lutra.Node.Model.Options;
using Lutra.Node.Model.Reports;
using Lutra.Node.Peers.Messages;
using Lutra.Node.Platform;
using Lutra.Node.Platform.Network;
using Lutra.Node.Replica.Context;
using Lutra.Node.Replica.Loop;
using Lutra.Node.Replica.Maintenance;
using Lutra.Node.Replica.Maintenance.Quotas;
using Lutra.Storage.Files;
using Lutra.Storage.Tables;
using Lutra.Storage.Tables.Ahead;
using Lutra.Storage.Tables.Reading;
using Lutra.Tls;

namespace Lutra.Node.Api.Host;

/// <summary>Runs one node in a real process: its threads, clock, sockets and folder.</summary>
[SuppressMessage("Reliability", "CA1001", Justification = "StopAsync and a failure release it.")]
internal sealed class NodeHost
{
    public const long DrainMillis = 3000;

    private readonly TaskCompletionSource stopped = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ThreadScheduler scheduler;
    private readonly IPeerTls? tls;
    private readonly MemberReporter reporter;
    private readonly Func<Credentials?> clientTls;
    private readonly EmptyStartGuard emptyStart;
    private readonly SocketNetwork network;
    private readonly NodeClock clock;
    private readonly NodeLoop loop;
    private readonly Action<NodeEvent> log;
    private readonly Boundary boundary;
    private readonly Teardown teardown = new();
    private readonly Lock making = new();
    private Exception? failure;
    private bool isMade;
    private int stopping;

    private NodeHost(
        LutraNodeOptions options, Action<NodeEvent>? log, MemberReporter reporter, Func<Credentials?> clientTls, RepairException? repair)
    {
        Options = options;
        (this.reporter, this.clientTls) = (reporter, clientTls);
        emptyStart = new EmptyStartGuard(options);
        this.log = log ?? (_ => { });
        EncodedValue.LoadCodec();
        var backupKey = BackupKey.Load(options.Backup?.KeyFile);
        clock = new NodeClock(options.Tuning.Time ?? TimeProvider.System);
        var random = new SystemRandom();
        var origin = (ulong)random.NextInt64(long.MaxValue);
        boundary = new Boundary(Fail);
        tls = options.PeerTls is { } secured ? PeerTls.Open(secured, TimeProvider.System, Warn) : SecretTls.Of(options);
        network = teardown.Own(new SocketNetwork(tls)
        {
            AllowsCleartext = address => loop!.Formation.Urls?.AllowsCleartext(address) == true,
            Boundary = boundary,
        });

        // These come before the scheduler, so that the files and the directory's lock are released only after the last step has ended.
        var loopTeardown = teardown.Own(new Teardown());
        teardown.Add(() => loop?.Dispose());
        scheduler = teardown.Own(new ThreadScheduler((stage, exception) =>
            boundary.Report(new InvalidOperationException($"The {stage.Name} failed: {exception.Message}", exception))));
        try
        {
            // Before anything is written, because a refused start must not leave a new cluster in the folder.
            var listenWarning = ListenForPeers();
            loop = new NodeLoop(CreateContext(random, repair, backupKey, listenWarning, loopTeardown), options, origin);
            Damage = new CorruptionGuard(TryRepair, Fail);
            Reads = new ReadHandler(loop, clock, options);
            Writes = new WriteHandler(loop, clock, options, origin, Reads);
            CatchUp = new CatchUp(loop, Reads, clock, options);
            Following = new FollowHandler(loop, clock, options, Writes, Damage);
            Leases = new LeaseHandler(loop, clock, options, Writes, Reads, Following);
            Watches = new WatchHandler(loop, Reads, Damage);
            Snapshots = new SnapshotHandler(loop, options, Reads, Damage, PinDetached, this.log);
            Users = new UserHandler(loop, options, Writes, Reads);
            Alarms = new AlarmHandler(loop, Writes);
            Members = new MemberHandler(loop, clock, options);
            Reports = new ReportExchange(this, loop, clock, reporter, Warn);
            teardown.Own(new Ticker("lutra ticks", () => options.HeartbeatIntervalMillis, loop.Tick, boundary));
            teardown.Own(new Ticker("lutra pauses", loop.Pauses.Schedule, loop.Pauses.Fired, boundary));
            Backup = options.Backup is null ? null : teardown.Own(new BackupHost(this, loop, clock, backupKey, emptyStart, this.log));
        }
        catch
        {
            Volatile.Write(ref stopping, 1);
            Release();
            throw;
        }

        loop.Start();
        lock (making)
        {
            isMade = true;
            if (failure is null)
                return;
        }

        EndAfter(failure);
    }

    /// <returns>Why other machines cannot connect, or null.</returns>
    private string? ListenForPeers()
    {
        string? warning = null;
        foreach (var url in PeerSecurity.ListenersOf(Options))
        {
            var listener = PeerListener.Start(
                url.Address, AcceptOnceMadeAsync, url.IsTls ? tls : null, Warn, CalledByUnidentified);
            teardown.Own(listener);

            // Debian and Ubuntu map a machine's own name to 127.0.1.1. Binding more than the user named would be unsafe.
            if (listener.LoopbackOfName is not { } loopback)
                continue;
            warning = $"The peer address {url.Address} resolves to {loopback} on this machine, so nodes on other machines cannot connect. "
                + $"To let them, set {Options.Names[OptionTable.PeerListen]}=0.0.0.0:{listener.Port}.";
            Warn(warning);
        }

        return warning;
    }

    private NodeContext CreateContext(
        SystemRandom random, RepairException? repair, BackupKey? backupKey, string? listenWarning, Teardown loopTeardown)
    {
        var files = Options.Tuning.Files
            ?? (Options.InMemory ? new MemoryDirectory() : new OsFiles(Path.Combine(Options.Directory, Label.Parse(Options.Label).Text)));
        if (files is OsFiles)
            GitIgnore.CreateDataFolder(files.Location, GitIgnore.Everything);
        return new NodeContext(files, network, scheduler, clock, random, Fail, log)
        {
            Repair = repair,
            Teardown = loopTeardown,
            HistoryFile = new HistoryFile(files, boundary.Queue, Warn),
            ListenWarning = listenWarning,
            PeerTrust = tls is PeerTls certified ? certified.Trust : null,
            VerifiesPeers = VerifiesPeers,
            ObjectionToCreating = () => emptyStart.Objection,
            AbortStalledDownload = () => boundary.Queue(reporter.AbortStalledDownload),
            Backup = BackupSettings.Of(Options.Backup, backupKey?.Id),
            ReportReceived = (from, frame) => Reports.Receive(from, frame),
        };
    }

    private bool VerifiesPeers() => PeerSecurity.VerifiesPeers(Options)
        && !(tls is PeerTls certified && clientTls()?.Last.Trusted is { } clientCas && clientCas.Any(certified.AcceptsAllOf));

    public LutraNodeOptions Options { get; }

    /// <summary>Secures connections to peers; null: cleartext.</summary>
    public IPeerTls? Tls => tls;

    public CorruptionGuard Damage { get; }

    public WriteHandler Writes { get; }

    public ReadHandler Reads { get; }

    public CatchUp CatchUp { get; }

    public FollowHandler Following { get; }

    public LeaseHandler Leases { get; }

    public WatchHandler Watches { get; }

    public SnapshotHandler Snapshots { get; }

    /// <summary>Null without the option.</summary>
    public BackupHost? Backup { get; }

    public MemberHandler Members { get; }

    public UserHandler Users { get; }

    public AlarmHandler Alarms { get; }

    public ReportExchange Reports { get; }

    public Task Stopped => stopped.Task;

    public NodeIdentity Identity => loop.Formation.Identity;

    /// <summary>Whether the node has learned that it is no longer a member. Valid once it has stopped.</summary>
    public bool WasRemoved => loop.Formation.Members.Removed is not null;

    /// <summary>Changes whenever the node applies an entry, reads keys or renews a lease. Probes and scrapes do not count.</summary>
    public long Activity => loop.Metrics.AppliedEntries.Value + loop.Metrics.LeasesRenewed.Value
        + (loop.Replica?.Keyspace.Measures.ReadsWithoutProbes.Value ?? 0);

    public NodeStanding? Standing => loop.Replica?.Standing;

    public LeaderHint? LeaderElsewhere => loop.Replica?.LeaderElsewhere;

    public bool IsDegraded => loop.Replica is { Latency.IsDegraded: true };

    public TimeSpan TimeWithoutLeader =>
        Standing is { LeaderMember: 0 } leaderless ? TimeSpan.FromMilliseconds(clock.NowMillis - leaderless.LeaderlessSinceMillis) : TimeSpan.Zero;

    /// <inheritdoc cref="Node.Replica.State.MemberLags.ApplyDelay"/>
    public TimeSpan ApplyDelay => loop.Replica?.State.ApplyDelay ?? TimeSpan.Zero;

    public Revision Revision => loop.Replica?.Keyspace.Revision ?? default;

    public Revision CompactRevision => loop.Replica?.Keyspace.CompactRevision ?? default;

    /// <inheritdoc cref="QuotaAccounts.Uses"/>
    public IReadOnlyList<QuotaUse> QuotaUses => loop.Replica?.Maintenance.Quotas.Uses ?? [];

    /// <summary>When history was last cut for lack of room, by the log's time; null if it never was.</summary>
    public DateTimeOffset? HistoryCutEarly =>
        loop.Replica?.Keyspace.CutEarlyMillis is > 0 and var millis ? DateTimeOffset.FromUnixTimeMilliseconds(millis) : null;

    /// <inheritdoc cref="HistoryAges.Limits"/>
    public HistoryLimits HistoryLimits => loop.Replica?.Maintenance.History.Limits ?? HistoryLimits.Of(Options);

    /// <inheritdoc cref="HistoryAges.ExpiredRevision"/>
    public long ExpiredRevision => loop.Replica?.Maintenance.History.ExpiredRevision ?? 0;

    /// <summary>A step of the stop that fails must not prevent the later ones.</summary>
    private Boundary StopBoundary => new(failure => Warn($"A part of the node did not stop in order: {failure.Message}"));

    /// <param name="repair">Why the node that had this folder before stopped; null: nothing is to be repaired.</param>
    public static NodeHost Start(
        LutraNodeOptions options, Action<NodeEvent>? log, MemberReporter reporter, Func<Credentials?> clientTls,
        RepairException? repair = null) => new(options, log, reporter, clientTls, repair);

    /// <exception cref="LutraException">The node has stopped, or does not belong to a cluster yet.</exception>
    public KeyspaceStore Keyspace => Volatile.Read(ref stopping) != 0
        ? throw new LutraException(LutraError.Stopped, "The node has stopped.")
        : loop.Replica?.Keyspace ?? throw new LutraException(LutraError.Unavailable, "This node does not belong to a cluster yet.");

    /// <summary>The state that readers see now, for long work.</summary>
    public KeyspaceView PinDetached() => Keyspace.PinDetached();

    public BlockCache? BlockCache => loop.Replica?.Keyspace.Tables.Cache;

    /// <summary>Loads cold blocks for requests; null while reads are fast.</summary>
    public ReadAhead? ColdReads => loop.Replica?.State.RequestReads is { IsNeeded: true } ahead ? ahead : null;

    public ValueTask UpToDateAsync(CancellationToken cancellationToken) => Reads.UpToDate().WaitAsync(cancellationToken);

    /// <summary>Runs a function on the node's loop and returns its result.</summary>
    public async Task<T> Ask<T>(Func<NodeLoop, LutraNodeOptions, T> question, CancellationToken cancellationToken)
    {
        var answer = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        loop.Post(() => answer.TrySetResult(question(loop, Options)));
        var ended = await Task.WhenAny(answer.Task, Stopped).WaitAsync(cancellationToken).ConfigureAwait(false);
        if (ended != answer.Task)
            throw new LutraException(LutraError.Stopped, "The node has stopped.");
        return await answer.Task.ConfigureAwait(false);
    }

    /// <summary>The node's metrics, without those of the loop if it does not answer in time.</summary>
    public async Task<NodeReport> ReportAsync(TimeSpan timeout, CancellationToken cancellationToken)
    {
        try
        {
            var consensus = await Ask(NodeReporter.Consensus, cancellationToken).WaitAsync(timeout, cancellationToken)
                .ConfigureAwait(false);
            return NodeReporter.Report(this, loop, loopAnswered: true, consensus);
        }
        catch (TimeoutException)
        {
            return NodeReporter.Report(this, loop, loopAnswered: false, null);
        }
    }

    /// <summary>A node that lists no other is listening for an existing cluster, and has its own within a second if none calls.</summary>
    public bool IsAboutToCreate => loop.IsAboutToCreate && Volatile.Read(ref stopping) == 0;

    public Task AcceptPeerAsync(Stream connection, string remote, PeerProof proof) =>
        proof.HasSecret || !PeerSecurity.RequiresSecret(Options)
            ? network.AcceptAsync(connection, remote, loop.Peers.Accept(proof.Proves))
            : Task.FromException(new IOException("The connection was not authenticated with the peer secret."));

    /// <summary>Peers that connect while the data is being opened are turned away, and dial again.</summary>
    private Task AcceptOnceMadeAsync(Stream connection, string remote, PeerProof proof) =>
        Volatile.Read(ref isMade) ? AcceptPeerAsync(connection, remote, proof) : Task.CompletedTask;

    /// <inheritdoc cref="FormationDriver.CalledByUnidentified"/>
    public void CalledByUnidentified(string host)
    {
        if (Volatile.Read(ref isMade))
            loop.Formation.CalledByUnidentified(host);
    }

    public void HangUpPeers() => network.CloseAll();

    /// <inheritdoc cref="FormationDriver.AskToStop"/>
    public Task<bool> AskToStopAsync(CancellationToken cancellationToken) =>
        Ask(static (loop, _) => loop.Formation.AskToStop(loop.Peers), cancellationToken);

    public async Task HandOverAsync(CancellationToken cancellationToken)
    {
        var idle = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        loop.Post(() => loop.Shutdown.HandOver(idle.SetResult));
        await idle.Task.WaitAsync(cancellationToken).ConfigureAwait(false);
    }

    public async Task StopAsync(long drainMillis)
    {
        if (Interlocked.Exchange(ref stopping, 1) != 0)
        {
            await stopped.Task.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return;
        }

        await StopBoundary.ObserveAsync(DrainAsync(drainMillis)).ConfigureAwait(false);
        Release();
        stopped.TrySetResult();
    }

    private async Task DrainAsync(long drainMillis)
    {
        var drained = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        loop.Post(() => loop.Shutdown.Drain(drainMillis, () => drained.TrySetResult()));
        using var deadline = new CancellationTokenSource(TimeSpan.FromMilliseconds(drainMillis + 500));
        await drained.Task.WaitAsync(deadline.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (Backup is not null)
            await Backup.FinishAsync().ConfigureAwait(false);
        if (loop.Replica is { } replica)
            await AwaitLogAsync(replica.Tables, deadline.Token).ConfigureAwait(false);
        if (!deadline.IsCancellationRequested && loop.Replica is { Storage.CanBeRepaired: false } alone)
            await FlushAsync(alone.Tables, deadline.Token).ConfigureAwait(false);
    }

    /// <summary>The directory of a node that has stopped in order should contain all that its clients have seen.</summary>
    private static async Task AwaitLogAsync(TableStore tables, CancellationToken deadline)
    {
        var applied = tables.Applied.Index;
        while (tables.Logged < applied && !deadline.IsCancellationRequested)
            await Polling.DelayAsync(CancellationToken.None).ConfigureAwait(false);
    }

    /// <summary>Replaying a write reads the version that it replaced, so damage to a dead value would prevent the next start.</summary>
    private static async Task FlushAsync(TableStore tables, CancellationToken deadline)
    {
        var applied = tables.Applied.Index;
        tables.RequestFlush();
        while (tables.Durable.Index < applied && tables.WriteFailure is null && !deadline.IsCancellationRequested)
            await Polling.DelayAsync(CancellationToken.None).ConfigureAwait(false);
    }

    /// <summary>The node can no longer keep its promises: it stops at once and sends nothing more.</summary>
    public void Fail(Exception reason)
    {
        if (Interlocked.Exchange(ref stopping, 1) != 0)
            return;
        reason = loop?.RepairFor(reason.InnerException ?? reason) ?? reason;
        Boundary.Unowned.Run(() => log(Describe(reason)));
        lock (making)
        {
            // The constructor has not finished; it stops the node at its end.
            failure = reason;
            if (!isMade)
                return;
        }

        EndAfter(reason);
    }

    private static NodeEvent Describe(Exception reason) => reason switch
    {
        YieldedException => new NodeEvent(NodeEventLevel.Information, reason.Message),
        RepairException => new NodeEvent(NodeEventLevel.Warning, reason.Message),
        DamagedFileException or { InnerException: DamagedFileException } => new NodeEvent(
            NodeEventLevel.Error,
            $"The node is stopping: {reason.Message}. If it has the only copy, 'lutra recover' salvages what is readable."),
        _ => new NodeEvent(NodeEventLevel.Error, $"The node is stopping: {reason.Message}"),
    };

    private bool TryRepair(DamagedFileException damage)
    {
        var isRepairable = loop.TryRepair(damage);
        if (!isRepairable && TableStore.Owns(damage))
            loop.Replica?.Tables.ReportDamage(damage);
        return isRepairable;
    }

    private void Warn(string line) => log(new NodeEvent(NodeEventLevel.Warning, line));

    private void EndAfter(Exception reason) => StopBoundary.Queue(() =>
    {
        if (reason is DiskStuckException)
            StopBoundary.Run(() => LeaveStuckDisk(reason));
        Release();
        stopped.TrySetException(reason);
    });

    /// <summary>
    /// The thread that waits for the disk may never return, and disposing waits for it. So requests and connections end first, and the
    /// failure is reported before anything is disposed.
    /// </summary>
    private void LeaveStuckDisk(Exception reason)
    {
        network.CloseAll();
        using var ended = new ManualResetEventSlim();
        loop.Post(() => loop.Shutdown.Drain(0, ended.Set));
        ended.Wait(TimeSpan.FromMilliseconds(DrainMillis));
        stopped.TrySetException(reason);
    }

    private void Release() => StopBoundary.Run(teardown.Dispose);
}
