using System.Buffers;
using System.Security.Cryptography;
using Lutra.Keyspace.Model;
using Lutra.Keyspace.Views;

namespace Lutra.Keyspace.Snapshots.Etcd;

/// <summary>
/// Writes a view as an etcd snapshot, chunk by chunk: the database image, then its SHA-256. The length is known only after a first pass
/// over everything.
/// </summary>
internal sealed class EtcdSnapshotWriter : IDisposable
{
    private const int PieceBytes = 64 * 1024;
    private const int RecordsAtOnce = 1000;

    private readonly KeyspaceView view;
    private readonly long sortBytesMax;
    private readonly IncrementalHash hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
    private readonly ArrayBufferWriter<byte> piece = new(2 * PieceBytes);
    private EtcdImage image;
    private EtcdImageSize size;
    private bool isMeasured;
    private bool hasEnded;

    /// <param name="view">Must outlive this object.</param>
    public EtcdSnapshotWriter(KeyspaceView view)
        : this(view, KeyspaceLimits.ResponseBytesMax)
    {
    }

    /// <param name="sortBytesMax">The memory for sorting versions below the compacted revision.</param>
    internal EtcdSnapshotWriter(KeyspaceView view, long sortBytesMax)
    {
        ArgumentNullException.ThrowIfNull(view);
        view.RequireWholeCopy();
        (this.view, this.sortBytesMax) = (view, sortBytesMax);
        image = new EtcdImage(view, sortBytesMax, target: null, measured: null);
    }

    /// <summary>The length of the image without the hash; valid once <see cref="Measure"/> has returned false.</summary>
    public long ImageBytes { get; private set; }

    /// <summary>The chunk that <see cref="Next"/> produced; valid until the next call.</summary>
    public ReadOnlyMemory<byte> Piece => piece.WrittenMemory;

    /// <summary>Measures a thousand more records; false at the end.</summary>
    public bool Measure()
    {
        if (isMeasured)
            return false;
        for (var records = 0; records < RecordsAtOnce; records += image.IsSorting ? RecordsAtOnce : 1)
        {
            if (image.Step())
                continue;
            (size, ImageBytes, isMeasured) = (image.Size, image.LengthBytes, true);
            image.Dispose();
            image = new EtcdImage(view, sortBytesMax, piece, size);
            return false;
        }
        return true;
    }

    /// <summary>Produces the next chunk of about 64 KiB, which may be empty while keys are sorted, and finally the hash; false after that.</summary>
    public bool Next()
    {
        Invariant.Holds(isMeasured, "The snapshot size must be computed before the snapshot is written.");
        if (hasEnded)
            return false;
        piece.ResetWrittenCount();
        var more = image.Step();
        while (more && !image.IsSorting && piece.WrittenCount < PieceBytes)
            more = image.Step();
        if (more || piece.WrittenCount > 0)
        {
            hash.AppendData(piece.WrittenSpan);
            return true;
        }
        Invariant.Holds(image.Size == size, "A pinned state must not change between passes.");
        hash.GetHashAndReset(piece.GetSpan(SHA256.HashSizeInBytes));
        piece.Advance(SHA256.HashSizeInBytes);
        return hasEnded = true;
    }

    public void Dispose()
    {
        image.Dispose();
        hash.Dispose();
    }
}
