using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using Lutra.Client.Grpc;
using Lutra.Client.Login;
using Lutra.Client.Rest;
using Lutra.Client.Retry;
using Lutra.Recipes.Failures;
using Lutra.Recipes.Stores;
using AlarmAction = Lutra.Protocol.Etcd.AlarmRequest.Types.AlarmAction;

namespace Lutra.Client;

/// <summary>
/// A client of one or more Lutra or etcd servers. Thread-safe; create one and share it. Calls go to the server that answered last and are
/// retried at the others until <see cref="LutraClientOptions.Timeout"/>. A write that was sent but not answered is retried only with an
/// idempotency key; else it fails with <see cref="LutraError.OutcomeUnknown"/>. A cancelled write may or may not be done.
/// </summary>
public sealed class LutraClient : ILutraClient, IRemoteClient, IQuotaSource, IDisposable
{
    private const int GeneratedKeyBytes = 16;

    // A late renewal loses the lease, so one hanging server must not use up the time to live of a short one.
    private const int KeepAlivesPerAttempt = 4;

    private readonly IClientTransport transport;
    private readonly ILutraClient[] endpoints;
    private readonly LutraClientOptions options;
    private readonly EndpointHealth health;
    private readonly CallLoop calls;
    private readonly CallLoop keepAlives;
    private readonly LoginSession? session;
    private readonly ClientLifetime life = new();

    /// <summary>Creates a client.</summary>
    /// <exception cref="Tls.TlsException">A certificate or key file is invalid.</exception>
    /// <inheritdoc cref="LutraClientOptions.Validate" path="/exception"/>
    public LutraClient(LutraClientOptions options)
        : this(options, LoginSession.Of(options.Credentials))
    {
    }

    /// <summary>Creates a client that shares its logins with others of the same credentials.</summary>
    internal LutraClient(LutraClientOptions options, LoginSession? session)
        : this(options, TransportOf(options, session), session)
    {
    }

    /// <summary>Creates a client over a custom transport, which it disposes.</summary>
    /// <inheritdoc cref="LutraClientOptions.Validate" path="/exception"/>
    public LutraClient(LutraClientOptions options, IClientTransport transport)
        : this(options, transport, null)
    {
    }

    private LutraClient(LutraClientOptions options, IClientTransport transport, LoginSession? session)
    {
        options.Validate();
        this.options = options;
        this.transport = transport;
        endpoints = [.. options.Endpoints.Select(transport.Open)];
        health = new EndpointHealth(endpoints, options);
        calls = new CallLoop(endpoints, options, health, life, session);
        keepAlives = new CallLoop(endpoints, options with { AttemptTimeout = options.AttemptTimeout / KeepAlivesPerAttempt }, health, life, session);
        this.session = session;
        Users = new ClientUsers(calls);
        History = new ClientHistory(calls, this);
        new ClientFailures(options.Time, options.OnFailureReport).AttachTo(this);
        if (options.Prefix is { } prefix)
            ApplicationPrefix.Choose(this, prefix);
    }

    /// <summary>Creates a client of the servers in a comma-separated list such as <c>localhost:2379,localhost:2381</c>.</summary>
    /// <inheritdoc cref="Client.Endpoints.ParseList(string)" path="/exception"/>
    public static LutraClient Connect(string endpoints) => new(new LutraClientOptions { Endpoints = Client.Endpoints.ParseList(endpoints) });

    /// <inheritdoc/>
    public ILutraUsers Users { get; }

    /// <inheritdoc/>
    public ILutraHistory History { get; }

    string? IRemoteClient.Fault => options.Credentials?.Tokens?.Fault ?? health.Causes;

    ValueTask<KnownQuota?> IQuotaSource.QuotaOfAsync(string key, CancellationToken cancellationToken) =>
        CallRestAsync(CallSafety.Read, (server, stop) => RestUsage.QuotaOfAsync(server, key, stop), cancellationToken);

    /// <inheritdoc/>
    public ValueTask<PutResult> PutAsync(PutOperation put, WriteOptions options = default, CancellationToken cancellationToken = default)
    {
        var (known, safety) = Prepare(options);
        return calls.RunAsync(safety, put, (endpoint, stop) => endpoint.PutAsync(put, known, stop), cancellationToken);
    }

    /// <inheritdoc/>
    public ValueTask<PutResult> PutExpiringAsync(
        PutOperation put, TimeSpan timeToLive, WriteOptions options = default, CancellationToken cancellationToken = default)
    {
        var (known, safety) = Prepare(options);
        return calls.RunAsync(safety, put, (endpoint, stop) => endpoint.PutExpiringAsync(put, timeToLive, known, stop), cancellationToken);
    }

    /// <inheritdoc/>
    public ValueTask<DeleteResult> DeleteAsync(DeleteOperation delete, WriteOptions options = default, CancellationToken cancellationToken = default)
    {
        var (known, safety) = Prepare(options);
        return calls.RunAsync(safety, delete, (endpoint, stop) => endpoint.DeleteAsync(delete, known, stop), cancellationToken);
    }

    /// <inheritdoc/>
    public ValueTask<RangeResult> RangeAsync(RangeOperation range, ReadOptions options = default, CancellationToken cancellationToken = default) =>
        calls.RunAsync(
            CallSafety.Read, range, (endpoint, stop) => endpoint.RangeAsync(range, options, stop), cancellationToken, options.CanShrink);

    /// <inheritdoc/>
    public ValueTask<TransactionResult> TransactAsync(
        TransactionOperation transaction, WriteOptions options = default, CancellationToken cancellationToken = default)
    {
        var (known, safety) = transaction.IsRead(options) ? (options, CallSafety.Read) : Prepare(options);
        return calls.RunAsync(safety, transaction, (endpoint, stop) => endpoint.TransactAsync(transaction, known, stop), cancellationToken);
    }

    // A repeated compaction fails because its revision is already compacted.

    /// <inheritdoc/>
    public ValueTask<CompactResult> CompactAsync(Revision revision, CancellationToken cancellationToken = default) =>
        calls.RunAsync(CallSafety.WriteOnce, (endpoint, stop) => endpoint.CompactAsync(revision, stop), cancellationToken);

    // A repeat may grant a second lease. Nobody renews the first, so it expires.

    /// <inheritdoc/>
    public ValueTask<GrantLeaseResult> GrantLeaseAsync(long ttlSeconds, long lease = 0, CancellationToken cancellationToken = default) =>
        calls.RunAsync(
            lease == 0 ? CallSafety.WriteWithKey : CallSafety.WriteOnce, (endpoint, stop) => endpoint.GrantLeaseAsync(ttlSeconds, lease, stop), cancellationToken);

    /// <inheritdoc/>
    public ValueTask<LeaseStatus> KeepAliveAsync(long lease, CancellationToken cancellationToken = default) =>
        keepAlives.RunAsync(CallSafety.Read, (endpoint, stop) => endpoint.KeepAliveAsync(lease, stop), cancellationToken);

    /// <inheritdoc/>
    public ValueTask<RevokeLeaseResult> RevokeLeaseAsync(long lease, CancellationToken cancellationToken = default) =>
        calls.RunAsync(CallSafety.WriteOnce, (endpoint, stop) => endpoint.RevokeLeaseAsync(lease, stop), cancellationToken);

    /// <inheritdoc/>
    public ValueTask<LeaseStatus> LeaseAsync(long lease, bool withKeys = false, CancellationToken cancellationToken = default) =>
        calls.RunAsync(CallSafety.Read, (endpoint, stop) => endpoint.LeaseAsync(lease, withKeys, stop), cancellationToken);

    /// <inheritdoc/>
    public ValueTask<ImmutableArray<long>> LeasesAsync(CancellationToken cancellationToken = default) =>
        calls.RunAsync(CallSafety.Read, static (endpoint, stop) => endpoint.LeasesAsync(stop), cancellationToken);

    /// <inheritdoc/>
    public IAsyncEnumerable<WatchBatch> WatchAsync(WatchOperation watch, CancellationToken cancellationToken = default) =>
        new ResumingWatch(endpoints, options, health, life, session, ClientFailures.Of(this).Watches).FollowAsync(watch, cancellationToken);

    /// <inheritdoc/>
    public IAsyncEnumerable<ReadOnlyMemory<byte>> SnapshotAsync(ReadOptions options = default, CancellationToken cancellationToken = default) =>
        new SnapshotDownload(calls, life).StreamAsync(options, cancellationToken);

    /// <inheritdoc/>
    public ValueTask<NodeStatus> StatusAsync(CancellationToken cancellationToken = default) =>
        calls.RunAsync(CallSafety.Read, static (endpoint, stop) => endpoint.StatusAsync(stop), cancellationToken);

    /// <inheritdoc/>
    public ValueTask<MemberList> MembersAsync(CancellationToken cancellationToken = default) =>
        calls.RunAsync(CallSafety.Read, static (endpoint, stop) => endpoint.MembersAsync(stop), cancellationToken);

    // A repeated removal fails because the member no longer exists.

    /// <inheritdoc/>
    public ValueTask<MemberChangeResult> ChangeMembersAsync(MemberChange change, CancellationToken cancellationToken = default) =>
        calls.RunAsync(CallSafety.WriteOnce, (endpoint, stop) => endpoint.ChangeMembersAsync(change, stop), cancellationToken);

    /// <inheritdoc/>
    public ValueTask<string> MoveLeaderAsync(string? to = null, CancellationToken cancellationToken = default) =>
        calls.RunAsync(CallSafety.WriteOnce, (endpoint, stop) => endpoint.MoveLeaderAsync(to, stop), cancellationToken);

    /// <summary>
    /// Ends running calls at once: reads and watches fail with <see cref="LutraError.Stopped"/>, writes with
    /// <see cref="LutraError.OutcomeUnknown"/>. Can be called more than once.
    /// </summary>
    public async ValueTask DisposeAsync()
    {
        await life.DisposeAsync().ConfigureAwait(false);
        foreach (var endpoint in endpoints)
            await endpoint.DisposeAsync().ConfigureAwait(false);
        await transport.DisposeAsync().ConfigureAwait(false);
    }

    /// <summary>Blocks until <see cref="DisposeAsync"/> has completed.</summary>
    public void Dispose() => DisposeAsync().AsTask().GetAwaiter().GetResult();

    private static IClientTransport TransportOf(LutraClientOptions options, LoginSession? session) =>
        options.Transport == LutraTransport.Rest
            ? new RestTransport(options.Tls, options.TlsNames, session)
            : new GrpcTransport(options.Tls, options.TlsNames, null, session);

    private (WriteOptions Options, CallSafety Safety) Prepare(WriteOptions given)
    {
        if (given.IdempotencyKey is { } key)
        {
            CheckKey(key);
            return (given, CallSafety.WriteWithKey);
        }

        return options.AddIdempotencyKeys ? (given with { IdempotencyKey = NewKey() }, CallSafety.WriteWithKey) : (given, CallSafety.WriteOnce);
    }

    internal LutraClientOptions Options => options;

    /// <summary>Whether the server in use is etcd, judging by its last response.</summary>
    internal bool UsesEtcd => endpoints[health.Preferred] is GrpcEndpoint { HasAnsweredAsEtcd: true };

    internal ValueTask<Alarm[]> AlarmAsync(AlarmAction action, Alarm alarm, CancellationToken cancellationToken) => calls.RunAsync(
        CallSafety.Read,
        (endpoint, stop) => endpoint is GrpcEndpoint grpc
            ? grpc.AlarmAsync(action, alarm, stop)
            : throw new LutraException(LutraError.InvalidArgument, "Alarms need the transport grpc."),
        cancellationToken);

    /// <summary>Calls a route that etcd lacks, whatever the transport.</summary>
    internal ValueTask<T> CallRestAsync<T>(
        CallSafety safety, Func<Rest.RestEndpoint, CancellationToken, ValueTask<T>> call, CancellationToken cancellationToken) =>
        calls.RunAsync(
            safety,
            (endpoint, stop) => endpoint is GrpcEndpoint grpc ? grpc.CallRestAsync(call, stop) : call((Rest.RestEndpoint)endpoint, stop),
            cancellationToken);

    private string NewKey()
    {
        var bytes = new byte[GeneratedKeyBytes];
        options.Random.NextBytes(bytes);
        return Convert.ToHexStringLower(bytes);
    }

    private static void CheckKey(string key)
    {
        var size = Encoding.UTF8.GetByteCount(key);
        if (size is 0 || key.Any(char.IsControl) || key.Trim().Length != key.Length)
            throw new LutraException(LutraError.InvalidArgument, "An idempotency key must not be empty, contain control characters, or start or end with a space.");
        if (size > WriteOptions.IdempotencyKeyBytesMax)
            throw new LutraException(LutraError.TooLarge, string.Create(
                CultureInfo.InvariantCulture, $"The idempotency key has {size} bytes; the limit is {WriteOptions.IdempotencyKeyBytesMax} bytes and is not configurable."));
    }
}
