namespace Lutra.Node.Model.Options;

/// <summary>The syntax of <see cref="OptionTable.AllowedHosts"/>.</summary>
internal static class AllowedHostList
{
    /// <summary>The entry that allows every host.</summary>
    public const string Any = "*";

    /// <summary>An error for each entry that no <c>Host</c> header of a browser could match.</summary>
    /// <param name="origin">The name of the option, or the place where it was set.</param>
    public static IEnumerable<string> Errors(IEnumerable<string> hosts, string origin) => hosts
        .Where(host => !IsValid(host))
        .Select(host => $"{origin} has \"{host}\", but each entry must be a host name in ASCII without a scheme, port or wildcard, "
            + $"such as lutra.example.com, or {Any} for any host.");

    public static bool IsValid(string host) => host == Any
        || Uri.CheckHostName(host) is UriHostNameType.IPv6
        || (!string.IsNullOrEmpty(host) && host[0] != '.' && host.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '.'));
}
