namespace Lutra;

/// <summary>A request failed or its outcome is unknown. Programs read <see cref="Error"/>; the message is for people.</summary>
public class LutraException : Exception
{
    /// <summary>Creates a failure, as an implementation or a fake of a store does.</summary>
    public LutraException(LutraError error, string message, Exception? inner = null)
        : base(message, inner) => Error = error;

    /// <summary>Why the call failed.</summary>
    public LutraError Error { get; }

    /// <summary>The leader, which may accept the request; null if it is unknown or would not help.</summary>
    public LeaderHint? Leader { get; init; }

    /// <summary>For a watch that a node refuses as compacted: the compact revision of the state that refused it.</summary>
    internal Revision CompactRevision { get; init; }

    /// <summary>Tells a client that has stopped for good from a server that is stopping.</summary>
    internal bool IsClientDisposed { get; init; }

    /// <summary>The store did not get to judge the request, so any other request might have failed as well.</summary>
    internal bool IsOutage => Error is LutraError.Unavailable or LutraError.Overloaded or LutraError.OutcomeUnknown or LutraError.Stopped;

    /// <summary>True if the request certainly had no effect: for every error but <see cref="LutraError.OutcomeUnknown"/>.</summary>
    public bool CertainlyNotDone => Error != LutraError.OutcomeUnknown;
}
