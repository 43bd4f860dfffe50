using Lutra.Keyspace.Layout;
using Lutra.Keyspace.Tests.Snapshots;
using Lutra.Raft;

namespace Lutra.Keyspace.Tests;

/// <summary>Tables, log entries and a snapshot written by release 0.1.0, including sessions, which later releases do not have.</summary>
public sealed class FirstReleaseTests : IDisposable
{
    private readonly KeyspaceFixture opened = new(KeyspaceFixture.MergesAlways);
    private readonly KeyspaceFixture replayed = new(KeyspaceFixture.MergesAlways);
    private readonly string keys;
    private readonly byte[] snapshot = [];

    public FirstReleaseTests()
    {
        var lines = File.ReadAllLines(Path.Combine(AppContext.BaseDirectory, "Restart", "written-by-0.1.0.txt")).Select(line => line.Split(' ', 2)).ToArray();
        keys = lines[0][1];
        foreach (var line in lines[1..])
        {
            switch (line[0])
            {
                case "entry":
                    replayed.Append(Convert.FromBase64String(line[1][2..]), (EntryKind)(line[1][0] - '0'));
                    break;
                case "snapshot":
                    snapshot = Convert.FromBase64String(line[1]);
                    break;
                default:
                    opened.Disk.Plant(line[0], Convert.FromBase64String(line[1]));
                    break;
            }
        }

        opened.ReopenTables();
        opened.Log.AddRange(replayed.Log);
    }

    [Fact]
    public void Its_tables_open_and_its_log_replays_to_the_same_state()
    {
        Assert.Equal(keys, opened.All());
        Assert.Equal(keys, replayed.All());
        Assert.Equal(opened.Hash(), replayed.Hash());
        Assert.Equal((6L, 2L), opened.Store.Counts);
    }

    [Fact]
    public void Merges_drop_its_sessions()
    {
        Assert.Contains(opened.TableEntries(), entry => entry.Key[0] == TableKeys.RetiredSessions);
        opened.Merge();
        Assert.DoesNotContain(opened.TableEntries(), entry => entry.Key[0] == TableKeys.RetiredSessions);
        Assert.Equal(keys, opened.All());
    }

    [Fact]
    public void Its_snapshot_is_restored_without_sessions()
    {
        using var restored = SnapshotFixture.Restore(snapshot);
        Assert.Equal(keys, restored.All());
        Assert.DoesNotContain(restored.TableEntries(), entry => entry.Key[0] == TableKeys.RetiredSessions);
    }

    public void Dispose()
    {
        opened.Dispose();
        replayed.Dispose();
    }
}
