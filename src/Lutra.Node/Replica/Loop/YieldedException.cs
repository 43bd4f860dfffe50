namespace Lutra.Node.Replica.Loop;

/// <summary>This node gave up its data to join a cluster. Its host opens the same folder again.</summary>
internal sealed class YieldedException(string message) : LutraException(LutraError.Stopped, message)
{
    public static YieldedException Added() => new("This node is discarding its empty cluster and restarting to join the one that added it.");

    public static YieldedException Removed() => new(
        "This node is no longer a member of its cluster. It is moving its data aside and restarting to join as a new member.");
}
