using System.Collections.Immutable;
using System.Text;

namespace Lutra.Extensions.Hosting.Caching;

/// <summary>The keys of a hybrid or output cache. See docs/formats.md.</summary>
internal sealed class CacheKeys(string prefix)
{
    public string Prefix => prefix;

    public KeyRange All => KeyRange.Prefix(Bytes(""));

    public KeyRange Entries => KeyRange.Prefix(Bytes("e/"));

    /// <summary>Every invalidation writes this key, or deletes it. Replicas trust their memory only while it exists.</summary>
    public KeyRange Feed => KeyRange.Single(Bytes("changed"));

    public KeyRange Size => KeyRange.Single(Bytes("size"));

    /// <summary>Never exists.</summary>
    public KeyRange Probe => KeyRange.Single(Bytes("probe"));

    public static bool Fits(KeyRange key) => key.From.Length < LutraLimits.KeySizeBytesMax;

    /// <summary>True if the key has existed without interruption since a revision.</summary>
    public static ImmutableArray<Compare> HasExisted(KeyRange key, Revision since) =>
    [
        new(key, CompareTarget.CreateRevision, CompareResult.Greater),
        new(key, CompareTarget.CreateRevision, CompareResult.Less, since.Next.Value),
    ];

    /// <summary>True while nobody has written or deleted the key.</summary>
    public static Compare IsUnchanged(KeyRange key, Revision writtenAt) =>
        new(key, CompareTarget.ModRevision, CompareResult.Equal, writtenAt.Value);

    public KeyRange Entry(string key) => KeyRange.Single(Bytes($"e/{key}"));

    public KeyRange Tag(string tag) => KeyRange.Single(Bytes($"t/{tag}"));

    public KeyRange Mark(string tag) => KeyRange.Single(Bytes($"x/{tag}"));

    public PutOperation Announce(string name) => new(Feed.From, Encoding.UTF8.GetBytes(name));

    private byte[] Bytes(string name) => Encoding.UTF8.GetBytes(prefix + name);
}
