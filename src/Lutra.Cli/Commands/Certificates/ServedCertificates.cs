using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Lutra.Client;
using Lutra.Protocol.Operators;
using Lutra.Tls;

namespace Lutra.Cli.Commands.Certificates;

/// <summary>The part of <c>lutra doctor</c> that a node cannot do, because it does not know the root that its clients trust.</summary>
internal static class ServedCertificates
{
    /// <summary>Finds the endpoints whose certificate an <see cref="OrdinaryClient"/> refuses. Ignores silent ones.</summary>
    public static async Task<IEnumerable<Finding>> CheckAsync(
        IEnumerable<string> endpoints, ClientTlsOptions? tls, TimeSpan patience, CancellationToken cancellationToken)
    {
        if (tls is not { SkipVerification: false, Files.TrustedCaFile: { } file } || CertificateFile.All(file) is not { Count: > 0 } cas)
            return [];
        using var late = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        late.CancelAfter(patience);
        var secure = endpoints.Select(endpoint => Endpoints.Parse(endpoint, "https")).Where(url => url.Scheme == "https").Distinct();
        return (await Task.WhenAll(secure.Select(url => CheckAsync(url, tls, cas, late.Token)))).OfType<Finding>();
    }

    private static async Task<Finding?> CheckAsync(Uri url, ClientTlsOptions tls, X509Certificate2Collection cas, CancellationToken late)
    {
        string? fault = null;
        var options = tls.Load();
        options.TargetHost = url.IdnHost;
        options.AllowTlsResume = false;

        // The chain must be that which the server has sent, without the intermediates of this machine.
        options.CertificateChainPolicy = CertificateTrust.Policy([]);
        options.RemoteCertificateValidationCallback = (_, shown, chain, _) => shown is X509Certificate2 certificate
            && (fault = OrdinaryClient.FaultOf(certificate, chain?.ChainPolicy.ExtraStore ?? [], cas, url.IdnHost)) is null;
        try
        {
            using var socket = await HostConnector.ConnectAsync(url.IdnHost, url.Port, _ => { }, late);
            await using var stream = new SslStream(new NetworkStream(socket));
            await stream.AuthenticateAsClientAsync(options, late);
        }
        catch (Exception failure) when (failure is IOException or SocketException or AuthenticationException or OperationCanceledException)
        {
            // Either the certificate was refused, or there was none to judge.
        }

        return fault is null ? null : new Finding(
            "certificate_refused", url.Authority, FindingLevel.Warning, $"Ordinary clients refuse the certificate of {url.Authority}.",
            $"For a client that trusts only the root of {tls.Files.TrustedCaFile}, {fault}. Replace the node's certificate with one that "
            + "is followed by its intermediates, and has its host as an alternative name. That needs no restart.");
    }
}
