using Lutra.Client.Login;
using Lutra.Tls;

namespace Lutra.Cli.Commands.Bench.Kubernetes.Store;

/// <summary>How the store is reached.</summary>
/// <param name="Timeout">The time for one attempt of a call.</param>
internal sealed record StoreAccess(IReadOnlyList<Uri> Endpoints, ClientTlsOptions? Tls, LoginSession? Login, TimeSpan Timeout);
