using System.Buffers.Text;
using System.Text;

namespace Lutra.Acceptance.Review;

/// <summary>What a tool must see of a folder to make a change, or to find its mistake.</summary>
internal enum Reach
{
    /// <summary>One key, as an editor of a value does.</summary>
    Key,

    Folder,
}

/// <summary>A change of a folder, and what every tool must say about it. Keys are written as <c>path=value</c>.</summary>
/// <param name="Kind">The mistake; null if there is none.</param>
/// <param name="Text">What a tool says about it, with <c>~</c> for the folder.</param>
/// <param name="Remains">The keys that a settings file deletes.</param>
internal sealed record RiskyChange(
    string[] Stored, string[] Written, string? Kind, string Text = "", Reach Needs = Reach.Key, string[]? Remains = null)
{
    public const string Password = "hunter2";

    private static readonly string Prod = Secret("prod", 1);

    public static readonly RiskyChange[] All =
    [
        new([$"Db={Prod}"], [$"Db={Password}"], "plain-text", "'~Db' is encrypted in the store, but its new value is plain text."),
        new([$"Db={Prod}"], [$"Db={Secret("prod", 2)[..^4]}"], "malformed-secret", "'~Db' is a malformed secret"),
        new([$"Db={Prod}"], [$"Db={Secret("staging", 2)}"], "other-key", "'~Db' is encrypted for a key that no") { IsRotation = true },
        new([$"Db={Prod}"], [$"Db={Secret("prod", 2)}"], Kind: null),
        new([$"Db={Password}"], [$"Db={Prod}"], Kind: null),
        new([$"Db={Prod}"], [$"Mail={Secret("staging", 1)}"], "other-key", "'~Mail' is encrypted for a key that no", Reach.Folder),
        new(["log_level=1"], ["log-level=2"], "other-spelling", "'~log-level' is another spelling of '~log_level'", Reach.Folder),
        new(["Flags=[1, 2]"], ["Flags=[1 2]"], "syntax", "'~Flags' is not valid JSON"),
        new(["a.yaml=port: 1"], ["a.yaml=port: [1"], "syntax", "'~a.yaml' is not valid YAML"),
        new(
            ["Admins/0=ann", "Admins/1=bob", "Admins/2=former", "Name=shop"], ["Admins/0=ann", "Admins/1=carl"], Kind: null, "",
            Reach.Folder, ["Admins/2"]),
        new(["Users/17=ann", "Users/18=bob"], ["Users/17=carl"], Kind: null, Needs: Reach.Folder),
    ];

    /// <summary>It is no mistake in a file or an editor, but only in a copy or an import.</summary>
    public bool IsRotation { get; private init; }

    public static SortedDictionary<string, string> Parse(IEnumerable<string> keys) =>
        new(keys.Select(key => key.Split('=', 2)).ToDictionary(pair => pair[0], pair => pair[1]), StringComparer.Ordinal);

    /// <summary>The folder after the change.</summary>
    public SortedDictionary<string, string> Result(bool deletesRemains)
    {
        var result = Parse(Stored);
        foreach (var (path, value) in Parse(Written))
            result[path] = value;
        foreach (var path in deletesRemains ? Remains ?? [] : [])
            result.Remove(path);
        return result;
    }

    // A review has no private key, so only the header and the sizes of the other parts matter.
    private static string Secret(string keyId, byte filler)
    {
        var header = Encoding.UTF8.GetBytes($$"""{"alg":"RSA-OAEP","enc":"A256CBC-HS512","kid":"{{keyId}}"}""");
        var parts = ((int[])[256, 16, 16, 32]).Select(size => Enumerable.Repeat(filler, size).ToArray()).Prepend(header);
        return $"lutra:jwe:{string.Join('.', parts.Select(part => Base64Url.EncodeToString(part)))}";
    }
}
