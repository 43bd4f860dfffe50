using Lutra.Client;
using Lutra.Node;
using Lutra.Tls;

namespace Lutra.Hosting.Following;

/// <summary>The options for following another store.</summary>
/// <param name="User">Null: the source needs no login.</param>
internal sealed record FollowSettings(
    IReadOnlyList<Uri> Endpoints, ClientTlsOptions? Tls, ClientCredentials? User, TimeSpan CompareInterval, OptionNames Names)
{
    public string Source => string.Join(',', Endpoints.Select(endpoint => endpoint.ToString().TrimEnd('/')));
}
