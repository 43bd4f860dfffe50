using Lutra.Lab.World;
using Lutra.Raft;

namespace Lutra.Lab;

/// <summary>The role of a node as one word, for display and for the style sheet.</summary>
internal static class RoleText
{
    public static string Role(Node node) => node switch
    {
        { IsRunning: false } => "off",
        { Role: RoleName.PreCandidate } => "asking",
        _ => node.Role.ToString().ToLowerInvariant(),
    };

    /// <summary>The CSS class of such a node.</summary>
    public static string Class(Node node) => node switch
    {
        { IsRunning: false } => "silent",
        { Role: RoleName.PreCandidate or RoleName.Candidate } => "candidate",
        _ => Role(node),
    };
}
