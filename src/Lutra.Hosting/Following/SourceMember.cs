using System.Runtime.CompilerServices;
using Google.Protobuf;
using Lutra.Client.Grpc;
using Lutra.Client.Login;
using Lutra.Node;
using Lutra.Protocol;
using Pb = Lutra.Protocol.Etcd;

namespace Lutra.Hosting.Following;

/// <summary>
/// The calls to one member of the source. Each throws <see cref="LutraException"/> if it fails or times out. Thread-safe.
/// </summary>
internal sealed class SourceMember : IDisposable
{
    private const string Kv = "etcdserverpb.KV/", Lease = "etcdserverpb.Lease/", Maintenance = "etcdserverpb.Maintenance/";

    // Calls that wait for a majority, calls that return much, and the hash, which reads the whole store.
    private static readonly TimeSpan ShortTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan LongTimeout = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan HashTimeout = TimeSpan.FromMinutes(30);

    // etcd applies no write while it hashes, so other calls to that member wait for the hash, up to this long.
    private static readonly TimeSpan HashStallMax = TimeSpan.FromMinutes(5);

    private readonly Uri endpoint;
    private readonly LoginSession? session;
    private readonly OptionNames names;
    private readonly GrpcChannel channel;
    private readonly EtcdConnection connection;
    private volatile bool alarmsDropAuth;
    private int hashes;

    /// <exception cref="Tls.TlsException">A certificate or key file is invalid.</exception>
    public SourceMember(Uri endpoint, FollowSettings settings)
    {
        (this.endpoint, names) = (endpoint, settings.Names);
        session = settings.User is { } user ? new LoginSession(user) { Timeout = HashStallMax } : null;
        channel = GrpcTransport.OpenChannel(
            endpoint, settings.Tls,
            new(names[OptionTable.FollowCaCert], names[OptionTable.FollowCert], names[OptionTable.FollowKey]),
            session, sendsLutraHeaders: true);
        connection = new EtcdConnection(channel, endpoint.Authority);
    }

    /// <summary>The lowest key, which is also the end of a range that has no end.</summary>
    public static ByteString FirstKey { get; } = ByteString.CopyFrom(0);

    /// <summary>How often the member was asked for a token.</summary>
    public int Logins => session?.Logins ?? 0;

    /// <summary><see cref="SourceStatus.AlarmsDropAuth"/> of the last status.</summary>
    public bool AlarmsDropAuth => alarmsDropAuth;

    private bool IsHashing => Volatile.Read(ref hashes) > 0;

    /// <summary>A linearizable read. Afterwards the member has applied everything that was committed before.</summary>
    public async Task<SourcePosition> PositionAsync(CancellationToken stop)
    {
        var request = new Pb.RangeRequest { Key = FirstKey, CountOnly = true };
        var header = (await CallAsync(Kv + "Range", request, Pb.RangeResponse.Parser, ShortTimeout, stop)).Header;
        return header is { Revision: > 0 }
            ? new SourcePosition(header.ClusterId, header.Revision)
            : throw new LutraException(LutraError.Unavailable, $"{connection.Name} sent a response without a revision.");
    }

    /// <summary>The status follows the read, so it has the alarms that were raised before the call.</summary>
    public async Task<SourcePosition> PositionWithAlarmsAsync(CancellationToken stop) =>
        await PositionAsync(stop) with { Alarms = SourceStatus.CorruptAlarms(await StatusAsync(stop)) };

    public Task<Pb.RangeResponse> RangeAsync(Pb.RangeRequest request, CancellationToken stop) =>
        CallAsync(Kv + "Range", request, Pb.RangeResponse.Parser, LongTimeout, stop);

    public Task<Pb.TxnResponse> TransactAsync(Pb.TxnRequest request, CancellationToken stop) =>
        CallAsync(Kv + "Txn", request, Pb.TxnResponse.Parser, LongTimeout, stop);

    public Task<Pb.LeaseLeasesResponse> LeasesAsync(CancellationToken stop) =>
        CallAsync(Lease + "LeaseLeases", new Pb.LeaseLeasesRequest(), Pb.LeaseLeasesResponse.Parser, LongTimeout, stop);

    /// <summary>0 if the lease has ended.</summary>
    public async Task<long> GrantedTtlAsync(long lease, CancellationToken stop)
    {
        var request = new Pb.LeaseTimeToLiveRequest { ID = lease };
        return (await CallAsync(Lease + "LeaseTimeToLive", request, Pb.LeaseTimeToLiveResponse.Parser, ShortTimeout, stop)).GrantedTTL;
    }

    /// <summary>Null before etcd 3.5.</summary>
    public async Task<Pb.AuthStatusResponse?> AuthStatusAsync(CancellationToken stop)
    {
        try
        {
            return await CallAsync(
                "etcdserverpb.Auth/AuthStatus", new Pb.AuthStatusRequest(), Pb.AuthStatusResponse.Parser, ShortTimeout, stop);
        }
        catch (LutraException refused) when (refused.InnerException is GrpcException { Status: (int)GrpcStatusCode.Unimplemented })
        {
            return null;
        }
    }

    /// <summary>Needs no majority.</summary>
    public async Task<Pb.StatusResponse> StatusAsync(CancellationToken stop)
    {
        var status = await CallAsync(Maintenance + "Status", new Pb.StatusRequest(), Pb.StatusResponse.Parser, ShortTimeout, stop);
        alarmsDropAuth = SourceStatus.AlarmsDropAuth(status);
        return status;
    }

    /// <param name="revision">0: the newest.</param>
    public async Task<Pb.HashKVResponse> HashAsync(long revision, CancellationToken stop)
    {
        Interlocked.Increment(ref hashes);
        try
        {
            var request = new Pb.HashKVRequest { Revision = revision };
            return await CallAsync(Maintenance + "HashKV", request, Pb.HashKVResponse.Parser, HashTimeout, stop);
        }
        finally
        {
            Interlocked.Decrement(ref hashes);
        }
    }

    /// <summary>Lists, raises or disarms the alarm CORRUPT, and returns the member ids of the response.</summary>
    public async Task<ulong[]> CorruptAlarmAsync(Pb.AlarmRequest.Types.AlarmAction action, ulong member, CancellationToken stop)
    {
        var request = new Pb.AlarmRequest { Action = action, MemberID = member, Alarm = Pb.AlarmType.Corrupt };
        var response = await CallAsync(Maintenance + "Alarm", request, Pb.AlarmResponse.Parser, ShortTimeout, stop);
        return [.. response.Alarms.Where(alarm => alarm.Alarm == Pb.AlarmType.Corrupt).Select(alarm => alarm.MemberID)];
    }

    /// <summary>Whether the member refuses to revoke a lease that does not exist.</summary>
    public async Task<bool> IsFrozenAsync(CancellationToken stop)
    {
        try
        {
            var request = new Pb.LeaseRevokeRequest { ID = Random.Shared.NextInt64(1, long.MaxValue) };
            await CallAsync(Lease + "LeaseRevoke", request, Pb.LeaseRevokeResponse.Parser, ShortTimeout, stop);
            return false;
        }
        catch (LutraException refused) when (refused.Error is LutraError.Corrupt or LutraError.LeaseNotFound)
        {
            return refused.Error == LutraError.Corrupt;
        }
    }

    /// <summary>All changes from a revision on, until the connection ends. The last response may say that it was compacted.</summary>
    public async IAsyncEnumerable<Pb.WatchResponse> WatchAsync(long from, [EnumeratorCancellation] CancellationToken stop)
    {
        await using var call = connection.Open("etcdserverpb.Watch/Watch", Pb.WatchResponse.Parser, GrpcMetadata.LeaderRequired, stop);
        var create = new Pb.WatchCreateRequest { Key = FirstKey, RangeEnd = FirstKey, StartRevision = from, Fragment = true };
        await call.SendAsync(new Pb.WatchRequest { CreateRequest = create }, stop);
        while (true)
        {
            var response = await connection.NextAsync(call, stop);
            if (response is { Canceled: true, CompactRevision: 0 })
                throw new LutraException(LutraError.Unavailable, $"{connection.Name} cancelled the watch: {response.CancelReason}.");
            yield return response;
        }
    }

    /// <summary>Passes each piece of a snapshot to <paramref name="write"/>, with the number of bytes that remain.</summary>
    public async Task SnapshotAsync(Action<ReadOnlyMemory<byte>, ulong> write, CancellationToken stop)
    {
        await using var call = connection.Open(Maintenance + "Snapshot", Pb.SnapshotResponse.Parser, default, stop);
        await call.SendAsync(new Pb.SnapshotRequest(), stop);
        call.Complete();

        // Lutra reads its whole store before the first piece.
        for (var timeout = HashTimeout; await WithTimeoutAsync(NextAsync, timeout, stop) is { } piece; timeout = LongTimeout)
            write(piece.Blob.Memory, piece.RemainingBytes);

        async ValueTask<Pb.SnapshotResponse?> NextAsync(CancellationToken either)
        {
            try
            {
                return await call.ReadAsync(either);
            }
            catch (GrpcException failure)
            {
                throw GrpcErrors.ToException(failure, isWrite: false, connection.Name);
            }
        }
    }

    public void Dispose() => channel.Dispose();

    private async Task<T> CallAsync<T>(string method, IMessage request, MessageParser<T> parser, TimeSpan timeout, CancellationToken stop)
        where T : class, IMessage<T>
    {
        var login = session?.LoginAt(endpoint);
        try
        {
            return await SendAsync(method, request, parser, timeout, stop);
        }
        catch (LutraException refused) when (LoginSession.IsOver(refused.Error))
        {
            if (session is null)
            {
                throw new LutraException(
                    refused.Error, $"{connection.Name} requires a user with the role root: set {names[OptionTable.FollowUser]}.");
            }

            session.Forget(endpoint, login);
            return await SendAsync(method, request, parser, timeout, stop);
        }
    }

    private Task<T> SendAsync<T>(string method, IMessage request, MessageParser<T> parser, TimeSpan timeout, CancellationToken stop)
        where T : class, IMessage<T> =>
        WithTimeoutAsync(either => connection.ReadAsync(method, request, parser, static reply => reply, either), timeout, stop);

    private async Task<T> WithTimeoutAsync<T>(Func<CancellationToken, ValueTask<T>> call, TimeSpan timeout, CancellationToken stop)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(stop);
        try
        {
            var answer = call(either.Token).AsTask();
            for (var waited = timeout; !answer.IsCompleted; waited += timeout)
            {
                var wasHashing = IsHashing;
                await ((Task)answer).WaitAsync(timeout, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                if (!(wasHashing || IsHashing) || waited >= HashStallMax)
                    break;
            }

            if (!answer.IsCompleted)
                await either.CancelAsync();
            return await answer;
        }
        catch (LutraException) when (stop.IsCancellationRequested)
        {
            // A cancelled login is reported as a failure.
            throw new OperationCanceledException(stop);
        }
        catch (OperationCanceledException) when (!stop.IsCancellationRequested)
        {
            throw new LutraException(LutraError.Unavailable, $"The request to {connection.Name} timed out.");
        }
    }
}
