using Lutra.Cli.Options;

namespace Lutra.Cli.Commands.Etcd;

/// <summary>
/// Reads etcd's command line with Go's rules: <c>-name value</c> or <c>--name=value</c>, and switches only with '='. Then reads the
/// environment. An option that is set in both is an error, and a configuration file replaces both, as in etcd.
/// </summary>
internal static class EtcdArguments
{
    public const string FileVariable = "ETCD_CONFIG_FILE";

    private const string Prefix = "ETCD_";
    private const string FileFlag = "config-file";

    // More would only scroll away.
    private const int ErrorsMax = 20;

    /// <summary>All options that were set, by name.</summary>
    /// <param name="notes">Receives lines about variables that are ignored.</param>
    public static Dictionary<string, Setting> Read(
        IReadOnlyList<string> arguments, IReadOnlyDictionary<string, string> environment, List<string> notes, List<string> errors)
    {
        var given = FromCommandLine(arguments, errors);
        if (!given.Remove(FileFlag, out var file) || file.Text.Length == 0)
            file = environment.GetValueOrDefault(FileVariable) is { Length: > 0 } path ? new Setting(path, FileVariable) : null;
        AddVariables(given, environment, notes, file is null ? errors : []);
        if (file is not null)
        {
            foreach (var other in given.Values)
                notes.Add($"{other.Origin} is ignored, because {file.Origin} replaces all other options, as in etcd.");
            return EtcdConfigFile.Read(file.Text, notes, errors);
        }

        if (given.ContainsKey("listen-client-urls") && !given.ContainsKey("advertise-client-urls"))
            errors.Add("--advertise-client-urls is required when --listen-client-urls is set explicitly.");
        return given;
    }

    public static string VariableOf(string flag) => Prefix + flag.ToUpperInvariant().Replace('-', '_');

    private static void AddVariables(
        Dictionary<string, Setting> given, IReadOnlyDictionary<string, string> environment, List<string> notes, List<string> errors)
    {
        foreach (var (variable, value) in environment.OrderBy(one => one.Key, StringComparer.Ordinal))
        {
            if (!variable.StartsWith(Prefix, StringComparison.Ordinal) || value.Length == 0 || variable == FileVariable)
                continue;
            var name = variable[Prefix.Length..].ToLowerInvariant().Replace('_', '-');
            if (EtcdFlags.Find(name) is null)
                notes.Add($"{variable} is not an option of etcd and is ignored.");
            else if (given.TryGetValue(name, out var flag))
                errors.Add($"{variable} and {flag.Origin} set the same option. Use only one of them.");
            else
                given[name] = new Setting(value, variable);
        }
    }

    private static Dictionary<string, Setting> FromCommandLine(IReadOnlyList<string> arguments, List<string> errors)
    {
        var given = new Dictionary<string, Setting>(StringComparer.Ordinal);
        if (arguments is ["gateway" or "grpc-proxy", ..])
        {
            errors.Add($"\"etcd {arguments[0]}\" is not part of Lutra. Configure clients with all endpoints, or use any TCP proxy.");
            return given;
        }

        for (var at = 0; at < arguments.Count; at++)
        {
            if (errors.Count >= ErrorsMax)
            {
                errors.Add("There may be more errors; the rest was not read.");
                break;
            }

            var argument = arguments[at];
            if (argument == "--" && at == arguments.Count - 1)
                break;
            if (!argument.StartsWith('-') || argument is "-" or "--")
            {
                errors.Add($"\"{argument}\" is not an option. Options begin with --.");
                continue;
            }

            var text = argument[(argument.StartsWith("--", StringComparison.Ordinal) ? 2 : 1)..];
            var equals = text.IndexOf('=', StringComparison.Ordinal);
            var name = equals < 0 ? text : text[..equals];
            var flag = EtcdFlags.Find(name);
            if (flag is null && name != FileFlag)
                errors.Add($"--{name} is not an option of etcd.");
            else if (equals >= 0)
                given[name] = new Setting(text[(equals + 1)..], $"--{name}");
            else if (flag is { IsSwitch: true } || (flag is { IsRetired: true } && !IsValue(arguments.ElementAtOrDefault(at + 1))))
                given[name] = new Setting("true", $"--{name}");
            else if (at + 1 < arguments.Count)
                given[name] = new Setting(arguments[++at], $"--{name}");
            else
                errors.Add($"--{name} needs a value.");
        }

        return given;
    }

    // etcd takes all retired options as switches, so the next option must not become the value of one.
    private static bool IsValue(string? argument) => argument is not (null or ['-', < '0' or > '9', ..]);
}
