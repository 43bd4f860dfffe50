using System.Buffers.Text;
using System.Text;

namespace Lutra.Acceptance.Review;

/// <summary>What a tool must see of a folder to make a change, or to note its risk.</summary>
internal enum Reach
{
    /// <summary>One key, as an editor of a value does.</summary>
    Key,

    /// <summary>The keys that it writes and their lists, as <c>lutra import</c> does.</summary>
    Lists,

    Folder,
}

/// <summary>A change of a folder, and what every tool must say about it. Keys are written as <c>path=value</c>.</summary>
/// <param name="Note">With <c>~</c> for the folder; null if there must be none.</param>
/// <param name="Remains">The keys that a settings file deletes instead of the note.</param>
internal sealed record RiskyChange(string[] Stored, string[] Written, string? Note, Reach Needs = Reach.Key, string[]? Remains = null)
{
    public const string Password = "hunter2";

    private static readonly string Prod = Secret("prod", 1);

    public static readonly RiskyChange[] All =
    [
        new([$"Db={Prod}"], [$"Db={Password}"], "'~Db' is encrypted in the store, but its new value is plain text."),
        new([$"Db={Prod}"], [$"Db={Secret("prod", 2)[..^4]}"], "'~Db' is a malformed secret, which no program can decrypt."),
        new([$"Db={Prod}"], [$"Db={Secret("staging", 2)}"], "'~Db' is encrypted for another key than before."),
        new([$"Db={Prod}"], [$"Db={Secret("prod", 2)}"], Note: null),
        new([$"Db={Password}"], [$"Db={Prod}"], Note: null),
        new(
            [$"Db={Prod}"], [$"Db={Prod}", $"Mail={Secret("staging", 1)}"],
            "'~Mail' is encrypted for another key than the secrets beside it.", Reach.Lists),
        new(
            [$"Db={Prod}"], [$"Mail={Secret("staging", 1)}"],
            "'~Mail' is encrypted for another key than the secrets beside it.", Reach.Folder),
        new(
            ["Admins/0=ann", "Admins/1=bob", "Admins/2=former", "Name=shop"], ["Admins/0=ann", "Admins/1=carl"],
            "The list '~Admins' keeps old elements beside the new ones: '~Admins/2'.", Reach.Lists, ["Admins/2"]),
        new(
            ["Hosts/0/Name=a", "Hosts/0/Port=1", "Hosts/1/Name=b"], ["Hosts/0/Name=c"],
            "The list '~Hosts' keeps old elements beside the new ones: '~Hosts/0/Port' and 1 more.", Reach.Lists,
            ["Hosts/0/Port", "Hosts/1/Name"]),
        new(["Users/17=ann", "Users/18=bob"], ["Users/17=carl"], Note: null, Reach.Lists),
    ];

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
