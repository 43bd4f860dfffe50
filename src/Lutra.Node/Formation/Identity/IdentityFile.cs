using System.Buffers.Binary;
using Lutra.Node.Model;
using Lutra.Node.Model.Options;
using Lutra.Raft;
using Lutra.Storage.Files;

namespace Lutra.Node.Formation.Identity;

/// <summary>
/// The file <c>identity</c> in a node's folder. It contains two copies; each is written and synced before the other is touched, so that one
/// is always valid after a torn write or a damaged sector.
/// </summary>
/// <remarks>Holds the folder's lock until disposed.</remarks>
internal sealed class IdentityFile : IDisposable
{
    public const string Path = "identity";
    public const string LockPath = "lock";

    /// <summary>This file exists while a restore fills the directory. Until there is an identity, the other files are incomplete.</summary>
    public const string UnfinishedRestorePath = "unfinished-restore";

    private const string RemovedPath = "removed";
    private const ulong FirstSequence = 1;

    // If one of these has files but the identity is missing, the identity was lost and must not be replaced by a new one.
    public static readonly string[] FoldersOfData = ["log", "tables"];

    private readonly IFiles files;
    private readonly IDisposable? folderLock;
    private IFile? file;
    private ulong sequence;
    private bool saving;

    private IdentityFile(IFiles files, IDisposable? folderLock)
    {
        this.files = files;
        this.folderLock = folderLock;
        Current = null!;
    }

    /// <summary>What is on disk, but with the cluster name of this start.</summary>
    public NodeIdentity Current { get; private set; }

    /// <summary>
    /// Locks the folder and reads its identity, or creates one in an empty folder. Increments the boot counter on disk. Blocks.
    /// </summary>
    /// <param name="random">For a new node id; must be cryptographic in a real process.</param>
    /// <exception cref="FolderInUseException">Another process uses this folder.</exception>
    /// <exception cref="DamagedFileException">Both copies are damaged, or the identity is missing although there is data.</exception>
    /// <exception cref="LutraException">The folder belongs to another node id or cluster name, or to a newer version.</exception>
    public static IdentityFile Open(
        IFiles files, Label label, string clusterName, Random random, long wallMillis = 0, OptionNames? names = null)
    {
        var opened = new IdentityFile(files, files.Lock(LockPath));
        try
        {
            if (files.Exists(RemovedPath))
                opened.DiscardRemoved();
            if (files.Exists(Path))
                opened.Load(label, clusterName, wallMillis, names ?? OptionNames.Embedded);
            else
                opened.CreateNew(label, clusterName, random);
            return opened;
        }
        catch
        {
            opened.Dispose();
            throw;
        }
    }

    /// <summary>
    /// Makes <paramref name="formation"/> durable, then calls <paramref name="completed"/> on any thread, with null for success. One call
    /// at a time. Blocks for two syncs on a real disk, which happens only while a cluster is created.
    /// </summary>
    public void Save(FormationRecord formation, Action<DiskException?> completed)
    {
        if (saving)
            throw new InvalidOperationException("Concurrent writes to the identity file are not allowed.");
        saving = true;
        var identity = Current with { Formation = formation };
        var copy = IdentityFormat.Write(identity, ++sequence);
        Submit(copy, slot: 0, failure =>
        {
            if (failure is null)
                Submit(copy, slot: 1, Finished);
            else
                Finished(failure);
        });

        void Finished(DiskException? failure)
        {
            if (failure is null)
                Current = identity;
            saving = false;
            completed(failure);
        }
    }

    /// <summary>Makes the next <see cref="Open"/> move the data and this identity aside.</summary>
    public void MarkRemoved()
    {
        if (!files.Exists(RemovedPath))
            files.Create(RemovedPath).Dispose();
    }

    /// <summary>Writes the first identity of a folder durably. The caller holds the folder's lock.</summary>
    public static void Create(IFiles files, NodeIdentity identity)
    {
        var copy = IdentityFormat.Write(identity, FirstSequence);
        using var created = new FileReplacement(files, Path);
        created.File.SetLength(2 * IdentityFormat.SlotBytes);
        created.File.Write(copy.Span, 0);
        created.File.Write(copy.Span, IdentityFormat.SlotBytes);
        created.Commit();
    }

    /// <summary>Reads the identity without starting the node. Without the folder's lock, the result may be outdated.</summary>
    /// <exception cref="DamagedFileException">Both copies are damaged, or there is none.</exception>
    public static NodeIdentity Read(IFiles files)
    {
        using var reading = new IdentityFile(files, null);
        reading.ReadCopies(writable: false);
        return reading.Current;
    }

    public static NodeId NewNodeId(Random random)
    {
        Span<byte> bytes = stackalloc byte[sizeof(ulong)];
        ulong value;
        do
        {
            random.NextBytes(bytes);
            value = BinaryPrimitives.ReadUInt64LittleEndian(bytes);
        }
        while (value == 0);
        return new NodeId(value);
    }

    public void Dispose()
    {
        file?.Dispose();
        folderLock?.Dispose();
    }

    private void Submit(ReadOnlyMemory<byte> copy, int slot, Action<DiskException?> completed) =>
        files.Submit(new DiskRequest(file!, copy, (long)slot * IdentityFormat.SlotBytes, Sync: true, completed));

    private void CreateNew(Label label, string clusterName, Random random)
    {
        if (files.Exists(UnfinishedRestorePath))
        {
            throw new LutraException(
                LutraError.InvalidArgument, $"A restore into {files.Location} was interrupted. Run it again, or empty the directory to start a new node.");
        }
        foreach (var folder in FoldersOfData)
        {
            if (files.List(folder).Count > 0)
            {
                throw new DamagedFileException(
                    Path, 0,
                    $"the file is missing, but '{folder}' in {files.Location} contains data; "
                    + $"move the file back if it was moved, or {ReplaceAdvice(label)}");
            }
        }
        Current = new NodeIdentity(NewNodeId(random), label, clusterName, Boots: 1, Fresh.Record);
        sequence = FirstSequence;
        Create(files, Current);
        file = files.Open(Path, writable: true);
    }

    private static string ReplaceAdvice(Label? label) =>
        $"{(label is { } id ? $"run 'lutra member replace {id.Text}'" : "replace the member")} and start the node with an empty directory";

    /// <param name="label">For the advice in an error; null if it is unknown.</param>
    /// <returns>Whether the second copy is newer.</returns>
    private bool ReadCopies(bool writable, Label? label = null)
    {
        file = files.Open(Path, writable);
        var first = ReadSlot(0, out var firstFault);
        var second = ReadSlot(1, out _);
        if (first is null && second is null)
        {
            throw new DamagedFileException(
                Path, 0, $"{firstFault} (in {files.Location}); {ReplaceAdvice(label)}, or restore a backup if it was the only member");
        }

        var secondIsNewer = first is null || second?.Sequence > first.Value.Sequence;
        (Current, sequence) = secondIsNewer ? second!.Value : first!.Value;
        return secondIsNewer;
    }

    private void Load(Label label, string clusterName, long wallMillis, OptionNames names)
    {
        var secondIsNewer = ReadCopies(writable: true, label);
        RequireOwner(label, clusterName, names);
        // The process that created the file may have died before the directory was synced.
        files.SyncDirectory("");

        var started = Current.Started(wallMillis);
        if (started.Formation is Begun { DiscardsData: true } begun)
        {
            DiscardData();
            started = started with { Formation = begun with { DiscardsData = false } };
        }

        var copy = IdentityFormat.Write(started, ++sequence);
        // Overwrites the older copy first, so that the newest stays valid until the new one is durable.
        foreach (var slot in secondIsNewer ? [0, 1] : (int[])[1, 0])
        {
            file!.Write(copy.Span, (long)slot * IdentityFormat.SlotBytes);
            file.Sync();
        }

        // A new name is stored with the first record of the formation, so that a mistyped one can be corrected until then.
        Current = started with { ClusterName = clusterName };
    }

    /// <summary>The marker is durable first and deleted last, so that the old identity never runs with part of its data.</summary>
    private void DiscardRemoved()
    {
        files.SyncDirectory("");
        try
        {
            ReplacedData.MoveAside(files);
        }
        catch (DiskException)
        {
            // A full disk has no room even for a folder. Any other fault occurs again here.
            DiscardData();
            if (files.Exists(Path))
                files.Delete(Path);
        }

        files.SyncDirectory("");
        files.Delete(RemovedPath);
        files.SyncDirectory("");
    }

    /// <summary>Repeated after a crash until the identity or the marker no longer requests it.</summary>
    private void DiscardData()
    {
        foreach (var folder in FoldersOfData)
        {
            foreach (var name in files.List(folder))
                files.Delete($"{folder}/{name}");
            // Also if it is empty: an earlier process may have deleted the files without syncing.
            files.CreateDirectory(folder);
            files.SyncDirectory(folder);
        }
    }

    private (NodeIdentity Identity, ulong Sequence)? ReadSlot(int slot, out string? fault)
    {
        fault = null;
        var bytes = new byte[IdentityFormat.SlotBytes];
        var read = file!.Read(bytes, (long)slot * IdentityFormat.SlotBytes);
        try
        {
            return IdentityFormat.Read(bytes.AsSpan(0, read));
        }
        catch (FormatException damage)
        {
            fault = damage.Message;
            return null;
        }
        catch (NotSupportedException newer)
        {
            throw new LutraException(LutraError.InvalidArgument, $"The file '{Path}' in {files.Location} cannot be used: {newer.Message}. Start the version of Lutra that wrote it, or a later one.", newer);
        }
    }

    private void RequireOwner(Label label, string clusterName, OptionNames names)
    {
        var (idOption, clusterOption) = (names[OptionTable.Id], names[OptionTable.Cluster]);
        var otherDirectory = $"or use a different {names[OptionTable.Dir]}";
        if (Current.Label != label)
        {
            throw new LutraException(
                LutraError.InvalidArgument,
                $"The data directory {files.Location} belongs to node {Current.Label}, but {idOption} is {label}. "
                + $"Start with {idOption}={Current.Label}, {otherDirectory}.");
        }
        if (Current.ClusterName != clusterName && !Current.AwaitsClusterName)
        {
            throw new LutraException(
                LutraError.InvalidArgument,
                $"The data directory {files.Location} belongs to the cluster named '{Current.ClusterName}', "
                + $"but {clusterOption} is {clusterName}. "
                + (Current.Formation is Fresh && Current.BaseState == default
                    ? "The node never joined that cluster and has no data: delete the directory to change the name."
                    : $"Start with {clusterOption}={Current.ClusterName}, {otherDirectory}."));
        }
    }
}
