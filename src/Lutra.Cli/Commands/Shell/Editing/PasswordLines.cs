using System.Text.RegularExpressions;
using Lutra.Settings.Diffs;

namespace Lutra.Cli.Commands.Shell.Editing;

/// <summary>Guesses which lines of the shell contain a password. A wrong yes costs only the line's place in the history file.</summary>
internal static partial class PasswordLines
{
    public static bool MayHavePassword(string line) => NameAndPassword().IsMatch(line) || SecretMask.IsMentionedIn(line);

    // The mistakes count too, because their password is typed again in the right form.
    [GeneratedRegex(
        """
        (\buser\b.*\badd\b | \buseradd\b | [-_]user\b | (^|\s)-u) .*:                        # NAME:PASSWORD, also in LUTRA_USER
        | (\buser\s*(add|passwd) | \blogin | --user) (\s+-\S+)* \s+[^\s-]\S* \s+[^\s-]    # a word after the name that is no option
        """,
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant | RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex NameAndPassword();
}
