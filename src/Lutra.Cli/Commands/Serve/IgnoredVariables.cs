using Lutra.Node.Api.Host;
using Lutra.Node.Model.Options;

namespace Lutra.Cli.Commands.Serve;

/// <summary>The variables that a node does not read, although whoever set them relies on their effect.</summary>
internal static class IgnoredVariables
{
    // The prefix alone says nothing: Kubernetes sets ETCD_PORT in every pod beside a service of that name.
    private static readonly string[] ClientUrls = ["ETCD_LISTEN_CLIENT_URLS", "ETCD_ADVERTISE_CLIENT_URLS"];

    // Only the start script of Bitnami's image reads these. To obey them would lock out the clients of a store that has been open.
    private static readonly string[] Passwords = ["ETCD_ROOT_PASSWORD", "ETCD_ROOT_PASSWORD_FILE"];

    // Only "lutra etcd" reads these.
    private static readonly string[] InitialPasswords = ["ETCD_INITIAL_ROOT_PASSWORD", "ETCD_INITIAL_ROOT_PASSWORD_FILE"];

    /// <summary>Adds a warning for etcd's addresses, and a demand for users if there is a password.</summary>
    public static ServeOptions Apply(ServeOptions options, Func<string, string?> environment)
    {
        if (options.Node.Mode == NodeMode.Serve && Array.Find(ClientUrls, name => environment(name) is [_, ..]) is { } urls)
        {
            var warning = $"{urls} is ignored, because 'lutra serve' does not read etcd's variables. "
                + "To use them, run 'lutra etcd'; in a container, set the command to 'etcd'.";
            options = options with { Warnings = [.. options.Warnings, warning] };
        }

        // Bitnami's image accepts an empty password only with this variable.
        var mayBeEmpty = environment("ALLOW_NONE_AUTHENTICATION")?.ToLowerInvariant() is "yes" or "true" or "1";
        string[] ignored = options.Node.Mode == NodeMode.Serve ? [.. Passwords, .. InitialPasswords] : Passwords;
        if (Array.Find(ignored, name => environment(name) is { } value && !(value is "" && mayBeEmpty)) is not { } password)
            return options;
        var own = $"LUTRA_INITIAL_{password[password.IndexOf("ROOT_", StringComparison.Ordinal)..]}";
        var demand = new UsersDemand($"{password} is set, whose name in Lutra is {own}", $"remove {password}");
        return options with { Api = options.Api with { Auth = options.Api.Auth with { Demand = demand } } };
    }
}
