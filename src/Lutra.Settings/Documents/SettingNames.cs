namespace Lutra.Settings.Documents;

/// <summary>The names of a setting. Its path is its key without the prefix, such as <c>Mail/Host</c>.</summary>
internal static class SettingNames
{
    /// <summary>Stands for a slash within one name of a path, such as <c>kubernetes.io/os</c>.</summary>
    public const string EscapedSlash = "%2F";

    /// <summary>At the top level, a name with slashes may as well be meant as a path.</summary>
    public static bool MayHaveSlash(string name, int depth) => depth > 0 && name != SettingsNode.OwnValue;

    /// <summary>A name of a document as a part of a path.</summary>
    public static string Escape(string name) => name.Replace("/", EscapedSlash, StringComparison.Ordinal);

    /// <summary>A part of a path as a name that a document can have at this depth.</summary>
    public static string Unescape(string part, int depth)
    {
        var name = part.Replace(EscapedSlash, "/", StringComparison.Ordinal);
        return MayHaveSlash(name, depth) ? name : part;
    }

    /// <summary>The name in .NET's configuration, which ignores case: <c>Mail:Host</c>.</summary>
    public static string Configuration(string path) => path.Replace('/', ':');

    /// <summary>The environment variable: <c>Mail__Host</c>. Dots stay, because .NET's logging categories need them.</summary>
    public static string Variable(string path) => string.Concat(Configuration(path).Replace(":", "__", StringComparison.Ordinal)
        .Select(static each => char.IsLetterOrDigit(each) || each == '.' ? each : '_'));

    /// <summary>Equal for all spellings of a name, if case is ignored. Symbols stay, because they tell data apart.</summary>
    public static string Spelling(string path) =>
        Configuration(path).Replace(":", "__", StringComparison.Ordinal).Replace('-', '_').Replace(' ', '_');

    /// <summary>Double underscores separate names, except in a variable such as <c>__NAME</c>, where one would be empty.</summary>
    public static string PathOfVariable(string variable)
    {
        var names = variable.Split("__");
        return names.Any(string.IsNullOrEmpty) ? variable : string.Join('/', names);
    }

    /// <summary>A name for a message: short, in quotes and without control characters.</summary>
    public static string Quote(string name)
    {
        const int LengthMax = 120;
        var shown = string.Concat(name.Take(LengthMax).Select(static each => char.IsControl(each) ? '?' : each));
        return name.Length > LengthMax ? $"'{shown}...'" : $"'{shown}'";
    }

    /// <summary>The first of some names for a message, and the number of the others.</summary>
    public static string QuoteFirst(IReadOnlyList<string> names) => QuoteFirst(names[0], names.Count);

    /// <inheritdoc cref="QuoteFirst(IReadOnlyList{string})"/>
    public static string QuoteFirst(string first, long count) => Quote(first) + (count > 1 ? $" and {count - 1} more" : "");
}
