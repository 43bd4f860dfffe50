using System.Globalization;
using System.Text.RegularExpressions;

namespace Lutra.Node.Model.Options;

/// <summary>
/// An integer in a setting. It may have an exponent, because Helm writes numbers from a million on as 8.589934592e+09. A point without
/// an exponent is refused: 1.000 may mean one or a thousand.
/// </summary>
internal static partial class SettingNumber
{
    public static bool TryParse(string text, out long number)
    {
        if (long.TryParse(text, CultureInfo.InvariantCulture, out number))
            return true;
        if (!WithExponent().IsMatch(text) || !decimal.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var exact)
            || !decimal.IsInteger(exact) || exact is < long.MinValue or > long.MaxValue)
        {
            return false;
        }

        number = (long)exact;
        return true;
    }

    // Few enough digits that a decimal does not round them.
    [GeneratedRegex(@"^-?[0-9]{1,9}(\.[0-9]{1,18})?[eE]\+?[0-9]{1,2}\z")]
    private static partial Regex WithExponent();
}
