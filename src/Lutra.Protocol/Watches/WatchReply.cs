using Lutra.Protocol.Keys;

namespace Lutra.Protocol.Watches;

/// <summary>A message of a watch: all changes of one revision, or progress if there are no events.</summary>
internal sealed record WatchReply(long Revision, IReadOnlyList<WatchEventReply> Events);

/// <param name="Type">One of <see cref="WatchEventTypes"/>.</param>
/// <param name="Kv">The key after the change; for a deletion only its name and revision.</param>
internal sealed record WatchEventReply(string Type, KeyValueBody Kv, KeyValueBody? Previous = null);

internal static class WatchEventTypes
{
    public const string Put = "put";
    public const string Delete = "delete";
}

/// <summary>The event names of a watch. Messages with changes have none, so that a browser's <c>onmessage</c> receives them.</summary>
internal static class WatchMessages
{
    /// <summary>There were no changes up to the revision in the id.</summary>
    public const string Progress = "progress";

    /// <summary>The watch has failed; the data is a problem.</summary>
    public const string Error = "error";
}
