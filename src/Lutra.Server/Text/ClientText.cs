using Lutra.Abstractions.Text;

namespace Lutra.Server.Text;

/// <summary>Describes a client and its kind of request, for the log and for findings.</summary>
internal static class ClientText
{
    public static string Describe(string address, string? user, string request, string prefix) =>
        DescribeKeys(address, user, request, prefix.Length > 0 ? $"prefix '{prefix}'" : "");

    /// <param name="keys">Such as "all keys"; empty if the request has none.</param>
    public static string DescribeKeys(string address, string? user, string request, string keys) =>
        (request.Length > 0 ? NameOf(request) : "Requests")
        + (keys.Length > 0 ? $" of {keys}" : "")
        + $" from {address}"
        + (user is not null ? $" (user {PrintableText.Shorten(PrintableText.Of(user))})" : "");

    public static string NameOf(string request) => request.Replace("/etcdserverpb.", "", StringComparison.Ordinal);
}
