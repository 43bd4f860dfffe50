using Lutra.Node.Admission;

namespace Lutra.Server.Logging;

/// <summary>Describes a client and its kind of request, for the log and for findings.</summary>
internal static class ClientText
{
    public static string Describe(string address, LoadKind kind) =>
        kind.Request.Replace("/etcdserverpb.", "", StringComparison.Ordinal)
        + (kind.Prefix.Length > 0 ? $" of prefix '{kind.Prefix}'" : "")
        + $" from {address}"
        + (kind.User is { } user ? $" (user {PrintableText.Shorten(PrintableText.Of(user))})" : "");
}
