using System.CommandLine;
using Lutra.Cli.Documents;

namespace Lutra.Cli.Commands.Programs;

/// <summary>The options that choose a program's <see cref="StoredEnvironment"/>.</summary>
internal sealed class EnvironmentOptions
{
    private readonly Option<string[]> prefix = new("--prefix")
    {
        Description = "The keys to pass. May be repeated; a later prefix overrides an earlier one",
    };

    private readonly Option<string[]> overrides = new("--overrides")
    {
        Description = "A prefix that overrides every --prefix, and may have no keys. May be repeated",
        HelpName = "PREFIX",
    };

    private readonly Option<string[]> only = new("--only")
    {
        Description = "Take only these variables from the store, separated by commas. They must exist, and are never ignored",
        HelpName = "NAMES",
    };

    private readonly SecretKeyOption secretKey = new();

    public void AddTo(Command command)
    {
        command.Add(prefix);
        command.Add(overrides);
        command.Add(only);
        command.Add(secretKey);
    }

    public StoredEnvironment Of(ILutraClient client, ParseResult parsed)
    {
        if (parsed.GetValue(prefix) is not { Length: > 0 } prefixes || prefixes.Contains(""))
            throw new LutraException(LutraError.InvalidArgument, "Specify a prefix, as in: lutra run --prefix shop/ -- COMMAND");
        var optional = parsed.GetValue(overrides) ?? [];
        if (optional.Contains(""))
            throw new LutraException(LutraError.InvalidArgument, "--overrides needs a prefix, such as hosts/web1/.");
        string[] names = [.. (parsed.GetValue(only) ?? []).SelectMany(list => list.Split(',', StringSplitOptions.TrimEntries))];
        return new StoredEnvironment(client, prefixes, optional, names, secretKey.Of(parsed));
    }
}
