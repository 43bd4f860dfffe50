using Lutra.Abstractions.Text;

namespace Lutra.Cli.Input;

/// <summary>The two keys or prefixes of cp, mv and diff, which are read as a shell reads files and directories.</summary>
internal readonly record struct KeyPair(string From, string To, bool IsPrefix)
{
    public static KeyPair Of(string from, string to, bool isPrefix = false)
    {
        if (from.Length == 0 || to.Length == 0)
            throw new UsageException("A key or folder must not be empty here.");
        if (IsFolder(from))
            return new KeyPair(from, IsFolder(to) ? to : to + from[^1], IsPrefix: true);
        return new KeyPair(from, IsFolder(to) && !isPrefix ? to + from[(from.LastIndexOf(to[^1]) + 1)..] : to, isPrefix);
    }

    public KeyRange RangeOf(string name) =>
        IsPrefix ? KeyRange.Prefix(TextFormat.ToBytes(name)) : KeyRange.Single(TextFormat.ToBytes(name));

    public string DescribeMissing(string name) => IsPrefix ? $"No key begins with {ShellWord.Quote(name)}."
        : File.Exists(name) ? $"There is no key {ShellWord.Quote(name)}. For files, use lutra put KEY - < FILE or lutra get KEY > FILE."
        : $"There is no key {ShellWord.Quote(name)}. If it is a folder, write {ShellWord.Quote(name.TrimEnd('*', '/') + '/')}.";

    private static bool IsFolder(string name) => name[^1] is '/' or ':';
}
