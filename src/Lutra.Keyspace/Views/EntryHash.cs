using System.Buffers.Binary;
using System.Security.Cryptography;
using Lutra.Storage.Bytes;

namespace Lutra.Keyspace.Views;

/// <summary>The first half of a SHA-256 over entries that are written one after the other.</summary>
internal sealed class EntryHash : IDisposable
{
    private const int BatchBytes = 64 * 1024;

    private readonly IncrementalHash hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
    private readonly ByteWriter batch = new(BatchBytes * 2);

    /// <summary>Takes the bytes of the next entry; call <see cref="EndEntry"/> after it.</summary>
    public ByteWriter Entry => batch;

    public void EndEntry()
    {
        if (batch.Length < BatchBytes)
            return;
        hash.AppendData(batch.Written);
        batch.Clear();
    }

    public UInt128 End()
    {
        hash.AppendData(batch.Written);
        batch.Clear();
        Span<byte> digest = stackalloc byte[SHA256.HashSizeInBytes];
        hash.GetHashAndReset(digest);
        return BinaryPrimitives.ReadUInt128LittleEndian(digest);
    }

    public void Dispose() => hash.Dispose();
}
