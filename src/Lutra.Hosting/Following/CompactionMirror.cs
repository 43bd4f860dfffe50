using Lutra.Keyspace.Following;
using Pb = Lutra.Protocol.Etcd;

namespace Lutra.Hosting.Following;

/// <summary>Compacts where the source has. No cheap call returns that revision, so it bisects with reads of one key.</summary>
internal sealed class CompactionMirror(SourceLink link)
{
    public async Task SyncAsync(CancellationToken stop)
    {
        // A store that is behind the source's compaction waits until it has that revision.
        var (compacted, readable) = (Math.Max(1, link.Context.Keyspace.CompactRevision.Value), link.Context.Revision);
        await link.RevisionAsync(stop);
        if (!await IsCompactedAsync(compacted, stop) || await IsCompactedAsync(readable, stop))
            return;
        while (readable - compacted > 1)
        {
            var middle = compacted + ((readable - compacted) / 2);
            (compacted, readable) = await IsCompactedAsync(middle, stop) ? (middle, readable) : (compacted, middle);
        }

        await link.Context.WriteAsync(new SourceCompactedCommand(link.Session, readable), stop);
    }

    private async Task<bool> IsCompactedAsync(long revision, CancellationToken stop)
    {
        try
        {
            await link.Member.RangeAsync(
                new Pb.RangeRequest { Key = SourceMember.FirstKey, Revision = revision, Serializable = true }, stop);
            return false;
        }
        catch (LutraException refused) when (refused.Error == LutraError.Compacted)
        {
            return true;
        }
    }
}
