using Lutra.Raft;
using Lutra.Storage.Bytes;

namespace Lutra.Node.Backup.Format;

/// <summary>The content of a manifest: u128 cluster id, varint term of the last entry, varint count of table entries, u128 hash of the state.</summary>
internal readonly record struct BaseManifest(ClusterId Cluster, Term Term, long Entries, UInt128 Hash)
{
    /// <exception cref="FormatException">It is no manifest.</exception>
    public static BaseManifest Read(ReadOnlyMemory<byte> content)
    {
        var source = new ByteReader(content);
        var manifest = new BaseManifest(new ClusterId(source.UInt128()), new Term(source.Varint()), source.VarintSigned(), source.UInt128());
        source.ExpectEnd();
        return manifest;
    }

    public void Write(ByteWriter target)
    {
        target.UInt128(Cluster.Value);
        target.Varint(Term.Value);
        target.Varint(Entries);
        target.UInt128(Hash);
    }
}
