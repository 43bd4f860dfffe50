using System.CommandLine;
using Lutra.Abstractions.Text;
using Lutra.Cli.Output;

namespace Lutra.Cli.Input;

/// <summary>Turns the <see cref="FolderGuard"/> off.</summary>
internal sealed class BeyondFolderOption : Option<bool>
{
    public const string Flag = "--beyond-folder";

    public BeyondFolderOption()
        : base(Flag) => Description = "Let a prefix such as shop reach keys outside the folder shop/, such as shop-prod/url";

    /// <returns>Null if there is nothing to guard.</returns>
    public FolderGuard? GuardOf(ParseResult parsed, string? prefix) => parsed.GetValue(this) ? null : FolderGuard.For(prefix);
}

/// <summary>
/// Refuses a prefix such as <c>shop</c> once it reaches both the folder <c>shop/</c> and keys outside it. Keys need not contain slashes, so
/// the prefix alone does not show that one was forgotten.
/// </summary>
internal sealed class FolderGuard
{
    private readonly string prefix;
    private readonly byte[] bytes;

    // The first key that was seen in PREFIX/, in PREFIX: and elsewhere.
    private readonly SortedDictionary<string, string> seen = new(StringComparer.Ordinal);

    private FolderGuard(string prefix) => (this.prefix, bytes) = (prefix, TextFormat.ToBytes(prefix));

    /// <returns>Null unless the prefix may be a folder without its separator.</returns>
    public static FolderGuard? For(string? prefix) => prefix is [.., not ('/' or ':')] ? new FolderGuard(prefix) : null;

    /// <summary>Notes a key with the prefix that the command would change.</summary>
    public void Add(ReadOnlySpan<byte> key)
    {
        var separator = key[bytes.Length..] is [(byte)'/' or (byte)':', ..] ? $"{(char)key[bytes.Length]}" : "";
        if (seen.ContainsKey(separator))
            return;
        seen[separator] = ResultWriter.Text(key);
        if (seen.Keys.ToArray() is [var outside, var folder])
            throw Refusal(folder, $"also reaches {ShellWord.Quote(seen[outside])}");
    }

    /// <summary>For a command that would change all stored keys with the prefix.</summary>
    public async Task CheckAsync(ILutraClient client, CancellationToken cancellationToken)
    {
        // Each of the two separators, and the character after it.
        var inner = "/0:;".Select(next => TextFormat.ToBytes(prefix + next));
        ReadOnlyMemory<byte>[] bounds = [bytes, .. inner, KeyRange.Prefix(bytes).End!.Value];
        var probes = bounds.Zip(bounds[1..], (from, end) => new RangeOperation(new KeyRange(from, end), Limit: 1, KeysOnly: true));
        try
        {
            var found = await client.TransactAsync(new TransactionOperation([], [.. probes], []), default, cancellationToken);
            foreach (var key in found.Results.SelectMany(result => ((RangeResult)result).KeyValues))
                Add(key.Key.Span);
        }
        catch (LutraException denied) when (denied.Error == LutraError.Denied)
        {
            throw new LutraException(denied.Error, $"{denied.Message} {Refusal("/", "may reach other keys").Message}", denied);
        }
    }

    /// <summary>For a permission, which also covers keys that do not exist yet. A prefix such as <c>tmp-</c> names no folder.</summary>
    public void CheckGrant()
    {
        if (char.IsLetterOrDigit(prefix[^1]))
            throw Refusal("/", $"also covers keys such as {ShellWord.Quote($"{prefix}-other/key")}");
    }

    private LutraException Refusal(string separator, string harm) => new(
        LutraError.InvalidArgument,
        $"The prefix {ShellWord.Quote(prefix)} {harm}. Nothing was changed. For the folder, write {ShellWord.Quote(prefix + separator)}; "
        + $"for all keys that begin alike, add {BeyondFolderOption.Flag}.");
}
