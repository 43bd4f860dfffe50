using System.Runtime.CompilerServices;
using Lutra.Keyspace.Layout;
using Lutra.Keyspace.Model;
using Lutra.Storage.Bytes;

namespace Lutra.Keyspace.Commands;

/// <summary>Writes and reads the compressed values of one command, and counts what they save and which feature level they need.</summary>
/// <param name="clusterLevel">The feature level that <see cref="TryWriteCompressed"/> may use.</param>
/// <param name="verifies">Whether <see cref="ReadCompressed"/> checks that each value can be decompressed.</param>
internal struct CommandValues(uint clusterLevel = 0, bool verifies = false)
{
    /// <summary>How much longer the values are than their compressed forms.</summary>
    public int SavedBytes { get; private set; }

    /// <summary>0 if no value is compressed.</summary>
    public uint FeatureLevel { get; private set; }

    /// <summary>False if nothing was written, because the value stays as it is.</summary>
    [SkipLocalsInit]
    public bool TryWriteCompressed(ByteWriter target, ReadOnlySpan<byte> value)
    {
        var level = EncodedValue.FeatureLevelOf(value.Length);
        if (level > clusterLevel || EncodedValue.CompressedBytesMax(value) is not (> 0 and var bytesMax))
            return false;
        using var buffer = new ValueBuffer(stackalloc byte[ValueBuffer.StackBytesOf(bytesMax)], bytesMax);
        if (!EncodedValue.TryCompress(value, buffer.Span, out var compressedBytes))
            return false;
        var before = target.Length;
        target.Bytes(buffer.Span[..compressedBytes]);
        SavedBytes += OperationCodec.BytesSizeBytes(value.Length) - (target.Length - before);
        FeatureLevel = Math.Max(FeatureLevel, level);
        return true;
    }

    /// <summary>Returns the client's value. A command cannot expand by more than the limit for commands.</summary>
    public ReadOnlyMemory<byte> ReadCompressed(ref ByteReader source)
    {
        var encoded = EncodedValue.Compressed(source.Bytes());
        SavedBytes += encoded.Length - encoded.Bytes.Length;
        if (SavedBytes > KeyspaceLimits.LargeCommandBytesMax)
            throw new FormatException($"the compressed values exceed {KeyspaceLimits.LargeCommandBytesMax} bytes");
        FeatureLevel = Math.Max(FeatureLevel, EncodedValue.FeatureLevelOf(encoded.Length));
        if (verifies)
            encoded.Verify();
        return new CompressedValue(encoded).Memory;
    }
}
