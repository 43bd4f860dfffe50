using Lutra.Server.Transport.Http2;
using Lutra.Server.Transport.Tls;

namespace Lutra.Server.Etcd.Grpc;

/// <summary>The HTTP/2 stream of one call.</summary>
/// <param name="certificate">Null without TLS.</param>
internal sealed class GrpcStream(GrpcServer server, Http2Connection connection, RequestHead head, CallerCertificate? certificate)
    : Http2Stream(connection, head)
{
    public CallerCertificate? Certificate => certificate;

    public string Path => Head.Path;

    /// <summary>Null if there is none at this path.</summary>
    public EtcdMethod? Method { get; } = server.Find(head.Path);

    /// <summary>Whether long-running calls had taken all but the <see cref="ConnectionLimits.ShortCallStreams"/> when it began.</summary>
    public bool MustBeShort { get; } = connection.Streams.LongRunning >= connection.Limits.StreamsMax - ConnectionLimits.ShortCallStreams;

    public override bool IsLongRunning => Method is { IsShort: false };

    protected override bool ReturnsAfterResponse => true;

    protected override bool StartsInline => Method is { BeginsAtOnce: true };

    /// <inheritdoc cref="RequestHead.Find"/>
    public string? Find(string name) => Head.Find(name);

    protected override Task HandleAsync() => server.AnswerAsync(this);
}
