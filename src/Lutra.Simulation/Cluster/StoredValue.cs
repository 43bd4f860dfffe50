using Lutra.Node.Replica.Loop;
using Lutra.Storage.Files;
using Lutra.Storage.Tables;

namespace Lutra.Simulation.Cluster;

/// <summary>A client's value that is changed on one node only, with valid checksums.</summary>
internal sealed class StoredValue
{
    /// <summary>The first byte of the clients' keys in the tables.</summary>
    public const byte Space = 0x10;

    private readonly byte[] tableKey;
    private readonly ulong revision;
    private readonly byte[] right;
    private readonly byte[] wrong;

    private StoredValue(byte[] tableKey, ulong revision, byte[] right)
    {
        (this.tableKey, this.revision, this.right) = (tableKey, revision, right);
        wrong = [.. right[..^1], (byte)(right[^1] ^ 1)];
    }

    /// <summary>Whether a value can be changed or corrected now, without publishing a part of the applier's work.</summary>
    public static bool CanBePut(SimulatedNode node) => node.Loop?.Replica?.Tables is { IsInstalling: false, HasOpenBatch: false };

    /// <summary>Changes a bit in the newest value of a key, as bad memory does before a write.</summary>
    public static StoredValue Change(RunningReplica replica, ReadOnlySpan<byte> key)
    {
        byte[] tableKey = [Space, .. key];
        var tables = replica.Tables;
        if (Find(tables, tableKey, ulong.MaxValue) is not { } found)
            throw new ArgumentException("Key not found.", nameof(key));
        var stored = new StoredValue(tableKey, found.Version, found.Value);
        stored.Put(tables, stored.wrong);
        return stored;
    }

    /// <summary>Restores the right value, like an operator who replaces a node's data.</summary>
    public void Correct(RunningReplica replica) => Put(replica.Tables, right);

    /// <summary>Whether a node has the wrong value; null: it cannot be read now.</summary>
    public bool? IsAt(SimulatedNode node)
    {
        if (node.Loop?.Replica is not { } replica)
            return null;
        try
        {
            return Find(replica.Tables, tableKey, revision) is { } found && found.Version == revision && found.Value.AsSpan().SequenceEqual(wrong);
        }
        catch (DiskException)
        {
            return null;
        }
    }

    private void Put(TableStore tables, byte[] value)
    {
        tables.Put(tableKey, revision, value);
        tables.Publish(tables.Applied);
        // Otherwise a restart would read the value from the log.
        tables.RequestFlush();
    }

    private static (ulong Version, byte[] Value)? Find(TableStore tables, byte[] tableKey, ulong versionMax)
    {
        using var view = tables.Pin();
        return view.TryGet(tableKey, versionMax, out var version, out var value) ? (version, value.ToArray()) : null;
    }
}
