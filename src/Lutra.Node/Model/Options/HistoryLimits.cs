using System.Buffers.Binary;
using System.Security.Cryptography;
using Lutra.Raft;

namespace Lutra.Node.Model.Options;

/// <summary>
/// How much history a cluster keeps. A compaction cannot be taken back, so the defaults apply only to a cluster that has had them from its
/// first revision. Its replicated state says so.
/// </summary>
/// <param name="Age">Null: no limit.</param>
/// <param name="Revisions">The number to keep, instead of an age. 0: no limit.</param>
/// <param name="Bytes">0: no limit.</param>
internal sealed record HistoryLimits(TimeSpan? Age, long Revisions, long Bytes)
{
    public static readonly TimeSpan AgeDefault = TimeSpan.FromDays(30);

    private const int DiskShare = 10;
    private const int QuotaShare = 4;
    private const int MinimumShare = 10;
    private const int RandomBits = 80;

    public bool AreSet => Age is not null || Revisions > 0 || Bytes > 0;

    /// <summary>The limits that the options name.</summary>
    public static HistoryLimits Of(LutraNodeOptions options) => new(
        options.HistoryRetention > TimeSpan.Zero ? options.HistoryRetention : null, options.HistoryRetentionRevisions,
        options.HistoryRetentionBytes);

    /// <summary>The same in a cluster that has the defaults.</summary>
    public static HistoryLimits WithDefaults(LutraNodeOptions options, long diskBytes)
    {
        var given = Of(options);
        if (!MayHaveDefaults(options) || options.HistoryRetention == TimeSpan.Zero)
            return given;
        var shareBytes = Math.Min(diskBytes / DiskShare, QuotaOf(options) / QuotaShare);

        // On the command line, 0 means no limit. A program cannot tell that from a property that was never set.
        var hasSize = given.Bytes > 0 || options.Values.OriginOf(OptionTable.AutoCompactionSize) is not null;
        return given with { Age = given.Revisions > 0 ? null : given.Age ?? AgeDefault, Bytes = hasSize ? given.Bytes : shareBytes };
    }

    /// <summary>etcd has no defaults.</summary>
    public static bool MayHaveDefaults(LutraNodeOptions options) => options.Mode != NodeMode.Etcd;

    /// <summary>Whether 0.11.0 created the cluster with the defaults. The highest 48 bits of its id are then a hash of the rest.</summary>
    public static bool IsMarked(ClusterId cluster)
    {
        var random = cluster.Value & ((UInt128.One << RandomBits) - 1);
        Span<byte> bytes = stackalloc byte[16];
        BinaryPrimitives.WriteUInt128LittleEndian(bytes, random);
        return cluster.Value == ((BinaryPrimitives.ReadUInt128LittleEndian(SHA256.HashData(bytes)) << RandomBits) | random);
    }

    /// <summary>The size of the history that a lack of room never cuts.</summary>
    public long MinimumBytes(LutraNodeOptions options, long diskBytes) =>
        Math.Min(Bytes, Math.Min(diskBytes, QuotaOf(options)) / MinimumShare);

    private static long QuotaOf(LutraNodeOptions options) =>
        Math.Min(options.InMemory ? options.MemoryLimitBytes : long.MaxValue, options.QuotaBytes > 0 ? options.QuotaBytes : long.MaxValue);
}
