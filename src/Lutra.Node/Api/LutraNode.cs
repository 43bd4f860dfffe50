using System.Collections.Immutable;
using Lutra.Keyspace.Auth;
using Lutra.Keyspace.Model;
using Lutra.Node;
using Lutra.Node.Admission;
using Lutra.Node.Api;
using Lutra.Node.Api.Calls;
using Lutra.Node.Api.Host;
using Lutra.Node.Model;
using Lutra.Node.Model.Options;
using Lutra.Node.Model.Reports;
using Lutra.Node.Platform;
using Lutra.Recipes.Failures;
using Lutra.Recipes.Stores;
using Lutra.Tls;

namespace Lutra;

/// <summary>
/// An embedded node: an <see cref="ILutraClient"/> that reads from its own copy of the data and sends writes to the leader. Thread-safe.
/// </summary>
/// <remarks>
/// While the node starts, calls wait for it for up to <see cref="LutraNodeOptions.RequestTimeout"/>, and watches until they are cancelled.
/// </remarks>
public sealed class LutraNode : ILutraClient, IEmbeddedStore, IQuotaSource, IDisposable
{
    // The embedding program, and remote clients without credentials.
    private readonly CallerNode inside;
    private readonly CallerNode anonymous;
    private readonly ProcessLeases processLeases;
    private readonly TestClock? testClock;

    private LutraNode(LutraNodeOptions options, Action<NodeEvent>? log)
    {
        if (options.Tuning.Leases.Time is { } time)
            testClock = time == TimeProvider.System ? null : new TestClock(time, SettleLeasesAsync);
        options = MemoryBudget.Of(options).Fit(options.WithLeaseTime(testClock));
        Clients = new ClientAccounts(options, applyDelay: () => Running?.ApplyDelay ?? TimeSpan.Zero);
        Reporter = new MemberReporter(options, Clients);
        Lifecycle = new NodeLifecycle(options, Reporter, log);
        inside = CreateCaller(Caller.Inside, reauthenticate: null, waitsForStart: true);
        anonymous = CreateCaller(Caller.Nobody, reauthenticate: null);
        processLeases = new ProcessLeases(Lifecycle, inside);
        History = inside.History;
        new ClientFailures(TimeProvider.System, Log).AttachTo(this);
        Stopped = RunUntilStoppedAsync(Lifecycle.Log);
    }

    /// <summary>Completes when the node has stopped. Fails with the reason if the node stopped by itself.</summary>
    public Task Stopped { get; }

    /// <summary>The options, with the sizes that follow from the memory limit.</summary>
    public LutraNodeOptions Options => Lifecycle.Options;

    /// <summary>The node's role, term and leader; null before there is a cluster.</summary>
    internal NodeStanding? Standing => Lifecycle.Standing;

    /// <summary>The leader, if it is another node and this node knows it. Does not contact other nodes.</summary>
    internal LeaderHint? LeaderElsewhere => Running?.LeaderElsewhere;

    /// <inheritdoc cref="Node.Replica.Latency.LatencyMonitor.IsDegraded"/>
    internal bool IsDegraded => Running is { IsDegraded: true };

    /// <summary>How long there has been no known leader; zero if there is one or there is no cluster.</summary>
    public TimeSpan TimeWithoutLeader => Lifecycle.TimeWithoutLeader;

    /// <summary>Users, roles and whether authentication is enabled, as this node has applied them.</summary>
    internal AuthState Auth => Lifecycle.Auth;

    /// <summary>Alarms that are raised, as this node has applied them, ordered by kind and member.</summary>
    public ImmutableArray<Alarm> Alarms => Lifecycle.Alarms;

    /// <summary>Users and roles, with root permissions.</summary>
    public ILutraUsers Users => inside.Users;

    /// <summary>The history of all keys.</summary>
    public ILutraHistory History { get; }

    /// <summary>The newest revision that this node has applied; none before there is a cluster.</summary>
    public Revision Revision => Lifecycle.Revision;

    /// <summary>The oldest revision that can be read here; none if nothing was compacted.</summary>
    public Revision CompactRevision => Lifecycle.CompactRevision;

    /// <summary>
    /// Opens the data folder and starts the node. Returns before there is a cluster or a leader; use <see cref="WaitUntilReadyAsync"/> to
    /// wait for them.
    /// </summary>
    /// <param name="log">Receives the log, a line at a time, on a thread of its own. If it throws or lags, lines are dropped.</param>
    /// <exception cref="ArgumentException">An option is invalid.</exception>
    /// <exception cref="IOException">The folder cannot be used.</exception>
    public static Task<LutraNode> StartAsync(
        LutraNodeOptions options, Action<NodeEvent>? log = null, CancellationToken cancellationToken = default)
    {
        var node = Create(options, log);
        return StartedAsync();

        async Task<LutraNode> StartedAsync()
        {
            await node.StartAsync(cancellationToken).ConfigureAwait(false);
            return node;
        }
    }

    /// <summary>Starts a cluster of one node for a test. It uses no files or ports, and its data ends with it.</summary>
    public static Task<LutraNode> StartInMemoryAsync() => StartInMemoryAsync(TimeProvider.System);

    /// <inheritdoc cref="StartInMemoryAsync()"/>
    /// <param name="time">Leases and keys expire by it. When a call that advances a fake clock returns, the expired keys are gone.</param>
    public static async Task<LutraNode> StartInMemoryAsync(TimeProvider time)
    {
        var node = await StartAsync(new LutraNodeOptions { InMemory = true }.WithLeaseTime(time)).ConfigureAwait(false);
        await node.WaitUntilReadyAsync().ConfigureAwait(false);
        return node;
    }

    /// <summary>
    /// Creates a node that <see cref="StartAsync(CancellationToken)"/> starts later, for programs that hand out the object before they run.
    /// </summary>
    /// <param name="log">Receives the log, a line at a time, on a thread of its own. If it throws or lags, lines are dropped.</param>
    /// <exception cref="ArgumentException">An option is invalid.</exception>
    public static LutraNode Create(LutraNodeOptions options, Action<NodeEvent>? log = null) =>
        options.Errors() is { Count: > 0 } errors
            ? throw new ArgumentException(string.Join(Environment.NewLine, errors), nameof(options))
            : new LutraNode(options, log);

    /// <summary>
    /// Creates the data folder of a node of a new cluster from the continuous backup in <see cref="LutraNodeOptions.Backup"/>. Call it for
    /// each node before that starts. A restore that was interrupted resumes when it is called again.
    /// </summary>
    /// <param name="options">The options with which the node will start.</param>
    /// <param name="restore">Null: the newest point.</param>
    /// <exception cref="ArgumentException">An option is invalid, or there is no backup destination.</exception>
    /// <exception cref="LutraException">The node's folder is not empty. Nothing was changed.</exception>
    /// <exception cref="IOException">The backup cannot be read or lacks the point, or the disk failed.</exception>
    public static Task<RestoredBackup> RestoreBackupAsync(
        LutraNodeOptions options, BackupRestoreOptions? restore = null, CancellationToken cancellationToken = default) =>
        Task.Factory.StartNew(
            () => (restore ?? new()).Restore(options, cancellationToken),
            cancellationToken, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    /// <summary>Opens the data folder and starts the node, once. Returns before there is a cluster or a leader.</summary>
    /// <exception cref="IOException">The folder cannot be used.</exception>
    /// <exception cref="LutraException">The node was stopped.</exception>
    public async Task StartAsync(CancellationToken cancellationToken)
    {
        try
        {
            await Lifecycle.StartAsync(cancellationToken).ConfigureAwait(false);
        }
        catch
        {
            await Lifecycle.LogQueue.FlushAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Returns once this node belongs to a cluster with a leader and has caught up with it.</summary>
    /// <exception cref="LutraException">The node has stopped, or could not start.</exception>
    public Task WaitUntilReadyAsync(CancellationToken cancellationToken = default) =>
        Lifecycle.Startup.WaitUntilReadyAsync(cancellationToken);

    /// <inheritdoc/>
    public ValueTask<PutResult> PutAsync(PutOperation put, WriteOptions options = default, CancellationToken cancellationToken = default) =>
        inside.PutAsync(put, options, cancellationToken);

    /// <inheritdoc/>
    public ValueTask<PutResult> PutExpiringAsync(
        PutOperation put, TimeSpan timeToLive, WriteOptions options = default, CancellationToken cancellationToken = default) =>
        inside.PutExpiringAsync(put, timeToLive, options, cancellationToken);

    /// <inheritdoc/>
    public ValueTask<DeleteResult> DeleteAsync(
        DeleteOperation delete, WriteOptions options = default, CancellationToken cancellationToken = default) =>
        inside.DeleteAsync(delete, options, cancellationToken);

    /// <inheritdoc/>
    public ValueTask<TransactionResult> TransactAsync(
        TransactionOperation transaction, WriteOptions options = default, CancellationToken cancellationToken = default) =>
        inside.TransactAsync(transaction, options, cancellationToken);

    /// <inheritdoc/>
    public ValueTask<CompactResult> CompactAsync(Revision revision, CancellationToken cancellationToken = default) =>
        inside.CompactAsync(revision, cancellationToken);

    /// <inheritdoc/>
    public ValueTask<RangeResult> RangeAsync(
        RangeOperation range, ReadOptions options = default, CancellationToken cancellationToken = default) =>
        inside.RangeAsync(range, options, cancellationToken);

    /// <inheritdoc/>
    public ValueTask<GrantLeaseResult> GrantLeaseAsync(long ttlSeconds, long lease = 0, CancellationToken cancellationToken = default) =>
        inside.GrantLeaseAsync(ttlSeconds, lease, cancellationToken);

    /// <inheritdoc/>
    public ValueTask<LeaseStatus> KeepAliveAsync(long lease, CancellationToken cancellationToken = default) =>
        inside.KeepAliveAsync(lease, cancellationToken);

    /// <inheritdoc/>
    public ValueTask<RevokeLeaseResult> RevokeLeaseAsync(long lease, CancellationToken cancellationToken = default) =>
        inside.RevokeLeaseAsync(lease, cancellationToken);

    /// <inheritdoc/>
    public ValueTask<LeaseStatus> LeaseAsync(long lease, bool withKeys = false, CancellationToken cancellationToken = default) =>
        inside.LeaseAsync(lease, withKeys, cancellationToken);

    /// <inheritdoc/>
    public ValueTask<ImmutableArray<long>> LeasesAsync(CancellationToken cancellationToken = default) =>
        inside.LeasesAsync(cancellationToken);

    /// <inheritdoc/>
    public IAsyncEnumerable<WatchBatch> WatchAsync(WatchOperation watch, CancellationToken cancellationToken = default) =>
        EmbeddedWatch.RunAsync(Lifecycle, Clients.Embedded, watch, cancellationToken);

    /// <inheritdoc/>
    public IAsyncEnumerable<ReadOnlyMemory<byte>> SnapshotAsync(
        ReadOptions options = default, CancellationToken cancellationToken = default) =>
        inside.SnapshotAsync(options, cancellationToken);

    /// <summary>When this node last sent a whole snapshot; null: none is known.</summary>
    public DateTimeOffset? LastSnapshot => Host.Snapshots.Record.Whole;

    /// <inheritdoc/>
    public ValueTask<NodeStatus> StatusAsync(CancellationToken cancellationToken = default) => inside.StatusAsync(cancellationToken);

    /// <inheritdoc/>
    public ValueTask<MemberList> MembersAsync(CancellationToken cancellationToken = default) => inside.MembersAsync(cancellationToken);

    /// <inheritdoc/>
    public ValueTask<MemberChangeResult> ChangeMembersAsync(MemberChange change, CancellationToken cancellationToken = default) =>
        inside.ChangeMembersAsync(change, cancellationToken);

    /// <summary>
    /// Changes the peer address that the cluster has for a member that is down or was added with a wrong address. Refused for a member that
    /// is up, because it reports its own address.
    /// </summary>
    /// <inheritdoc cref="ILutraClient.PutAsync" path="/exception"/>
    public ValueTask<MemberChangeResult> MoveMemberAsync(
        string member, string peerAddress, CancellationToken cancellationToken = default) =>
        inside.MoveMemberAsync(member, peerAddress, cancellationToken);

    /// <summary>Raises or clears an alarm for the whole cluster. True if the alarm is raised now, or was cleared by this call.</summary>
    /// <inheritdoc cref="ILutraClient.PutAsync" path="/exception"/>
    public ValueTask<bool> ChangeAlarmAsync(Alarm alarm, bool raises, CancellationToken cancellationToken = default) =>
        inside.ChangeAlarmAsync(alarm, raises, cancellationToken);

    /// <summary>
    /// Acknowledges the known damage of the continuous backup for the whole cluster: its gaps, what the last verification found, and
    /// timelines that have branched off. Only new damage is reported from then on. Nothing is repaired or deleted.
    /// </summary>
    /// <returns>How many findings were acknowledged.</returns>
    /// <inheritdoc cref="ILutraClient.PutAsync" path="/exception"/>
    public ValueTask<int> AcknowledgeBackupDamageAsync(CancellationToken cancellationToken = default) =>
        inside.AcknowledgeBackupDamageAsync(cancellationToken);

    /// <inheritdoc/>
    public ValueTask<string> MoveLeaderAsync(string? to = null, CancellationToken cancellationToken = default) =>
        inside.MoveLeaderAsync(to, cancellationToken);

    /// <summary>
    /// The node's metrics. Answers within <paramref name="timeout"/> even if the node's loop hangs, then without the values that only the
    /// loop knows. Throws <see cref="LutraException"/> (stopped) once the node has stopped.
    /// </summary>
    internal ValueTask<NodeReport> ReportAsync(TimeSpan timeout, CancellationToken cancellationToken = default) =>
        inside.ReportAsync(timeout, cancellationToken);

    /// <summary>Takes over a connection that a peer opened and the web server upgraded. Completes when the connection has ended.</summary>
    /// <remarks>
    /// The web server's streams need the thread pool, so blocking the pool delays heartbeats on them. Connections that arrive through
    /// <see cref="LutraNodeOptions.ListenForPeers"/> do not.
    /// </remarks>
    /// <param name="connection">The upgraded stream, which carries frames.</param>
    /// <param name="remote">The other end's address, for messages.</param>
    /// <param name="proof">What the client certificate proved; <see cref="PeerProof.Anybody"/> without TLS.</param>
    internal Task AcceptPeerAsync(Stream connection, string remote, PeerProof proof) => Host.AcceptPeerAsync(connection, remote, proof);

    /// <summary>Hands leadership over, lets running requests finish and closes the folder, within 5 seconds.</summary>
    public Task StopAsync() => StopAsync(NodeHost.DrainMillis);

    /// <summary>Transfers leadership and waits for the writes in progress. The node keeps serving.</summary>
    internal Task HandOverAsync(CancellationToken cancellationToken) => Running?.HandOverAsync(cancellationToken) ?? Task.CompletedTask;

    /// <param name="drainMillis">How long running requests may take.</param>
    internal async Task StopAsync(long drainMillis)
    {
        processLeases.End();
        await Lifecycle.StopAsync(drainMillis).ConfigureAwait(false);
        await Lifecycle.LogQueue.FlushAsync().ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => new(StopAsync());

    /// <summary>Blocks until <see cref="StopAsync()"/> has completed.</summary>
    public void Dispose() => StopAsync().GetAwaiter().GetResult();

    /// <summary>The node as the given caller may use it.</summary>
    /// <param name="again">
    /// Authenticates the caller again if users changed during a request; throws if that fails. Null: the request fails and the client must
    /// retry.
    /// </param>
    internal CallerNode As(in Caller caller, Func<Caller>? again = null) =>
        caller.Kind == CallerKind.Nobody ? anonymous : CreateCaller(caller, again);

    /// <summary>Returns once this node has applied everything that was committed at the time of the call.</summary>
    /// <exception cref="LutraException">The node cannot reach a majority, or has stopped.</exception>
    public ValueTask UpToDateAsync(CancellationToken cancellationToken = default) => inside.UpToDateAsync(cancellationToken);

    /// <summary>Whether this node has caught up with its cluster since it started.</summary>
    internal bool HasCaughtUp => Running?.CatchUp.IsDone ?? false;

    /// <summary>
    /// Waits for <see cref="HasCaughtUp"/>. Until then the node would show clients an older state and check them against outdated
    /// permissions. Also returns if no leader was known for five election timeouts after the start, unless the log contains changes of
    /// users that are not applied yet. Throws <see cref="LutraException"/>: unavailable.
    /// </summary>
    /// <param name="showsData">False for requests that only report about the node: they wait for changes of users alone.</param>
    internal ValueTask CatchUpAsync(bool showsData, CancellationToken cancellationToken = default) =>
        showsData ? Host.CatchUp.WaitAsync(cancellationToken) : Host.CatchUp.WaitForUsersAsync(cancellationToken);

    /// <summary>
    /// The user of a token, or null if the token is unknown or expired. Waits until this node has applied the entry that granted it. Renews
    /// the token's time to live.
    /// </summary>
    internal ValueTask<string?> UserOfTokenAsync(string token, CancellationToken cancellationToken = default) => Host.Users.UserOfTokenAsync(token, cancellationToken);

    /// <summary>The same without waiting.</summary>
    internal string? UserOfToken(string token) => Host.Users.UserOfToken(token);

    CancellationToken IEmbeddedStore.Ending => processLeases.Ending;

    bool IEmbeddedStore.IsCutOff => TimeWithoutLeader.TotalMilliseconds > 3 * Options.ElectionTimeoutMillis && Revision.Value > 1;

    long? IEmbeddedStore.CapacityBytes => new[] { Options.QuotaBytes, Reporter.MeasureDisk()?.TotalBytes }.Where(bytes => bytes > 0).Min();

    ValueTask<KnownQuota?> IQuotaSource.QuotaOfAsync(string key, CancellationToken cancellationToken)
    {
        var quota = Host.QuotaUses.FirstOrDefault(use => key.StartsWith(use.Quota.Prefix, StringComparison.Ordinal))?.Quota;
        return new(quota is null ? null : new KnownQuota(quota.Prefix, quota.Bytes));
    }

    ValueTask<GrantLeaseResult> IEmbeddedStore.GrantHeldLeaseAsync(HoldOptions options, CancellationToken cancellationToken)
    {
        // A service renews by the real clock, and cannot keep up with a test's. It ends with this node, so its lease need not expire.
        var isSpared = testClock is not null && options.IsOfService;
        return processLeases.GrantAsync(isSpared ? HeldLease.EndlessTtlSeconds : options.TtlSeconds, cancellationToken);
    }

    internal NodeLifecycle Lifecycle { get; }

    internal NodeHost Host => Lifecycle.Host;

    internal ClientAccounts Clients { get; }

    internal MemberReporter Reporter { get; }

    private NodeHost? Running => Lifecycle.Running;

    internal CallerNode CreateCaller(
        in Caller caller, Func<Caller>? reauthenticate, Credential credential = default, bool waitsForStart = false) =>
        new(new RequestPath(Lifecycle, Clients.Embedded, caller, reauthenticate, waitsForStart) { Credential = credential });

    private async Task SettleLeasesAsync()
    {
        try
        {
            while (await Host.Ask(static (loop, _) => loop.Replica?.State.Leases.IsSettled == false, default).ConfigureAwait(false))
                await Polling.DelayAsync(CancellationToken.None).ConfigureAwait(false);
        }
        catch (LutraException)
        {
            // The node is not running.
        }
    }

    private void Log(LutraFailureReport report) =>
        Lifecycle.Log(new NodeEvent(report.Cause is null ? NodeEventLevel.Information : NodeEventLevel.Warning, report.Message));

    private async Task RunUntilStoppedAsync(Action<NodeEvent>? log)
    {
        await Lifecycle.StartedOrStopped.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        using var byAge = Compactor.Start(inside, () => Running?.ExpiredRevision ?? 0, log);
        using var clock = testClock;

        // The program lutra takes no locks through its own node.
        if (Options.IsEmbedded)
            _ = processLeases.RevokeEarlierAsync();
        await Lifecycle.Stopped.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        processLeases.End();
        await Lifecycle.LogQueue.FlushAsync().ConfigureAwait(false);
        await Lifecycle.Stopped.ConfigureAwait(false);
    }
}
