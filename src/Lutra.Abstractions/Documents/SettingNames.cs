namespace Lutra.Documents;

/// <summary>The names of a setting. Its path is its key without the prefix, such as <c>Mail/Host</c>.</summary>
internal static class SettingNames
{
    /// <summary>Ends a prefix with a separator, so that <c>shop</c> excludes <c>shop2/</c>.</summary>
    public static string Folder(string prefix) => prefix is [.., not ('/' or ':')] ? prefix + '/' : prefix;

    /// <summary>The name in .NET's configuration, which ignores case: <c>Mail:Host</c>.</summary>
    public static string Configuration(string path) => path.Replace('/', ':');

    /// <summary>The environment variable: <c>Mail__Host</c>. Dots stay, because .NET's logging categories need them.</summary>
    public static string Variable(string path) => string.Concat(Configuration(path).Replace(":", "__", StringComparison.Ordinal)
        .Select(static each => char.IsLetterOrDigit(each) || each == '.' ? each : '_'));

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
}
