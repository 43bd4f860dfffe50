using Lutra.Node.Model.Options;

namespace Lutra.Cli.Commands.Serve;

/// <summary>Warns of variables that a node ignores, although whoever set them relies on their effect.</summary>
internal static class IgnoredVariables
{
    private const string InitialPassword = "LUTRA_INITIAL_ROOT_PASSWORD";

    // The prefix alone says nothing: Kubernetes sets ETCD_PORT in every pod beside a service of that name.
    private static readonly string[] ClientUrls = ["ETCD_LISTEN_CLIENT_URLS", "ETCD_ADVERTISE_CLIENT_URLS"];

    // Only the start script of Bitnami's image reads these.
    private static readonly string[] Passwords = ["ETCD_ROOT_PASSWORD", "ETCD_ROOT_PASSWORD_FILE"];

    public static IReadOnlyList<string> Of(LutraNodeOptions node, Func<string, string?> environment)
    {
        List<string> warnings = [];
        if (node.Mode == NodeMode.Serve && Array.Find(ClientUrls, IsSet) is { } urls)
        {
            warnings.Add($"{urls} is ignored, because 'lutra serve' does not read etcd's variables. "
                + "To use them, run 'lutra etcd'; in a container, set the command to 'etcd'.");
        }

        if (node.Get(OptionTable.InitialRootPassword) is null)
        {
            warnings.AddRange(Passwords.Where(IsSet).Select(name => $"{name} is ignored and does not enable authentication. "
                + $"To enable it before any client is served, set {name.Replace("ETCD_", "LUTRA_INITIAL_", StringComparison.Ordinal)}."));

            // Compose passes an empty value for ${PASSWORD} if that is not set.
            if (environment(InitialPassword) is "")
                warnings.Add($"{InitialPassword} is empty, so it does not enable authentication.");
        }

        return warnings;

        bool IsSet(string name) => !string.IsNullOrEmpty(environment(name));
    }
}
