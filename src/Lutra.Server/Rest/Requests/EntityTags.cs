using System.Collections.Immutable;
using Lutra.Server.Calls.Errors;
using Microsoft.Extensions.Primitives;

namespace Lutra.Server.Rest.Requests;

/// <summary>
/// The value of <c>If-Match</c> or <c>If-None-Match</c> (RFC 9110, section 13.1): <c>*</c> or a list of entity tags. A key's tag is its
/// revision.
/// </summary>
/// <param name="IsAny">Every existing key matches.</param>
internal readonly record struct EntityTags(bool IsAny, ImmutableArray<long> Revisions)
{
    private const int TagsMax = 100;

    /// <summary>All tags without their quotes, including those that are no revisions.</summary>
    public ImmutableArray<string> Texts { get; private init; } = [];

    /// <param name="revision">The key's; 0 if it does not exist.</param>
    public bool Has(long revision) => revision > 0 && (IsAny || Revisions.Contains(revision));

    /// <summary>
    /// A weak tag (<c>W/"7"</c>) counts as a strong one, although the RFC excludes that for <c>If-Match</c>. Proxies weaken the tag of a
    /// response that they compress, and it still names exactly one revision.
    /// </summary>
    public static EntityTags? Parse(StringValues values, string header)
    {
        if (values.Count == 0)
            return null;
        var rest = string.Join(',', (IEnumerable<string?>)values).AsSpan().Trim(" \t");
        if (rest.SequenceEqual("*"))
            return new EntityTags(true, []);
        var revisions = ImmutableArray.CreateBuilder<long>();
        var texts = ImmutableArray.CreateBuilder<string>();
        for (; !rest.IsEmpty; rest = rest.TrimStart(" \t"))
        {
            if (rest[0] == ',')
            {
                rest = rest[1..];
                continue;
            }

            var isWeak = rest.StartsWith("W/");
            var tag = rest[(isWeak ? 2 : 0)..];
            var end = tag.StartsWith("\"") ? tag[1..].IndexOf('"') : -1;
            if (end < 0 || texts.Count == TagsMax)
                throw Malformed(header);
            texts.Add(tag.Slice(1, end).ToString());
            if (WholeNumber.TryParse(tag.Slice(1, end), out var revision) && revision > 0)
                revisions.Add(revision);
            rest = tag[(end + 2)..].TrimStart(" \t");
            if (!rest.IsEmpty && rest[0] != ',')
                throw Malformed(header);
        }

        return texts.Count > 0
            ? new EntityTags(false, revisions.DrainToImmutable()) { Texts = texts.DrainToImmutable() }
            : throw Malformed(header);
    }

    private static RefusedException Malformed(string header) =>
        new(Problem.Malformed($"{header} takes revisions in quotes, as returned in ETag (\"7\"), at most {TagsMax} of them, or *."));
}
