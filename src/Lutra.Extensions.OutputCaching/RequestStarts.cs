using Microsoft.AspNetCore.OutputCaching;

namespace Lutra.Extensions.OutputCaching;

/// <summary>
/// Notes a revision from before each response is generated. The store cannot tell that by itself: the middleware passes it nothing that
/// connects a miss with the response, and some requests make no lookup. As a policy, this changes no decision. Thread-safe.
/// </summary>
internal sealed class RequestStarts(TimeProvider time) : IOutputCachePolicy
{
    private readonly AsyncLocal<Start?> current = new();
    private long seen;

    /// <summary>Null outside of a request.</summary>
    public Start? Current => current.Value;

    /// <summary>Notes a revision whose invalidations this process shows. A recent one lets more responses be stored.</summary>
    public void Saw(Revision revision) => Volatile.Write(ref seen, revision.Value);

    // Not async, so that the value stays set in the middleware.
    public ValueTask CacheRequestAsync(OutputCacheContext context, CancellationToken cancellation)
    {
        current.Value = new Start(time.GetTimestamp(), new Revision(Volatile.Read(ref seen)));
        return default;
    }

    public ValueTask ServeFromCacheAsync(OutputCacheContext context, CancellationToken cancellation) => default;

    public ValueTask ServeResponseAsync(OutputCacheContext context, CancellationToken cancellation) => default;

    /// <param name="Seen">A revision that the store had reached before the request.</param>
    internal sealed record Start(long Timestamp, Revision Seen)
    {
        /// <summary>The request's first miss.</summary>
        public (string Key, Revision ReadAt)? Lookup { get; set; }

        /// <summary>The latest known revision from before the response for a key was begun.</summary>
        public Revision Before(string key) => Lookup is { } lookup && lookup.Key == key ? lookup.ReadAt : Seen;
    }
}
