using Lutra.Node.Peers;
using Lutra.Node.Peers.Frames;
using Lutra.Raft;
using Lutra.Storage.Bytes;
using Lutra.Storage.Files;
using Lutra.Storage.Scheduling;

namespace Lutra.Node.Identity;

/// <summary>The contents of the file <c>evidence</c>.</summary>
/// <param name="Members">The evidence about the other members.</param>
/// <param name="Verdict">Why this directory is a copy; null if it is not known to be one, or has caught up.</param>
/// <param name="Waived">See <see cref="SelfCheck.Waived"/>.</param>
internal sealed record StoredEvidence(
    StartHistory Starts, IReadOnlyList<MemberEvidence> Members, string? Verdict, LogIndex Waived = default);

/// <summary>
/// The file <c>evidence</c>, which is replaced as a whole in the background. Without it a node detects fewer copies, but is never taken
/// for one, so its errors do not stop the node. Thread-safe.
/// </summary>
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
