using Lutra.Node.Admission;
using Lutra.Server.Calls.Auth;
using Lutra.Server.Etcd.Grpc;
using Lutra.Server.Transport.Http2;
using Lutra.Server.Transport.Http2.AspNet;
using Lutra.Server.Transport.Tls;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http.Features;

namespace Lutra.Server.Hosting;

/// <summary>Serves HTTP/2 connections: gRPC calls directly, and all other requests through ASP.NET Core.</summary>
/// <param name="certificates">Null: clients need none.</param>
internal sealed class Http2Server(GrpcServer grpc, AspNetServer others, ConnectionLimits limits, CertificateCheck? certificates, TimeProvider time)
{
    public Task ServeAsync(ConnectionContext transport)
    {
        var certificate = transport.Features.Get<CallerCertificate>();

        // The pipeline explains why a certificate is refused.
        var isRefused = certificate is not null && certificates?.RefusesClient(certificate) == true;
        return new Http2Connection(transport, transport.Features.GetRequiredFeature<ClientAccount>(), limits, Create, time).RunAsync();

        Http2Stream Create(Http2Connection connection, RequestHead head) => !isRefused && GrpcServer.IsCall(head)
            ? new GrpcStream(grpc, connection, head, certificate)
            : new AspNetStream(others, connection, head);
    }
}
