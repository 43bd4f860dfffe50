using System.Collections.Immutable;
using Lutra.Node.Peers.Messages;
using Lutra.Storage.Bytes;

namespace Lutra.Node.Peers.Frames;

/// <summary>The encoding of a <see cref="BackupFrame"/>. A node's file <c>backup-state</c> has the same state.</summary>
internal static class BackupCodec
{
    private const int KeyIdBytesMax = 64;

    public static FrameKind Write(ByteWriter writer, BackupFrame frame)
    {
        writer.Flag(frame.Settings is not null);
        if (frame.Settings is { } settings)
        {
            Write(writer, settings.Target);
            writer.Varint(settings.RetentionMillis);
        }

        writer.Byte((byte)frame.Activity);
        Write(writer, frame.Damage);
        WriteState(writer, frame.State, frame.Acknowledged);
        return FrameKind.Backup;
    }

    public static BackupFrame Read(ref ByteReader reader)
    {
        var settings = reader.Flag() ? new BackupSettings(ReadTarget(ref reader), reader.VarintLong()) : null;
        var activity = (BackupActivity)reader.Byte();
        var damage = ReadFingerprints(ref reader, BackupFrame.DamageMax);
        var (state, acknowledged) = ReadState(ref reader);
        return new BackupFrame(settings, activity, damage, state, acknowledged);
    }

    public static void WriteState(ByteWriter writer, BackupState? state, AcknowledgedDamage acknowledged)
    {
        writer.Flag(state is not null);
        if (state is not null)
        {
            writer.Varint(state.Version);
            Write(writer, state.Target);
            writer.Varint(state.Branch);
            writer.Varint(state.OldestIndex);
            writer.Varint(state.OldestMillis);
        }

        writer.Varint(acknowledged.Version);
        Write(writer, acknowledged.Fingerprints);
    }

    public static (BackupState? State, AcknowledgedDamage Acknowledged) ReadState(ref ByteReader reader)
    {
        var state = reader.Flag()
            ? new BackupState(reader.VarintLong(), ReadTarget(ref reader), reader.VarintInt32(), reader.VarintLong(), reader.VarintLong())
            : null;
        return (state, new AcknowledgedDamage(reader.VarintLong(), ReadFingerprints(ref reader, AcknowledgedDamage.CountMax)));
    }

    private static void Write(ByteWriter writer, BackupTarget target)
    {
        writer.UInt64(target.Destination);
        writer.Text(target.KeyId ?? "");
    }

    private static BackupTarget ReadTarget(ref ByteReader reader) =>
        new(reader.UInt64(), reader.Text(KeyIdBytesMax) is { Length: > 0 } keyId ? keyId : null);

    private static void Write(ByteWriter writer, ImmutableArray<ulong> fingerprints)
    {
        writer.Varint(fingerprints.Length);
        foreach (var fingerprint in fingerprints)
            writer.UInt64(fingerprint);
    }

    private static ImmutableArray<ulong> ReadFingerprints(ref ByteReader reader, int countMax)
    {
        var fingerprints = new ulong[reader.Count(sizeof(ulong), countMax)];
        foreach (ref var fingerprint in fingerprints.AsSpan())
            fingerprint = reader.UInt64();
        return [.. fingerprints];
    }
}
