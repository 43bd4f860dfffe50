using System.Diagnostics;
using Google.Protobuf;
using Lutra.Client.Grpc;
using Lutra.Client.Login;
using Lutra.Node.Model;
using Lutra.Node.Model.Options;
using Lutra.Protocol.Etcd;
using V3 = Lutra.Protocol.Etcd;

namespace Lutra.Standby;

/// <summary>
/// All calls to one member of the source; <c>docs/etcd/following.md</c> lists their costs.
/// Each throws <see cref="LutraException"/> if it fails or times out. Thread-safe.
/// </summary>
internal sealed class SourceMember : IDisposable
{
    private const string Kv = "etcdserverpb.KV/", Lease = "etcdserverpb.Lease/", Maintenance = "etcdserverpb.Maintenance/";

    private const long QuickHashBytesMax = 32 * 1024 * 1024;
    private const int WatchBufferBytes = 64 * 1024;

    // Calls that wait for a majority, calls that return much, and the hash, which reads the whole store.
    private static readonly TimeSpan ShortTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan LongTimeout = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan HashTimeout = TimeSpan.FromMinutes(30);

    // etcd applies no write while it hashes, so other calls to that member wait for the hash, up to this long.
    private static readonly TimeSpan HashStallMax = TimeSpan.FromMinutes(5);

    private readonly FollowSettings settings;
    private readonly Lock gate = new();

    // Each login costs the member a hash of the password.
    private readonly SourceBackoff logins = new(TimeSpan.FromSeconds(1), TimeSpan.FromMinutes(1));
    private (string Message, long At) failedLogin;
    private volatile SourceChannel channel;
    private volatile V3.StatusResponse status = new();
    private int hashes;

    /// <exception cref="Tls.TlsException">A certificate or key file is invalid.</exception>
    public SourceMember(Uri endpoint, FollowSettings settings)
    {
        (Endpoint, this.settings) = (endpoint, settings);
        channel = new SourceChannel(endpoint, settings, HashStallMax);
    }

    /// <summary>The lowest key, which is also the end of a range that has no end.</summary>
    public static ByteString FirstKey { get; } = ByteString.CopyFrom(0);

    /// <summary>How often the member was asked for a token.</summary>
    public int Logins => channel.Login?.Logins ?? 0;

    public Uri Endpoint { get; }

    /// <summary>The last status, on which the following properties rest; empty before the first.</summary>
    public V3.StatusResponse Status => status;

    /// <summary>Also true of an only member. While it stalls, the writes of all clients wait.</summary>
    public bool Leads => Status is var last && last.Leader == last.Header?.MemberId;

    /// <summary>Whether it may be asked for a hash that no operator has requested. Lutra's hash delays no write.</summary>
    public bool AffordsHash => channel.IsLutra || !Leads || Status.DbSizeInUse is > 0 and <= QuickHashBytesMax;

    private string Name => Endpoint.Authority;

    private string LoginAdvice => settings.UserFile is null
        ? $"Correct {settings.Names[OptionTable.FollowUser]} and restart the node."
        : $"Correct the file {settings.UserFile}; no restart is needed.";

    private bool IsHashing => Volatile.Read(ref hashes) > 0;

    /// <summary>Whether a watch that lacks this much costs the member less than a snapshot.</summary>
    public bool AffordsBacklog(long revisions, long bytes) =>
        channel.IsLutra || (revisions <= SourceStatus.BacklogMax(Status) && bytes <= SourceStatus.BacklogBytesMax(Status));

    /// <summary>A linearizable read. Afterwards the member has applied everything that was committed before.</summary>
    public async Task<SourcePosition> PositionAsync(CancellationToken stop)
    {
        var request = new V3.RangeRequest { Key = FirstKey, CountOnly = true };
        var header = (await CallAsync(Kv + "Range", request, V3.RangeResponse.Parser, ShortTimeout, stop)).Header;
        return header is { Revision: > 0 }
            ? new SourcePosition(header.ClusterId, header.Revision)
            : throw new LutraException(LutraError.Unavailable, $"{Name} sent a response without a revision.");
    }

    /// <summary>The status follows the read, so it has the alarms that were raised before the call.</summary>
    public async Task<SourcePosition> PositionWithAlarmsAsync(CancellationToken stop) =>
        await PositionAsync(stop) with { Alarms = SourceStatus.CorruptAlarms(await StatusAsync(stop)) };

    public Task<V3.RangeResponse> RangeAsync(V3.RangeRequest request, CancellationToken stop) =>
        CallAsync(Kv + "Range", request, V3.RangeResponse.Parser, LongTimeout, stop);

    public Task<V3.TxnResponse> TransactAsync(V3.TxnRequest request, CancellationToken stop) =>
        CallAsync(Kv + "Txn", request, V3.TxnResponse.Parser, LongTimeout, stop);

    public Task<V3.LeaseLeasesResponse> LeasesAsync(CancellationToken stop) =>
        CallAsync(Lease + "LeaseLeases", new V3.LeaseLeasesRequest(), V3.LeaseLeasesResponse.Parser, LongTimeout, stop);

    /// <summary>0 if the lease has ended.</summary>
    public async Task<long> GrantedTtlAsync(long lease, CancellationToken stop)
    {
        var request = new V3.LeaseTimeToLiveRequest { ID = lease };
        return (await CallAsync(Lease + "LeaseTimeToLive", request, V3.LeaseTimeToLiveResponse.Parser, ShortTimeout, stop)).GrantedTTL;
    }

    /// <summary>Only if <see cref="SourceCluster.HasAuthStatus"/>: the call enters the log, where it crashes members of 3.4.</summary>
    public Task<V3.AuthStatusResponse> AuthStatusAsync(CancellationToken stop) =>
        CallAsync("etcdserverpb.Auth/AuthStatus", new V3.AuthStatusRequest(), V3.AuthStatusResponse.Parser, ShortTimeout, stop);

    /// <summary>Lists or reads users or roles.</summary>
    public Task<T> ReadAccountsAsync<T>(Func<GrpcUsers, CancellationToken, ValueTask<T>> read, CancellationToken stop) =>
        CallAsync((calls, either) => read(new GrpcUsers(calls), either), ShortTimeout, stop);

    /// <summary>Needs no majority.</summary>
    public async Task<V3.StatusResponse> StatusAsync(CancellationToken stop) =>
        status = await CallAsync(Maintenance + "Status", new V3.StatusRequest(), V3.StatusResponse.Parser, ShortTimeout, stop);

    public Task<V3.MemberListResponse> MembersAsync(CancellationToken stop) =>
        CallAsync("etcdserverpb.Cluster/MemberList", new V3.MemberListRequest(), V3.MemberListResponse.Parser, ShortTimeout, stop);

    /// <inheritdoc cref="SourceChannel.ClusterVersionAsync"/>
    public Task<Version?> ClusterVersionAsync(CancellationToken stop) => channel.ClusterVersionAsync(ShortTimeout, stop);

    /// <param name="revision">0: the newest.</param>
    public async Task<V3.HashKVResponse> HashAsync(long revision, CancellationToken stop)
    {
        Interlocked.Increment(ref hashes);
        try
        {
            var request = new V3.HashKVRequest { Revision = revision };
            return await CallAsync(Maintenance + "HashKV", request, V3.HashKVResponse.Parser, HashTimeout, stop);
        }
        finally
        {
            Interlocked.Decrement(ref hashes);
        }
    }

    /// <summary>Lists, raises or disarms the alarm CORRUPT, and returns the member ids of the response.</summary>
    public async Task<ulong[]> CorruptAlarmAsync(V3.AlarmRequest.Types.AlarmAction action, ulong member, CancellationToken stop)
    {
        var request = new V3.AlarmRequest { Action = action, MemberID = member, Alarm = V3.AlarmType.Corrupt };
        var response = await CallAsync(Maintenance + "Alarm", request, V3.AlarmResponse.Parser, ShortTimeout, stop);
        return [.. response.Alarms.Where(alarm => alarm.Alarm == V3.AlarmType.Corrupt).Select(alarm => alarm.MemberID)];
    }

    /// <summary>Whether the member refuses to revoke a lease that does not exist.</summary>
    public async Task<bool> IsFrozenAsync(CancellationToken stop)
    {
        try
        {
            var request = new V3.LeaseRevokeRequest { ID = Random.Shared.NextInt64(1, long.MaxValue) };
            await CallAsync(Lease + "LeaseRevoke", request, V3.LeaseRevokeResponse.Parser, ShortTimeout, stop);
            return false;
        }
        catch (LutraException refused) when (refused.Error is LutraError.Corrupt or LutraError.LeaseNotFound)
        {
            return refused.Error == LutraError.Corrupt;
        }
    }

    /// <summary>Passes the bytes of a watch on all keys to <paramref name="write"/>. Ends only with an exception.</summary>
    public async Task WatchAsync(long from, Action<ReadOnlyMemory<byte>> write, CancellationToken stop)
    {
        await using var call = channel.Calls.Open("etcdserverpb.Watch/Watch", V3.WatchResponse.Parser, GrpcMetadata.LeaderRequired, stop);

        // etcd measures a fragment again for each event that it adds, which takes it a minute for a large deletion.
        var create = new V3.WatchCreateRequest { Key = FirstKey, RangeEnd = FirstKey, StartRevision = from, Fragment = channel.IsLutra };
        await call.SendAsync(new V3.WatchRequest { CreateRequest = create }, stop);
        try
        {
            for (var buffer = new byte[WatchBufferBytes]; await call.ReadBytesAsync(buffer, stop) is > 0 and var count;)
                write(buffer.AsMemory(0, count));
        }
        catch (GrpcException failure)
        {
            throw failure.Status == (int)GrpcStatusCode.ResourceExhausted && !channel.IsLutra
                ? new CopyNeededException("The source's changes are too large for a watch.")
                : GrpcErrors.ToException(failure, isWrite: false, Name);
        }

        throw new LutraException(LutraError.Unavailable, $"{Name} closed the watch.");
    }

    /// <summary>Passes each piece of a snapshot to <paramref name="write"/>, with the number of bytes that remain.</summary>
    public async Task SnapshotAsync(Action<ReadOnlyMemory<byte>, ulong> write, CancellationToken stop)
    {
        await using var call = channel.Calls.Open(Maintenance + "Snapshot", V3.SnapshotResponse.Parser, default, stop);
        await call.SendAsync(new V3.SnapshotRequest(), stop);
        call.Complete();

        // Lutra reads its whole store before the first piece.
        for (var timeout = HashTimeout; await WithTimeoutAsync(NextAsync, timeout, stop) is { } piece; timeout = LongTimeout)
            write(piece.Blob.Memory, piece.RemainingBytes);

        async ValueTask<V3.SnapshotResponse?> NextAsync(CancellationToken either)
        {
            try
            {
                return await call.ReadAsync(either);
            }
            catch (GrpcException failure)
            {
                throw GrpcErrors.ToException(failure, isWrite: false, Name);
            }
        }
    }

    public void Dispose() => channel.Dispose();

    private Task<T> CallAsync<T>(string method, IMessage request, MessageParser<T> parser, TimeSpan timeout, CancellationToken stop)
        where T : class, IMessage<T> =>
        CallAsync((calls, either) => calls.ReadAsync(method, request, parser, static reply => reply, either), timeout, stop);

    private async Task<T> CallAsync<T>(Func<EtcdConnection, CancellationToken, ValueTask<T>> call, TimeSpan timeout, CancellationToken stop)
    {
        try
        {
            lock (gate)
            {
                if (Stopwatch.GetElapsedTime(failedLogin.At) < logins.Delay)
                    throw new LutraException(LutraError.LoginFailed, $"{failedLogin.Message} {LoginAdvice}");
            }

            var reply = await WithLoginAsync(channel, call, timeout, stop);
            logins.Reset();
            return reply;
        }
        catch (LutraException failure) when (failure.Error is LutraError.Unavailable or LutraError.LoginFailed or LutraError.Denied)
        {
            Recover(failure);
            throw;
        }
    }

    /// <summary>Delays the next login after one has failed, and reconnects if the files of credentials have changed.</summary>
    private void Recover(LutraException failure)
    {
        lock (gate)
        {
            if (failure.Error == LutraError.LoginFailed && Stopwatch.GetElapsedTime(failedLogin.At) >= logins.Delay)
            {
                failedLogin = (failure.Message, Stopwatch.GetTimestamp());
                logins.Grow();
            }

            if (channel is not { HasOldCredentials: true } old)
                return;
            try
            {
                channel = new SourceChannel(Endpoint, settings, HashStallMax);
            }
            catch (Exception invalid) when (invalid is Tls.TlsException or LutraException)
            {
                throw new LutraException(failure.Error, $"{failure.Message} {invalid.Message}", failure);
            }

            old.Dispose();
            logins.Reset();
        }
    }

    private async Task<T> WithLoginAsync<T>(
        SourceChannel used, Func<EtcdConnection, CancellationToken, ValueTask<T>> call, TimeSpan timeout, CancellationToken stop)
    {
        var login = used.Login?.LoginAt(Endpoint);
        try
        {
            return await WithTimeoutAsync(either => call(used.Calls, either), timeout, stop);
        }
        catch (LutraException refused) when (LoginSession.IsOver(refused.Error))
        {
            if (used.Login is null)
            {
                throw new LutraException(
                    refused.Error, $"{Name} requires a user with the role root: set {settings.Names[OptionTable.FollowUser]}.");
            }

            used.Login.Forget(Endpoint, login);
            return await WithTimeoutAsync(either => call(used.Calls, either), timeout, stop);
        }
    }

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
            throw new LutraException(LutraError.Unavailable, $"The request to {Name} timed out.");
        }
        catch (ObjectDisposedException)
        {
            throw new LutraException(LutraError.Unavailable, $"The connection to {Name} was replaced.");
        }
    }
}
