using System.Globalization;
using Lutra.Cli.Options;
using Lutra.Node.Model.Options;
using Lutra.Server.Options;

namespace Lutra.Cli.Commands.Etcd;

/// <summary>The type of an option's value.</summary>
internal enum EtcdValue
{
    Text,

    /// <summary>True or false. Without a value it is true.</summary>
    Switch,
    Number,

    /// <summary>Such as <c>5s</c>. In a file, a number of nanoseconds.</summary>
    Duration,
}

/// <summary>An option of etcd and what it does here: a row of the table in docs/etcd/options.md.</summary>
/// <param name="Name">Without dashes. The variable is <c>ETCD_</c> and the name in capitals.</param>
/// <param name="Meaning">What it does, or what to use instead.</param>
/// <param name="Take">Applies a value, or adds an error.</param>
internal sealed record EtcdFlag(string Name, EtcdValue Kind, string Meaning, Action<EtcdSettings, Setting> Take)
{
    public bool IsSwitch => Kind == EtcdValue.Switch;

    /// <summary>An option that etcd no longer reads, so that any value is accepted, or none.</summary>
    public bool IsRetired { get; init; }

    /// <summary>The same as an option of <c>lutra serve</c>.</summary>
    public static EtcdFlag As(OptionInfo option, string here, EtcdValue kind = EtcdValue.Text) => As(option.Etcd, option, here, kind);

    /// <summary>Another name of an option of <c>lutra serve</c>.</summary>
    public static EtcdFlag As(string name, OptionInfo option, string here, EtcdValue kind = EtcdValue.Text) =>
        new(name, kind, here, (settings, given) => settings.Texts[option] = given);

    /// <summary>An option that is applied together with others, such as a URL.</summary>
    public static EtcdFlag Url(string name, string here, EtcdValue kind = EtcdValue.Text) =>
        new(name, kind, here, (settings, given) => settings.Related[name] = given);

    /// <summary>Tunes what works differently here. Any valid value is accepted, with a line in the log.</summary>
    /// <param name="reason">Why it has no effect, without a full stop.</param>
    /// <param name="same">Values that need no line, because Lutra does what they ask for.</param>
    public static EtcdFlag NoEffect(string name, EtcdValue kind, string reason, params string[] same) => new(name, kind, $"no effect: {reason}", (settings, given) =>
    {
        if (Fault(kind, given.Text) is { } fault)
            settings.Refuse($"{given.Origin} is \"{given.Text}\", but must be {fault}.");
        else if (!same.Contains(given.Text, StringComparer.Ordinal))
            settings.Note($"{given.Origin} ({given.Text}) has no effect: {reason}.");
    });

    /// <summary>Only some values are accepted, because ignoring the others would be unsafe or surprising.</summary>
    /// <param name="instead">What to do instead, without a full stop.</param>
    public static EtcdFlag Only(string name, string[] values, string here, string instead, EtcdValue kind = EtcdValue.Text) => new(name, kind, here, (settings, given) =>
    {
        if (!values.Contains(given.Text, StringComparer.OrdinalIgnoreCase))
            settings.Refuse($"{given.Origin} is \"{given.Text}\", but can only be {string.Join(" or ", values.Select(value => $"\"{value}\""))}: {instead}.");
    });

    /// <summary>Refused, because ignoring it would be unsafe or surprising. A switch may be false.</summary>
    /// <param name="instead">What to do instead, without a full stop.</param>
    public static EtcdFlag Refused(string name, string instead, EtcdValue kind = EtcdValue.Text) => new(name, kind, $"refused: {instead}", (settings, given) =>
    {
        if (kind != EtcdValue.Switch || given.Text != "false")
            settings.Refuse($"{given.Origin} is not supported: {instead}.");
    });

    /// <summary>Reads true or false as Go does; null for other texts.</summary>
    public static bool? ParseSwitch(string text) => text switch
    {
        "1" or "t" or "T" or "true" or "TRUE" or "True" => true,
        "0" or "f" or "F" or "false" or "FALSE" or "False" => false,
        _ => null,
    };

    /// <summary>Also reads hexadecimal numbers, and unsigned ones beyond 63 bits, which mean no limit; null for other texts.</summary>
    public static long? ParseNumber(string text)
    {
        var (digits, style) = text is ['0', 'x' or 'X', .. var rest] ? (rest, NumberStyles.AllowHexSpecifier) : (text, NumberStyles.None);
        if (ulong.TryParse(digits, style, CultureInfo.InvariantCulture, out var unsigned))
            return (long)Math.Min(unsigned, long.MaxValue);
        return SettingNumber.TryParse(text, out var number) ? number : null;
    }

    /// <summary>Reads a duration as Go does, with a sign and with 0 for no time; null for other texts.</summary>
    public static TimeSpan? ParseDuration(string text)
    {
        var digits = (text is ['+' or '-', .. var rest] ? rest : text).Replace('\u00b5', 'u').Replace('\u03bc', 'u');
        if (!GoDuration.TryParse(digits == "0" ? "0s" : digits, out var duration))
            return null;
        return text[0] == '-' ? -duration : duration;
    }

    private static string? Fault(EtcdValue kind, string text) => kind switch
    {
        EtcdValue.Switch when text is not ("true" or "false") => "true or false",
        EtcdValue.Number when ParseNumber(text) is null => "a number",
        EtcdValue.Duration when ParseDuration(text) is null => "a duration, such as 5s",
        _ => null,
    };
}
