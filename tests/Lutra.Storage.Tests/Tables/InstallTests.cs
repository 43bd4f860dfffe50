using Lutra.Storage.Scheduling;
using Lutra.Storage.Tables.Format;

namespace Lutra.Storage.Tests.Tables;

public sealed class InstallTests
{
    [Fact]
    public void A_pinned_set_of_tables_stays_readable_through_merges_and_makes_the_same_state_elsewhere()
    {
        var random = new Random(1);
        using var source = new TableFixture();
        source.Open();
        for (var i = 0; i < 2; i++)
        {
            source.Batch(random, puts: 40);
            source.FlushAll();
        }
        source.Batch(random);
        var set = source.Store.PinTables();
        var durable = set.Applied;
        Assert.Equal(TableFixture.At(2), durable);
        for (var i = 0; i < 6; i++)
        {
            source.Batch(random);
            source.FlushAll();
        }

        using var target = new TableFixture(2);
        target.Open();
        target.Batch(random);
        List<string> received = [];
        foreach (var file in set.Files)
        {
            // In pieces, as in a transfer.
            var bytes = new byte[file.LengthBytes];
            for (var offset = 0; offset < bytes.Length; offset += 100)
            {
                var piece = bytes.AsSpan(offset, Math.Min(100, bytes.Length - offset));
                Assert.Equal(piece.Length, set.Read(file, piece, offset));
            }
            received.Add($"incoming/{file.Number}");
            target.Disk.Plant(received[^1], bytes);
            using var verification = TableVerification.Begin(target.Files, received[^1]);
            while (verification.Advance() == Work.Unfinished)
            {
                // The next piece.
            }
            Assert.Equal(file.Checksum, verification.Checksum);
            Assert.Equal(file.LengthBytes, verification.LengthBytes);
        }
        var pinned = set.Files.Select(file => file.Path).ToArray();
        Assert.All(pinned, path => Assert.Contains(path, source.TablePaths));
        set.Dispose();
        source.Settle();
        Assert.All(pinned, path => Assert.DoesNotContain(path, source.TablePaths));

        var before = target.Store.Pin();
        var installed = false;
        target.States[durable] = source.States[durable];
        target.Store.Install(received, durable, () => installed = true);
        target.Settle();
        Assert.True(installed);
        Assert.Equal((durable, durable), (target.Store.Durable, target.Store.Applied));
        target.AssertShown(random);
        using (var view = target.Store.Pin())
            Assert.Equal(durable, view.Applied);
        Assert.Equal(TableFixture.At(1), before.Applied);
        before.Dispose();
        target.Restart(powerCut: random);
        target.AssertShown(random);
        target.Batch(random);
        target.FlushAll();
        target.AssertShown(random);
    }

    [Fact]
    [Reaches("storage: flush abandoned for install")]
    public void S05_an_installation_ends_flushes_and_merges_that_are_under_way_and_frees_the_applier()
    {
        var random = new Random(2);
        using var source = new TableFixture();
        source.Open();
        source.LastVersion = 700;
        source.Batch(random, puts: 60);
        source.FlushAll();
        using var set = source.Store.PinTables();
        for (var eventsBefore = 0; eventsBefore < 60; eventsBefore++)
        {
            using var target = new TableFixture((ulong)eventsBefore);
            var store = target.Open();
            for (var i = 0; i < 3; i++)
            {
                target.Batch(random, puts: 100);
                target.Settle();
            }
            while (store.HasRoom)
                target.Batch(random);
            for (var i = 0; i < eventsBefore; i++)
                target.Scheduler.RunOne();
            var old = store.Pin();
            var hadRoom = store.HasRoom;
            target.States[set.Applied] = source.States[set.Applied];
            store.Install(CrashTests.Received(target, source.Disk, set), set.Applied, () => { });
            Assert.Throws<InvalidOperationException>(() => store.Install([], set.Applied, () => { }));
            Assert.Throws<InvalidOperationException>(() => store.Put([1], 1, [2]));
            Assert.Throws<InvalidOperationException>(() => store.Publish(set.Applied));
            target.Settle();
            Assert.Empty(target.Failures);
            Assert.Equal(set.Applied, store.Applied);
            Assert.True(store.HasRoom);
            Assert.True(hadRoom || target.RoomAgainCount > 0);
            target.AssertShown(random);
            target.States[old.Applied].AssertShownBy(old, random);
            old.Dispose();
            target.Settle();
            Assert.Single(target.TablePaths);
            target.GoOnFrom(set.Applied);
            target.Batch(random);
            target.FlushAll();
            target.Restart();
            target.AssertShown(random);
        }
    }

    [Fact]
    [Reaches("storage: manifest edit abandoned for install")]
    public void An_installation_replaces_a_flush_that_found_the_disk_full_at_any_point()
    {
        using var source = new TableFixture();
        source.Open();
        for (var i = 0; i < 2; i++)
            source.Batch(new Random(i));
        source.FlushAll();
        using var set = source.Store.PinTables();
        for (var room = 0; ; room += 16)
        {
            using var target = new TableFixture();
            target.Open();
            target.Batch(new Random(2));
            target.Disk.Faults.QuotaBytes = target.Disk.UsedBytes + room;
            target.Store.RequestFlush();
            target.Settle();
            if (target.OutOfSpace.Count == 0)
                break;

            target.Disk.Faults.QuotaBytes = null;
            target.States[set.Applied] = source.States[set.Applied];
            target.Store.Install(CrashTests.Received(target, source.Disk, set), set.Applied, () => { });
            target.Settle();
            target.Store.RetryWrites();
            target.Settle();
            Assert.Empty(target.Failures);
            Assert.Equal(set.Applied, target.Restart().Applied);
            target.AssertShown(new Random(room));
        }
    }

    [Fact]
    public void The_empty_state_can_be_installed_and_a_full_disk_only_delays_it()
    {
        var random = new Random(3);
        using var fixture = new TableFixture();
        fixture.Open();
        fixture.Batch(random);
        fixture.FlushAll();
        fixture.Disk.Faults.QuotaBytes = fixture.Disk.UsedBytes + 10;
        fixture.Batch(random);
        fixture.Store.RequestFlush();
        fixture.Settle();
        Assert.Equal([true], fixture.OutOfSpace);
        var installed = false;
        fixture.States[TableFixture.At(900)] = new ModelState();
        fixture.Store.Install([], TableFixture.At(900), () => installed = true);
        fixture.Settle();
        Assert.False(installed);
        fixture.AssertShown(random);
        fixture.Disk.Faults.QuotaBytes = null;
        fixture.Store.RetryWrites();
        fixture.Settle();
        Assert.True(installed);
        Assert.Equal([true, false], fixture.OutOfSpace);
        Assert.Empty(fixture.TablePaths);
        fixture.Restart();
        Assert.Equal(TableFixture.At(900), fixture.Store.Applied);
    }

    [Fact]
    public void Nothing_is_installed_in_the_middle_of_a_batch()
    {
        using var fixture = new TableFixture();
        fixture.Open();
        fixture.Put([1], [2]);
        Assert.Throws<InvalidOperationException>(() => fixture.Store.Install([], TableFixture.At(5), () => { }));
    }
}
