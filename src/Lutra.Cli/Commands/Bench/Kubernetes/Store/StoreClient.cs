using System.Diagnostics;
using Google.Protobuf;
using Lutra.Cli.Client;
using Lutra.Cli.Commands.Bench.Kubernetes.Results;
using Lutra.Client.Grpc;
using Lutra.Client.Login;
using Lutra.Protocol.Etcd;

namespace Lutra.Cli.Commands.Bench.Kubernetes.Store;

/// <summary>
/// The connection of one API server for one kind. Repeats a failed call at the next endpoint, and throws <see cref="LutraException"/> if
/// the store refuses the call or keeps failing.
/// </summary>
/// <param name="first">Chooses the first endpoint.</param>
internal sealed class StoreClient(StoreAccess access, TimeSpan patience, Measurements measured, int first) : IDisposable
{
    public const string RangeMethod = "etcdserverpb.KV/Range";

    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(25), LongestPause = TimeSpan.FromMilliseconds(400);

    private readonly Lazy<GrpcChannel>[] channels =
    [
        .. access.Endpoints.Select(endpoint =>
            new Lazy<GrpcChannel>(() => GrpcTransport.OpenChannel(endpoint, access.Tls, ClientTlsFlags.Names, access.Login))),
    ];
    private int current = first % access.Endpoints.Count;

    /// <returns>The reply, and whether an earlier attempt may have been applied.</returns>
    public async ValueTask<(TxnResponse Reply, bool WasRepeated)> TransactAsync(TxnRequest request, CancellationToken cancellationToken)
    {
        var attempts = 0;
        var reply = await RepeatAsync(
            (channel, ending) =>
            {
                attempts++;
                return channel.CallAsync("etcdserverpb.KV/Txn", request, TxnResponse.Parser, ending);
            },
            isLong: false,
            cancellationToken);
        measured.SawTerm(reply.Header.RaftTerm);
        return (reply, attempts > 1);
    }

    public ValueTask<RangeResponse> RangeAsync(RangeRequest request, CancellationToken cancellationToken) =>
        CallAsync(RangeMethod, request, RangeResponse.Parser, isLong: request.CountOnly, cancellationToken);

    public async ValueTask<long> RevisionAsync(ByteString key, CancellationToken cancellationToken) => (await RangeAsync(Requests.Get(key), cancellationToken)).Header.Revision;

    public ValueTask<StatusResponse> StatusAsync(CancellationToken cancellationToken) =>
        CallAsync("etcdserverpb.Maintenance/Status", new StatusRequest(), StatusResponse.Parser, isLong: false, cancellationToken);

    public async ValueTask<long> GrantAsync(TimeSpan life, CancellationToken cancellationToken) => (await CallAsync(
        "etcdserverpb.Lease/LeaseGrant", new LeaseGrantRequest { TTL = (long)Math.Ceiling(life.TotalSeconds) }, LeaseGrantResponse.Parser, isLong: false, cancellationToken)).ID;

    public ValueTask<TReply> CallAsync<TReply>(string method, IMessage request, MessageParser<TReply> parser, bool isLong, CancellationToken cancellationToken)
        where TReply : class, IMessage<TReply> => RepeatAsync((channel, ending) => channel.CallAsync(method, request, parser, ending), isLong, cancellationToken);

    /// <param name="isLong">The call may take more than the usual timeout.</param>
    public async ValueTask<T> RepeatAsync<T>(Func<GrpcChannel, CancellationToken, ValueTask<T>> attempt, bool isLong, CancellationToken cancellationToken)
    {
        var started = Stopwatch.GetTimestamp();
        var timeout = isLong && patience > access.Timeout ? patience : access.Timeout;
        for (var pause = FirstPause; ; pause = pause < LongestPause ? 2 * pause : pause)
        {
            var at = Volatile.Read(ref current);
            var login = access.Login?.LoginAt(access.Endpoints[at]);
            LutraException failure;
            using (var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken))
            {
                ending.CancelAfter(timeout);
                try
                {
                    return await attempt(channels[at].Value, ending.Token);
                }
                catch (Exception failed) when (failed is GrpcException or LutraException or OperationCanceledException)
                {
                    cancellationToken.ThrowIfCancellationRequested();
                    failure = Explain(failed, access.Endpoints[at].Authority, timeout);
                }
            }

            var needsLogin = access.Login is not null && LoginSession.IsOver(failure.Error);
            if (needsLogin)
                access.Login!.Forget(access.Endpoints[at], login);
            var isDown = failure.Error is LutraError.Unavailable or LutraError.OutcomeUnknown or LutraError.Stopped;
            if (!(isDown || needsLogin || failure.Error == LutraError.Overloaded) || Stopwatch.GetElapsedTime(started) > patience)
                throw failure;
            measured.Retried(failure.Message);
            if (isDown)
                Interlocked.CompareExchange(ref current, (at + 1) % channels.Length, at);
            await Task.Delay(pause, cancellationToken);
        }
    }

    public void Dispose()
    {
        foreach (var channel in channels.Where(channel => channel.IsValueCreated))
            channel.Value.Dispose();
    }

    private static LutraException Explain(Exception failed, string endpoint, TimeSpan timeout) => failed switch
    {
        LutraException known => known,
        GrpcException call => GrpcErrors.ToException(call, isWrite: false, endpoint),
        _ => new LutraException(LutraError.Unavailable, $"{endpoint} did not respond within {Output.Plural.Of((long)timeout.TotalSeconds, "second")}."),
    };
}
