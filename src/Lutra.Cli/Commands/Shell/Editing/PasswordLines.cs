using System.Text.RegularExpressions;
using Lutra.Server.Diffs;

namespace Lutra.Cli.Shell.Editing;

/// <summary>Guesses which lines of the shell contain a password. A wrong yes costs only the line's place in the history file.</summary>
internal static partial class PasswordLines
{
    public static bool MayHavePassword(string line) => NameAndPassword().IsMatch(line) || SecretMask.IsMentionedIn(line);

    // NAME:PASSWORD, after "user add" or an option such as --user and --from-user.
    [GeneratedRegex(@"(\buser\b.*\badd|-user)\b.*:", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex NameAndPassword();
}
