namespace Lutra.Abstractions.Keys;

/// <summary>
/// Recognizes the keys of caches, key rings, jobs and state machines (docs/formats.md). A setting may have a name such as
/// <c>cache/size</c>, so the value counts too.
/// </summary>
internal static class ServiceKeys
{
    public static bool Contains(KeyValue candidate)
    {
        var value = candidate.Value.Span;
        return IsOfCache(candidate) || StateMachineKeys.Contains(candidate)
            || value.StartsWith("<key id=\""u8) || value.StartsWith("<revocation version=\""u8)
            || (candidate.Key.Span.EndsWith(".schedule"u8) && value.StartsWith("{\"schedule\":"u8));
    }

    // Entries and tags begin with a byte that no text has.
    private static bool IsOfCache(KeyValue candidate)
    {
        var key = candidate.Key.Span;
        var value = candidate.Value.Span;
        return (value is [<= 3, ..] && value.Length >= sizeof(long) && (candidate.Lease != 0 || key.IndexOf("cache/"u8) >= 0))
            || (key.EndsWith("/size"u8) && value is [.., 0] && value.Length == 3 * sizeof(long))
            || key.EndsWith("-cache/changed"u8) || (candidate.Lease != 0 && value.IsEmpty && key.IndexOf("cache/x/"u8) >= 0);
    }
}
