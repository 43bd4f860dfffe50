using Lutra.Node.Model;
using Lutra.Node.Peers.Frames;
using Lutra.Node.Peers.Messages;
using Lutra.Raft;
using Lutra.Storage.Bytes;
using Lutra.Storage.Files;
using Lutra.Storage.Scheduling;

namespace Lutra.Node.Formation.Identity;

/// <summary>The contents of the file <c>evidence</c>.</summary>
/// <param name="Members">The evidence about the other members.</param>
/// <param name="Verdict">Why this directory is a copy; null if it is not known to be one, or has caught up.</param>
/// <param name="Waived">See <see cref="SelfCheck.Waived"/>.</param>
internal sealed record StoredEvidence(
    StartHistory Starts, IReadOnlyList<MemberEvidence> Members, string? Verdict, LogIndex Waived = default);

/// <summary>
/// The file <c>evidence</c>, which lets a cluster notice that a member was started on an older copy of its data directory. Such a member
/// has forgotten votes and entries, and cannot tell so by itself. Therefore each node remembers what the other members have stored durably,
/// which is called evidence, and which starts have happened in its own directory. This file keeps both over a restart. Thread-safe.
/// </summary>
/// <remarks>
/// <para>
/// The file is replaced as a whole, in the background, and only the newest of several waiting saves is written. A save is reported as
/// durable only if it is, because a node announces a start to the others only after that. The file names its node, and another node ignores
/// it. Without the file a node detects fewer copies, but is never taken for one, so an error is a warning and does not stop the node.
/// </para>
/// <para>
/// For example, node 1 has saved that node 2 stored entry 900 during its start number 7. The whole cluster loses power, and node 2 returns
/// on a disk image from its start number 6. Node 1 reads this file and sends the evidence in its hello. Node 2 finds neither that start nor
/// that entry in its directory, and does not vote. docs/design/decisions/identity.md has the whole argument.
/// </para>
/// </remarks>
internal sealed class EvidenceFile(IFiles files, NodeId node, IScheduler scheduler, Action<string> warn) : IStage
{
    public const string Path = "evidence";

    private readonly ChecksummedFile file = new(files, Path, version: 1, sizeBytesMax: 32 * 1024);
    private Write? pending;
    private bool hasFailed;

    public string Name => "evidence";

    public StageKind Kind => StageKind.Background;

    /// <summary>Null if the file is missing or unreadable, or was left by an earlier node in this directory. Blocks.</summary>
    public StoredEvidence? Load()
    {
        try
        {
            return file.Read() is { } payload ? Decode(payload) : null;
        }
        catch (Exception failure) when (failure is DiskException or FormatException)
        {
            warn($"Ignoring the file '{Path}' in {files.Location}; the other members restore what they know of it: {failure.Message}");
            return null;
        }
    }

    /// <summary>Replaces a save that has not begun.</summary>
    /// <param name="ended">Called on another thread with whether the file is durable, unless a later save replaces this one.</param>
    public void Save(StoredEvidence evidence, Action<bool> ended)
    {
        Volatile.Write(ref pending, new Write(Encode(evidence), ended));
        scheduler.Ready(this);
    }

    public bool Step()
    {
        if (Interlocked.Exchange(ref pending, null) is not { } write)
            return false;
        try
        {
            file.Write(write.Bytes);
            hasFailed = false;
        }
        catch (DiskException failure)
        {
            if (!hasFailed)
                warn($"Could not save the file '{Path}', so older copies of data directories may go undetected: {failure.Message}");
            hasFailed = true;
        }

        write.Ended(!hasFailed);
        return false;
    }

    private byte[] Encode(StoredEvidence evidence)
    {
        var writer = new ByteWriter();
        writer.UInt64(node.Value);
        writer.Varint(evidence.Starts.CompleteFrom);
        writer.Varint(evidence.Starts.Starts.Length);
        foreach (var start in evidence.Starts.Starts)
            EvidenceCodec.Write(writer, start);
        // As an entry about this node, which 0.4.0 can read.
        var waived = new MemberEvidence { Node = node, Committed = evidence.Waived };
        EvidenceCodec.Write(writer, evidence.Waived == default ? evidence.Members : [.. evidence.Members, waived]);
        writer.Text(TextLimit.Shorten(evidence.Verdict ?? "", HelloCodec.RefusalBytesMax));
        return writer.Detach();
    }

    private StoredEvidence? Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new ByteReader(bytes);
        var owner = new NodeId(reader.UInt64());
        var completeFrom = reader.Varint();
        var starts = new NodeStart[reader.Count(itemBytesMin: 9, StartHistory.StartsMax)];
        foreach (ref var start in starts.AsSpan())
            start = EvidenceCodec.ReadStart(ref reader);
        var members = EvidenceCodec.Read(ref reader);
        var verdict = reader.Text(HelloCodec.RefusalBytesMax);
        if (completeFrom == 0)
            throw new FormatException("Its first start has the number 0.");
        if (owner != node)
            return null;
        return new StoredEvidence(
            new StartHistory(completeFrom, [.. starts]), [.. members.Where(member => member.Node != node)],
            verdict.Length == 0 ? null : verdict, Array.Find(members, member => member.Node == node).Committed);
    }

    private sealed record Write(byte[] Bytes, Action<bool> Ended);
}
