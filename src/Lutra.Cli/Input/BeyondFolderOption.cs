using System.CommandLine;
using Lutra.Abstractions.Keys;
using Lutra.Abstractions.Text;

namespace Lutra.Cli.Input;

/// <summary>A prefix that deletes, reverts or grants must end in a separator, whatever the store holds, unless this is given.</summary>
internal sealed class BeyondFolderOption : Option<bool>
{
    public const string Flag = "--beyond-folder";

    public BeyondFolderOption()
        : base(Flag) => Description = "Accept a prefix that does not end in / or :, such as shop, which also matches shop-prod/url";

    /// <exception cref="LutraException">The prefix is no folder.</exception>
    public static void RequireFolder(string prefix)
    {
        if (KeyFolder.Of(prefix) == prefix)
            return;
        throw new LutraException(
            LutraError.InvalidArgument,
            $"The prefix {ShellWord.Quote(prefix)} does not end in / or :, so it also matches {ShellWord.Quote($"{prefix}2/key")}. "
            + $"Nothing was changed. For the folder, write {ShellWord.Quote(KeyFolder.Of(prefix))}; for all keys that begin alike, "
            + $"add {Flag}.");
    }

    /// <param name="prefix">Null if the keys are not selected by one.</param>
    public void Check(ParseResult parsed, string? prefix)
    {
        if (prefix is not null && !parsed.GetValue(this))
            RequireFolder(prefix);
    }
}
