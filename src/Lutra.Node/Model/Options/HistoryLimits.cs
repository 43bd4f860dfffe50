using System.Buffers.Binary;
using System.Security.Cryptography;
using Lutra.Raft;

namespace Lutra.Node.Model.Options;

/// <summary>
/// How much history a cluster keeps. A compaction cannot be taken back, so the defaults apply only to a cluster that has had them from its
/// first write. Its id says so, because every member has that, also one that joins later, and earlier releases pass it on unchanged.
/// </summary>
/// <param name="Age">Null: no limit.</param>
/// <param name="Revisions">The number to keep, instead of an age. 0: no limit.</param>
/// <param name="Bytes">0: no limit.</param>
internal sealed record HistoryLimits(TimeSpan? Age, long Revisions, long Bytes)
{
    public static readonly TimeSpan AgeDefault = TimeSpan.FromDays(30);

    private const int DiskShare = 10;
    private const int QuotaShare = 4;
    private const int RandomBits = 80;

    public bool AreSet => Age is not null || Revisions > 0 || Bytes > 0;

    /// <summary>The limits that the options name.</summary>
    public static HistoryLimits Of(LutraNodeOptions options) => new(
        options.HistoryRetention > TimeSpan.Zero ? options.HistoryRetention : null, options.HistoryRetentionRevisions,
        options.HistoryRetentionBytes);

    /// <summary>The same with the defaults, if the cluster has them.</summary>
    public static HistoryLimits Of(LutraNodeOptions options, ClusterId cluster, long diskBytes)
    {
        var given = Of(options);
        if (!MayHaveDefaults(options) || options.HistoryRetention == TimeSpan.Zero || Mark(cluster) != cluster)
            return given;
        var shareBytes = Math.Min(
            options.InMemory ? options.MemoryLimitBytes / QuotaShare : diskBytes / DiskShare,
            options.QuotaBytes > 0 ? options.QuotaBytes / QuotaShare : long.MaxValue);

        // On the command line, 0 means no limit. A program cannot tell that from a property that was never set.
        var hasSize = given.Bytes > 0 || options.Values.OriginOf(OptionTable.AutoCompactionSize) is not null;
        return given with { Age = given.Revisions > 0 ? null : given.Age ?? AgeDefault, Bytes = hasSize ? given.Bytes : shareBytes };
    }

    /// <summary>etcd has no defaults, and a standby has the history of its source.</summary>
    public static bool MayHaveDefaults(LutraNodeOptions options) => options is { Mode: not NodeMode.Etcd, Follower: null };

    /// <summary>Replaces the highest 48 bits of an id by a hash of the others. A random id has that form once in 2^48 clusters.</summary>
    public static ClusterId Mark(ClusterId cluster)
    {
        var random = cluster.Value & ((UInt128.One << RandomBits) - 1);
        Span<byte> bytes = stackalloc byte[16];
        BinaryPrimitives.WriteUInt128LittleEndian(bytes, random);
        return new ClusterId((BinaryPrimitives.ReadUInt128LittleEndian(SHA256.HashData(bytes)) << RandomBits) | random);
    }
}
