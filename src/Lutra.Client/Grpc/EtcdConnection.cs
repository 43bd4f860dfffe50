using Google.Protobuf;
using Lutra.Protocol.Http;
using V3 = Lutra.Protocol.Etcd;

namespace Lutra.Client.Grpc;

/// <summary>Sends calls of etcd's API to one server and turns their failures into <see cref="LutraException"/>s.</summary>
internal sealed class EtcdConnection(GrpcChannel channel, string name)
{
    /// <summary>Works without a user on Lutra and etcd.</summary>
    public const string HealthCheck = "grpc.health.v1.Health/Check";

    private static readonly string IdempotencyKey = LutraHeaders.IdempotencyKey.ToLowerInvariant();

    /// <summary>The server's address, for messages.</summary>
    public string Name => name;

    public async ValueTask<TResult> ReadAsync<TReply, TResult>(
        string method, IMessage request, MessageParser<TReply> parser, Func<TReply, TResult> read, CancellationToken cancellationToken)
        where TReply : class, IMessage<TReply>
    {
        var reply = await CallAsync(method, request, parser, default, isWrite: false, cancellationToken).ConfigureAwait(false);
        return Parse(reply, read, isWrite: false);
    }

    /// <summary>Rejects idempotency keys for etcd, which would ignore them and do a repeated write twice.</summary>
    public async ValueTask<TResult> WriteAsync<TReply, TResult>(
        string method, IMessage request, MessageParser<TReply> parser, Func<TReply, TResult> read, WriteOptions options, CancellationToken cancellationToken)
        where TReply : class, IMessage<TReply>
    {
        var metadata = default(GrpcMetadata);
        if (options.IdempotencyKey is { } key)
        {
            if (!await IsLutraAsync(cancellationToken).ConfigureAwait(false))
                throw Refuse("does not support idempotency keys; omit the key");
            metadata = new GrpcMetadata(IdempotencyKey, key);
        }

        var reply = await CallAsync(method, request, parser, metadata, isWrite: true, cancellationToken).ConfigureAwait(false);
        return Parse(reply, read, isWrite: true);
    }

    public bool IsDegraded => channel.IsDegraded;

    public bool HasAnsweredAsEtcd => channel.IsLutra == false;

    /// <summary>
    /// Whether the server is Lutra rather than etcd. Every response header says so; if there was none yet, this sends a health check.
    /// </summary>
    public async ValueTask<bool> IsLutraAsync(CancellationToken cancellationToken)
    {
        if (channel.IsLutra is null)
            await PingAsync(cancellationToken).ConfigureAwait(false);
        return channel.IsLutra ?? false;
    }

    /// <summary>Sends a health check. Any response will do.</summary>
    public async ValueTask PingAsync(CancellationToken cancellationToken)
    {
        try
        {
            await channel.CallAsync(HealthCheck, new V3.HealthCheckRequest(), V3.HealthCheckResponse.Parser, cancellationToken).ConfigureAwait(false);
        }
        catch (GrpcException failure) when (!failure.IsAnswer)
        {
            throw GrpcErrors.ToException(failure, isWrite: false, name);
        }
        catch (GrpcException)
        {
            // The server answered.
        }
    }

    /// <summary>The error for a request that etcd does not support.</summary>
    public LutraException Refuse(string why) => new(LutraError.InvalidArgument, $"{name} is etcd, which {why}.");

    public GrpcStream<TReply> Open<TReply>(string method, MessageParser<TReply> parser, GrpcMetadata metadata, CancellationToken cancellationToken)
        where TReply : class, IMessage<TReply> => channel.Open(method, parser, metadata, cancellationToken);

    /// <summary>The next message of a read-only stream. Throws if the server ended it.</summary>
    public async ValueTask<TReply> NextAsync<TReply>(GrpcStream<TReply> call, CancellationToken cancellationToken)
        where TReply : class, IMessage<TReply>
    {
        try
        {
            return await call.ReadAsync(cancellationToken).ConfigureAwait(false) ?? throw new LutraException(LutraError.Unavailable, $"{name} closed the stream.");
        }
        catch (GrpcException failure)
        {
            throw GrpcErrors.ToException(failure, isWrite: false, name);
        }
    }

    /// <summary>Converts a reply. Throws if it is invalid.</summary>
    public TResult Parse<TReply, TResult>(TReply reply, Func<TReply, TResult> read, bool isWrite)
    {
        try
        {
            return read(reply);
        }
        catch (FormatException broken)
        {
            throw isWrite
                ? new LutraException(LutraError.OutcomeUnknown, $"{name} sent an invalid response: the write may or may not have been applied.", broken)
                : new LutraException(LutraError.Unavailable, $"{name} sent an invalid response.", broken);
        }
    }

    private async ValueTask<TReply> CallAsync<TReply>(
        string method, IMessage request, MessageParser<TReply> parser, GrpcMetadata metadata, bool isWrite, CancellationToken cancellationToken)
        where TReply : class, IMessage<TReply>
    {
        try
        {
            return await channel.CallAsync(method, request, parser, metadata, cancellationToken).ConfigureAwait(false);
        }
        catch (GrpcException failure)
        {
            throw GrpcErrors.ToException(failure, isWrite, name);
        }
    }
}
