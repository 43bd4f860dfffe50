using Lutra.Node.Replica.Loop;

namespace Lutra.Node.Api.Handlers;

/// <summary>Creates the exceptions for refused requests.</summary>
internal static class NodeRefusal
{
    /// <summary>
    /// Names the leader if another node may be able to do it. Not for an overloaded node: the leader would get even more load.
    /// </summary>
    public static LutraException Of(NodeLoop loop, LutraError error, string message) => new(error, message)
    {
        Leader = error is LutraError.Unavailable or LutraError.Stopped or LutraError.OutcomeUnknown ? loop.Replica?.LeaderElsewhere : null,
    };
}
