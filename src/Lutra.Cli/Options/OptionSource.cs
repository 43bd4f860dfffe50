using Lutra.Node.Model.Options;

namespace Lutra.Cli.Options;

/// <summary>The text of an option.</summary>
/// <param name="Origin">Where it was set, such as "--addr", "LUTRA_ADDR" or "lutra.conf line 3".</param>
internal sealed record Setting(string Text, string Origin);

/// <summary>
/// Finds the value of an option on the command line, then in the environment (<c>LUTRA_PEER_ADDR</c> for <c>--peer-addr</c>), then in the
/// settings file.
/// </summary>
internal sealed class OptionSource(
    IReadOnlyDictionary<string, string> flags, Func<string, string?> environment, OptionFile? file, List<string> errors)
{
    /// <summary>Parses those of the options that are set. An invalid one adds an error and keeps its default.</summary>
    public OptionValues Read(params IEnumerable<OptionInfo> options)
    {
        var values = OptionValues.Empty;
        foreach (var option in options)
        {
            if (Find(option) is { } given)
                values = values.WithParsed(option, given.Text, given.Origin, errors);
        }

        return values;
    }

    /// <summary>The variable or the line that names an option without a value, or null.</summary>
    public string? FindEmpty(OptionInfo option) =>
        environment(EnvironmentName(option.Key)) is "" ? EnvironmentName(option.Key) : file?.FindEmpty(option.Key);

    private Setting? Find(OptionInfo option)
    {
        if (flags.TryGetValue(option.Key, out var given))
            return new Setting(given, option.Flag);
        var variable = EnvironmentName(option.Key);
        if (environment(variable) is { Length: > 0 } value && !IsServiceLink(option, value))
            return new Setting(value, variable);
        return file?.Find(option.Key);
    }

    // Kubernetes sets LUTRA_PORT=tcp://ADDRESS:PORT in all pods of a namespace with a service called lutra.
    private static bool IsServiceLink(OptionInfo option, string value) =>
        option == OptionTable.Port && value.Contains("://", StringComparison.Ordinal);

    public static string EnvironmentName(string name) => "LUTRA_" + name.Replace('-', '_').ToUpperInvariant();
}
