using Lutra.Keyspace.Model;

namespace Lutra.Keyspace.Reads;

internal static class ReadableRevisions
{
    /// <summary>Whether <paramref name="revision"/> can be read. 0 is the newest; a negative one is always compacted.</summary>
    public static Refusal? Check(long revision, long current, long floor)
    {
        if (revision > current)
        {
            KeyspaceCoverage.FutureRevisionRead.Hit();
            return new Refusal(LutraError.FutureRevision, $"Revision {revision} is in the future; the current revision is {current}.");
        }
        return revision != 0 && revision < Math.Max(floor, 0)
            ? new Refusal(LutraError.Compacted, $"Revision {revision} has been compacted; the oldest available revision is {floor}.")
            : null;
    }
}
