using System.CommandLine;
using Lutra.Cli.Documents;

namespace Lutra.Cli.Commands.Programs;

/// <summary>The options that choose a program's variables.</summary>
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

    private readonly Option<string[]> file = new("--file")
    {
        Description = "Instead of --prefix, take the settings from this file, without a cluster. May be repeated",
        HelpName = "FILE",
    };

    private readonly Option<DocumentFormat?> format = new("--format")
    {
        Description = "The format of --file [default: by its name, or else by its content]",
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
        command.Add(file);
        command.Add(format);
        command.Add(only);
        command.Add(secretKey);
    }

    /// <summary>Those that apply to a file.</summary>
    public Option[] OfFiles => [file, format, only, secretKey];

    /// <summary>Returns null without <c>--file</c>.</summary>
    public FileEnvironment? FilesOf(ParseResult parsed)
    {
        if (parsed.GetValue(file) is { Length: > 0 } paths)
            return new(paths, parsed.GetValue(format), OnlyOf(parsed), secretKey.HasFiles(parsed) ? secretKey.Of(parsed) : null);
        JobCommand.Refuse(parsed, "needs --file", format);
        return null;
    }

    /// <param name="isOptional">The program may go without settings.</param>
    public StoredEnvironment Of(ILutraClient client, ParseResult parsed, bool isOptional)
    {
        var prefixes = parsed.GetValue(prefix) ?? [];
        if (prefixes.Contains("") || (prefixes.Length == 0 && !isOptional))
            throw new LutraException(LutraError.InvalidArgument, "Specify a prefix, as in: lutra run --prefix shop/ -- COMMAND");
        if (prefixes.Length == 0)
            JobCommand.Refuse(parsed, "needs --prefix", overrides, only, secretKey);
        var optional = parsed.GetValue(overrides) ?? [];
        if (optional.Contains(""))
            throw new LutraException(LutraError.InvalidArgument, "--overrides needs a prefix, such as hosts/web1/.");
        return new StoredEnvironment(client, prefixes, optional, OnlyOf(parsed), secretKey.Of(parsed));
    }

    private string[] OnlyOf(ParseResult parsed) =>
        [.. (parsed.GetValue(only) ?? []).SelectMany(list => list.Split(',', StringSplitOptions.TrimEntries))];
}
