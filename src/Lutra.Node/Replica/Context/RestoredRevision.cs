using Lutra.Keyspace.Model;

namespace Lutra.Node.Replica.Context;

/// <summary>Checks the clock from which a restored cluster takes its first revision (<see cref="RevisionClock"/>).</summary>
internal static class RestoredRevision
{
    private const string Risk = "Clients may have seen the same revisions with other contents. Correct the clocks and restore again.";

    private static readonly TimeSpan SkewMax = TimeSpan.FromMinutes(1);

    /// <summary>The line that a node logs when it first opens a restored cluster.</summary>
    /// <param name="restored">The revision of the restored state.</param>
    /// <param name="nowMillis">This node's wall clock.</param>
    public static NodeEvent Describe(long createdMillis, long restored, long first, long nowMillis)
    {
        var starts = $"The restored cluster starts at revision {first}.";
        if (RevisionClock.At(createdMillis, restored) is not { } clock)
            return Warning($"{starts} The clock of the node that created it is wrong. {Risk}");
        if (clock <= restored)
        {
            return Warning($"{starts} The clock of the node that created it is earlier than the restored state. "
                + "If that clock is right, there is nothing to do. Otherwise correct it and restore again.");
        }

        var skew = TimeSpan.FromMilliseconds(createdMillis - nowMillis);
        return skew.Duration() > SkewMax
            ? Warning($"{starts} It was created {skew.Duration().TotalSeconds:F0} s {(skew > SkewMax ? "after" : "before")} the time "
                + $"that this node's clock shows. If a clock is wrong, this or a later restore may reuse revisions.")
            : new NodeEvent(NodeEventLevel.Information, starts);
    }

    private static NodeEvent Warning(string line) => new(NodeEventLevel.Warning, line);
}
