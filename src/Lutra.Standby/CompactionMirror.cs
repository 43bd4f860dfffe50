using Lutra.Keyspace.Commands;
using V3 = Lutra.Protocol.Etcd;

namespace Lutra.Standby;

/// <summary>Compacts where the source has. No cheap call returns that revision, so it bisects with reads of one key.</summary>
internal sealed class CompactionMirror(SourceLink link)
{
    public async Task SyncAsync(CancellationToken stop)
    {
        // A store that is behind the source's compaction waits until it has that revision.
        var (compacted, readable) = (Math.Max(1, link.Context.Keyspace.CompactRevision.Value), link.Context.Revision);
        await link.RevisionAsync(stop);
        if (await FindAsync(link.Member, compacted, readable, stop) is { } floor)
            await link.Context.WriteAsync(new SourceCompactedCommand(link.Session, floor), stop);
    }

    /// <summary>The revision at which the source is compacted; null unless it is above the first bound and at most the second.</summary>
    public static async Task<long?> FindAsync(SourceMember member, long compacted, long readable, CancellationToken stop)
    {
        if (!await IsCompactedAsync(member, compacted, stop) || await IsCompactedAsync(member, readable, stop))
            return null;
        while (readable - compacted > 1)
        {
            var middle = compacted + ((readable - compacted) / 2);
            (compacted, readable) = await IsCompactedAsync(member, middle, stop) ? (middle, readable) : (compacted, middle);
        }

        return readable;
    }

    private static async Task<bool> IsCompactedAsync(SourceMember member, long revision, CancellationToken stop)
    {
        try
        {
            await member.RangeAsync(
                new V3.RangeRequest { Key = SourceMember.FirstKey, Revision = revision, Serializable = true }, stop);
            return false;
        }
        catch (LutraException refused) when (refused.Error == LutraError.Compacted)
        {
            return true;
        }
    }
}
