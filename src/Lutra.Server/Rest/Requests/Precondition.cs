using Microsoft.AspNetCore.Http;

namespace Lutra.Server.Rest.Requests;

/// <summary><c>If-Match</c> and <c>If-None-Match</c>. A write checks them in its transaction.</summary>
/// <param name="Match">Null: no condition.</param>
/// <param name="NoneMatch">Null: no condition.</param>
internal readonly record struct Precondition(EntityTags? Match, EntityTags? NoneMatch)
{
    public bool IsEmpty => Match is null && NoneMatch is null;

    public static Precondition Read(IHeaderDictionary headers) =>
        new(EntityTags.Parse(headers.IfMatch, "If-Match"), EntityTags.Parse(headers.IfNoneMatch, "If-None-Match"));

    /// <summary>The conditions as compares of a transaction. <see cref="Match"/> has at most one revision here.</summary>
    public IEnumerable<Compare> ToCompares(ReadOnlyMemory<byte> key)
    {
        var range = KeyRange.Single(key);
        if (Match is { } match)
        {
            // No key has a revision below 0.
            yield return match.IsAny ? new Compare(range, CompareTarget.ModRevision, CompareResult.Greater, 0)
                : match.Revisions is [var only] ? new Compare(range, CompareTarget.ModRevision, CompareResult.Equal, only)
                : new Compare(range, CompareTarget.ModRevision, CompareResult.Less, 0);
        }

        if (NoneMatch is not { } none)
            yield break;
        if (none.IsAny)
            yield return new Compare(range, CompareTarget.ModRevision, CompareResult.Equal, 0);
        foreach (var revision in none.Revisions)
            yield return new Compare(range, CompareTarget.ModRevision, CompareResult.NotEqual, revision);
    }
}
