using System.Buffers.Binary;
using Lutra.Keyspace.Model;
using Lutra.Keyspace.Snapshots;
using Lutra.Node.Formation;
using Lutra.Node.Formation.Identity;
using Lutra.Node.Peers.Messages;
using Lutra.Node.Restore;
using Lutra.Raft;
using Lutra.Storage.Files;

namespace Lutra.Node.Backup.Restore;

/// <summary>
/// Recovers from the permanent loss of a majority: inspects the remaining folders and creates a new cluster of one node from the most
/// complete one, with a new cluster id and node id. The folders are locked and not modified.
/// </summary>
internal sealed class Recovery : IDisposable
{
    private readonly List<Survivor> survivors = [];
    private readonly List<SurvivingFolder> folders = [];
    private readonly List<IFiles> sources = [];

    // The positions in both lists of the folders that are corrupt, as opposed to unusable for another reason.
    private readonly List<int> corrupt = [];
    private Survivor? best;

    private Recovery()
    {
    }

    /// <summary>In the given order.</summary>
    public IReadOnlyList<SurvivingFolder> Folders => folders;

    /// <summary>The most complete folder; null if none is usable.</summary>
    public SurvivingFolder? Best { get; private set; }

    /// <summary>What may be lost; null if no folder is usable.</summary>
    public LossReport? Loss { get; private set; }

    /// <summary>The recovered node keeps this name, and must be started with it.</summary>
    internal string ClusterName => (Salvaged?.Identity ?? Chosen.Identity).ClusterName;

    /// <summary>What is left of <see cref="Best"/> if that is corrupt; otherwise null.</summary>
    internal Salvage? Salvaged { get; private set; }

    /// <summary>Why <see cref="Salvaged"/> could not be used as it is.</summary>
    internal string? SalvageCause { get; private set; }

    private Survivor Chosen => best ?? throw new LutraException(LutraError.InvalidArgument, "None of the data directories is usable.");

    /// <exception cref="FolderInUseException">A node runs on one of them.</exception>
    /// <exception cref="LutraException">They belong to different clusters, or two are copies of one node.</exception>
    internal static Recovery Open(IReadOnlyList<IFiles> folders)
    {
        var recovery = new Recovery();
        try
        {
            foreach (var files in folders)
                recovery.Add(files);
            recovery.Validate();
            return recovery;
        }
        catch
        {
            recovery.Dispose();
            throw;
        }
    }

    /// <summary>
    /// Reads all of <see cref="Best"/>, and takes the next folder if it is corrupt. If all are, salvages the one that has the newest state.
    /// </summary>
    internal void VerifyOrSalvage()
    {
        while (best is not null && DamageOf(best) is { } damage)
        {
            corrupt.Add(folders.IndexOf(Best!));
            folders[corrupt[^1]] = new SurvivingFolder(Best!.Folder, damage.Message);
            survivors.Remove(best);
            best.Dispose();
            (Best, Loss) = (null, null);
            Validate();
        }

        if (best is not null)
            return;
        var chosen = -1;
        foreach (var at in corrupt)
            chosen = TrySalvage(at) ? at : chosen;
        if (Salvaged is null)
            return;
        SalvageCause = folders[chosen].Fault;
        Best = folders[chosen] = SurvivingFolder.Of(Salvaged);
    }

    /// <summary>Creates the folder of the new cluster's only member from <see cref="Best"/>.</summary>
    /// <param name="progress">From 0 to 1.</param>
    internal RestoredNode Make(IFiles target, long? revisionJump, long nowMillis, Random random, Action<double> progress)
    {
        var identity = NewIdentity(
            Salvaged?.Identity ?? Chosen.Identity, Salvaged?.Configuration ?? Chosen.Configuration, nowMillis, random);
        var cluster = ((Begun)identity.Formation).ClusterProposal.Cluster;
        var revision = Salvaged is { State: { EntryCount: var count } left }
            ? NewFolder.Make(target, new CountedEntries(left.Open(cluster, nowMillis), count, progress), count, revisionJump, identity)
            : NewFolder.Make(target, () => Chosen.PinState(nowMillis), revisionJump, identity, progress);
        return new RestoredNode(
            target.Location, identity.Label.Text, identity.Node.ToString(), cluster.ToString(), Best!.Revision, Best.Keys,
            Salvaged?.State.Leases ?? Chosen.Leases, revision).CreatedAt(nowMillis, revisionJump);
    }

    /// <summary>The state of <see cref="Best"/> as the bytes of a snapshot, for a new cluster of several nodes.</summary>
    internal IEnumerable<ReadOnlyMemory<byte>> Save(long nowMillis)
    {
        using var state = Salvaged is null ? Chosen.PinState(nowMillis) : null;
        using var writer = new SnapshotWriter(state?.Entries ?? Salvaged!.State.Open(Salvaged.Cluster, nowMillis));
        while (writer.Next())
            yield return writer.Chunk;
    }

    public void Dispose()
    {
        foreach (var survivor in survivors)
            survivor.Dispose();
        Salvaged?.Dispose();
    }

    private static DamagedFileException? DamageOf(Survivor survivor)
    {
        try
        {
            using var state = survivor.PinState(nowMillis: 0);
            while (state.Entries.Next())
                _ = state.Entries.Value;
            return null;
        }
        catch (DamagedFileException damage)
        {
            return damage;
        }
    }

    /// <summary>True if the folder has more than those before it.</summary>
    private bool TrySalvage(int at)
    {
        static (ulong, ulong, long) Rank(Salvage salvage) => (salvage.Last.Term.Value, salvage.Last.Index.Value, salvage.State.Keys);
        Salvage found;
        try
        {
            found = new Salvage(sources[at]);
        }
        catch (Exception fault) when (fault is DiskException or LutraException or UnsupportedEntryException)
        {
            if (fault.Message != folders[at].Fault)
                folders[at] = folders[at] with { Fault = $"{folders[at].Fault}. {fault.Message}" };
            return false;
        }

        var isBetter = Salvaged is null || Rank(found).CompareTo(Rank(Salvaged)) > 0;
        using var other = isBetter ? Salvaged : found;
        Salvaged = isBetter ? found : Salvaged;
        return other is null || other.Cluster == Salvaged!.Cluster
            ? isBetter
            : throw new LutraException(LutraError.InvalidArgument, $"{other.Folder} and {Salvaged.Folder} belong to different clusters.");
    }

    private void Add(IFiles files)
    {
        sources.Add(files);
        try
        {
            var survivor = Survivor.Open(files);
            survivors.Add(survivor);
            folders.Add(SurvivingFolder.Of(files.Location, survivor));
        }
        catch (FolderInUseException)
        {
            throw;
        }
        catch (Exception fault) when (fault is DiskException or LutraException)
        {
            if (fault is DamagedFileException)
                corrupt.Add(folders.Count);
            folders.Add(new SurvivingFolder(files.Location, fault.Message));
        }
    }

    private void Validate()
    {
        var clusters = survivors.Select(survivor => survivor.Cluster).Distinct().ToArray();
        if (clusters.Length > 1)
        {
            throw new LutraException(
                LutraError.InvalidArgument,
                $"These directories belong to different clusters: {string.Join("; ", folders.Where(folder => folder.Fault is null).Select(folder => $"{folder.Folder} of {folder.Cluster}"))}. Specify directories of one cluster only.");
        }
        if (survivors.GroupBy(survivor => survivor.Identity.Node).FirstOrDefault(same => same.Count() > 1) is { } twice)
            throw new LutraException(LutraError.InvalidArgument, $"Two of these directories are copies of one node (id {twice.First().Identity.Label}). Specify only the newer one.");

        // Raft's order of logs (paper, section 5.4.1): the log with the later last term, or the longer one in the same term, contains every
        // committed entry of the other.
        best = survivors.OrderByDescending(survivor => survivor.Last.Term).ThenByDescending(survivor => survivor.Last.Index).ThenBy(survivor => survivor.Identity.Label).FirstOrDefault();
        if (best is null)
            return;
        Best = folders.First(folder => folder.Node == best.Identity.Node.ToString());
        Loss = LossReport.Of(best, survivors);
    }

    private static NodeIdentity NewIdentity(NodeIdentity from, Configuration configuration, long nowMillis, Random random)
    {
        var node = IdentityFile.NewNodeId(random);
        Span<byte> drawn = stackalloc byte[16];
        random.NextBytes(drawn);
        var cluster = RevisionClock.Stamp(new ClusterId(BinaryPrimitives.ReadUInt128LittleEndian(drawn)), nowMillis);
        var label = from.Label;
        var known = configuration.MemberOf(from.Node)
            ?? throw new LutraException(
                LutraError.InvalidArgument, $"Node {label} had been removed from its cluster. Recover from the data directory of a current member.");
        var member = new Member(new MemberId(IdentityFile.NewNodeId(random).Value), node, label.Text, known.PeerAddress, known.ClientAddress, MemberRole.Voter);
        var proposal = new ClusterProposal(new Ballot(1, node), cluster, new Configuration([member], []));
        return new NodeIdentity(node, label, from.ClusterName, Boots: 1, new Begun(proposal), BaseState: cluster.Value);
    }
}
