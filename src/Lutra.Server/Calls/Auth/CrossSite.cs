using Lutra.Protocol.Http;
using Lutra.Server.Calls.Errors;
using Microsoft.AspNetCore.Http;

namespace Lutra.Server.Calls.Auth;

/// <summary>
/// Refuses requests from pages of another origin. A browser lets any page post a form to a node on the same machine, and JSON under a
/// form's media type is accepted
/// for curl. PUT and DELETE need no check, since browsers first ask for permission, which the node never gives.
/// </summary>
internal static class CrossSite
{
    public static void Refuse(HttpRequest request)
    {
        string? origin = request.Headers.Origin;
        if (string.IsNullOrEmpty(origin))
            return;
        var hosts = request.HttpContext.Features.Get<HostCheck>();
        if (Uri.TryCreate(origin, UriKind.Absolute, out var from)
            && (from.Authority.Equals(request.Host.Value, StringComparison.OrdinalIgnoreCase) || hosts?.IsProxy(from, request) == true))
            return;
        throw new RefusedException(new Problem(
            StatusCodes.Status403Forbidden, ProblemCodes.Denied, "Denied",
            $"The request comes from a web page of another origin ({Quoted.Of(origin)})."
            + (hosts is null ? "" : $" If that is a proxy for this node, add its name to {hosts.Option}.")));
    }
}
