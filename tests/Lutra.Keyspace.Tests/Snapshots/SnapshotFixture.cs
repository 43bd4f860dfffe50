using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Snapshots;
using Lutra.Raft;
using Lutra.Simulation.Machine.Disk;
using Lutra.Simulation.Machine.Scheduling;
using Lutra.Storage.Files;

namespace Lutra.Keyspace.Tests.Snapshots;

/// <summary>Takes snapshots of a fixture as files on a simulated disk, and restores them into folders.</summary>
internal static class SnapshotFixture
{
    public const string Path = "a.snapshot";

    public static readonly ClusterId Cluster = new(0xC1);

    /// <summary>A state with history, a deleted key, leases, idempotency keys and members.</summary>
    public static KeyspaceFixture Furnished()
    {
        var fixture = new KeyspaceFixture(KeyspaceFixture.Small);
        fixture.Do(new SetFeatureLevelCommand(1));
        fixture.Append(Members().Encode(), EntryKind.Configuration);
        fixture.Put("a", "old");
        fixture.Put("a", "new");
        fixture.Put("gone", "x");
        fixture.Delete("gone");
        fixture.Do(new GrantLeaseCommand(7, 60));
        fixture.Do(new GrantLeaseCommand(8, 60));
        fixture.Do(new GrantLeaseCommand(-9, 60));
        fixture.Put("b", "leased", 7);
        fixture.Put("n", "leased", -9);
        fixture.Put("c", "freed", 8);
        fixture.Put("c", "free");
        fixture.Do(new RevokeLeaseCommand(8));
        fixture.Do(new WriteCommand(Text.Put("s", "once")));
        fixture.Do(new WriteCommand(Text.Put("i", "once")), key: "idem");
        return fixture;
    }

    public static Configuration Members() =>
        new([new Member(new MemberId(1), new NodeId(1), "1", "localhost:1", "localhost:2", MemberRole.Voter)], []);

    public static byte[] Save(KeyspaceFixture fixture)
    {
        using var view = fixture.Store.Pin();
        using var source = new SnapshotSource(view, Cluster, nowMillis: 1_700_000_000_000);
        return ToBytes(source);
    }

    public static byte[] ToBytes(ISnapshotEntries entries)
    {
        using var writer = new SnapshotWriter(entries);
        List<byte> bytes = [];
        while (writer.Next())
            bytes.AddRange(writer.Chunk.Span);
        return [.. bytes];
    }

    /// <summary>A folder with only this file.</summary>
    public static IFiles FolderWith(ReadOnlySpan<byte> snapshot)
    {
        var scheduler = new SimulatedScheduler(1);
        var disk = new SimulatedDisk(scheduler, "disk");
        disk.Plant(Path, snapshot);
        return disk.Mount(scheduler.StartProcess("tool"));
    }

    /// <summary>Every entry as text. Throws if the file is incomplete.</summary>
    public static List<string> ReadAll(ReadOnlySpan<byte> snapshot)
    {
        using var file = FolderWith(snapshot).Open(Path, writable: false);
        using var reader = new SnapshotReader(file);
        List<string> entries = [];
        while (reader.Next())
            entries.Add($"{Convert.ToHexString(reader.Key)} {reader.Version} {Convert.ToHexString(reader.Value.Span)}");
        return entries;
    }

    /// <summary>A fixture with the tables of a restored snapshot.</summary>
    public static KeyspaceFixture Restore(ReadOnlySpan<byte> snapshot, long jump = 1000)
    {
        var folder = FolderWith(snapshot);
        using var file = folder.Open(Path, writable: false);
        using var reader = new SnapshotReader(file);
        StateImport.Write(reader, folder, keyCountMax: 1000, jump);
        var fixture = new KeyspaceFixture(KeyspaceFixture.Small);
        foreach (var name in folder.List("tables"))
        {
            using var made = folder.Open($"tables/{name}", writable: false);
            var bytes = new byte[made.Length];
            Assert.Equal(bytes.Length, made.Read(bytes, 0));
            fixture.Disk.Plant($"tables/{name}", bytes);
        }
        fixture.ReopenTables();
        return fixture;
    }
}
