using FsCheck;
using FsCheck.Fluent;
using Lutra.Keyspace.Commands;
using Lutra.Storage.Tables;

namespace Lutra.Keyspace.Tests.Model;

/// <summary>
/// Compares the product with the model for random commands. Each number determines one step, so a failure can be reduced to few steps.
/// </summary>
public sealed class ModelTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void K05_every_answer_every_old_revision_and_every_restart_agrees_with_the_model(bool spills) =>
        Prop.ForAll(Gen.Choose(0, int.MaxValue - 1).Arrays(), steps =>
        {
            using var run = new ModelComparison(spills ? KeyspaceFixture.Spilling : KeyspaceFixture.Small);
            foreach (var step in steps)
                run.Step(new Random(step));
            run.CompareEverything();
        }).Check(Seeded.Cases(150).WithEndSize(150));
}

/// <summary>One run: a keyspace, a second one that replays the same log in other batches, and the model.</summary>
internal sealed class ModelComparison(TableOptions options) : IDisposable
{
    private readonly ModelKeyspace model = new();
    private readonly KeyspaceFixture fixture = new(options) { Compresses = true };
    private KeyspaceFixture follower = new(seed: 2);

    public void Step(Random random)
    {
        switch (random.Next(30))
        {
            case 6:
                fixture.Flush();
                break;
            case 7:
                fixture.Scheduler.RunUntilIdle();
                break;
            case 8:
                fixture.Restart(powerCut: random);
                break;
            case 9 when random.Next(4) == 0:
                CarryOver();
                break;
            case 0:
                fixture.TimeMillis += random.Next(8) == 0 ? 25 * 3600 * 1000 : random.Next(-5_000, 4_000_000);
                break;
            case 1:
                fixture.Restart();
                break;
            case 2:
                follower.Follow(fixture, () => random.Next(3) == 0);
                Assert.Equal(fixture.Hash(), follower.Hash());
                break;
            case 3 or 4 or 5:
                var range = new RandomCommands(random).Range();
                Assert.Equal(model.Read(range), Read(range));
                break;
            default:
                Command(new RandomCommands(random));
                break;
        }
    }

    public void CompareEverything()
    {
        for (var revision = Math.Max(1, model.Floor - 1); revision <= model.Revision + 1; revision++)
        {
            var all = new RangeOperation(KeyRange.All, Revision: new Revision(revision));
            Assert.Equal(model.Read(all), Read(all));
        }

        Assert.Equal(ModelChanges(), Changes());
        Assert.Equal(ModelEvents(), Events());
        using var view = fixture.Store.Pin();
        Assert.Equal(model.Leases.Values, view.Leases(after: 0, countMax: 100));
        foreach (var lease in new long[] { 7, 8, 9 })
        {
            Assert.Equal(model.Leases.TryGetValue(lease, out var granted) ? granted : null, view.Lease(lease));
            Assert.Equal(
                model.At(model.Revision).Where(pair => pair.Value.Lease == lease).Select(pair => pair.Key), view.KeysOfLease(lease).Select(key => Text.From(key)));
        }

    }

    public void Dispose()
    {
        fixture.Dispose();
        follower.Dispose();
    }

    // A new follower receives the state as files.
    private void CarryOver()
    {
        follower.Dispose();
        follower = new KeyspaceFixture(KeyspaceFixture.Small, seed: 3);
        follower.Install(fixture);
        follower.Follow(fixture, () => true);
        Assert.Equal(fixture.Hash(), follower.Hash());
    }

    private void Command(RandomCommands draw)
    {
        var key = draw.IdempotencyKey();
        var command = draw.Command();
        if (command is not (WriteCommand or CompactCommand))
            key = null;
        var applied = fixture.Do(command, key);
        Assert.Equal(
            model.Apply(new CommandEnvelope(applied.Proposal, fixture.TimeMillis, key), command), ResultText.Of(applied));
        Assert.Equal(model.Revision, fixture.Store.Revision.Value);
        Assert.Equal(Math.Max(0, model.Floor), fixture.Store.CompactRevision.Value);
        Assert.Equal(model.TimeMillis, fixture.Store.LogTimeMillis);
        Assert.Equal((model.At(model.Revision).Count, model.Leases.Count), fixture.Store.Counts);
    }

    private string Read(RangeOperation range)
    {
        try
        {
            return ResultText.Of(fixture.Range(range));
        }
        catch (LutraException exception)
        {
            return ResultText.Of(exception.Error);
        }
    }

    // The change index must have every change of every revision that can be watched, in order.
    private string Changes()
    {
        List<string> changes = [];
        using var view = fixture.Tables.Pin();
        using var cursor = view.OpenCursor();
        for (var found = cursor.Seek([TableKeys.Revisions], ulong.MaxValue); found; found = cursor.Next())
        {
            if ((long)cursor.Version >= model.Floor)
                changes.Add($"{cursor.Version} {Text.From(cursor.Value)}");
        }

        // The changes of one revision differ in their keys; the model knows only the key order.
        changes.Sort(StringComparer.Ordinal);
        return string.Join('\n', changes);
    }

    // The events of a watch from the compacted revision on.
    private string Events()
    {
        List<string> events = [];
        using var view = fixture.Store.Pin();
        using var changes = view.ChangesFrom(new Revision(Math.Max(1, model.Floor)));
        for (; changes.Revision.Value > 0; changes.Next())
        {
            var change = changes.Read(withPrevious: true);
            events.Add($"{change.Current.ModRevision} {(change.IsDelete ? "-" + Text.From(change.Current.Key) : "+" + Text.Of(change.Current))} was {Text.Of(change.Previous)}");
        }

        events.Sort(StringComparer.Ordinal);
        return string.Join('\n', events);
    }

    private string ModelEvents()
    {
        List<string> events = [];
        for (var revision = Math.Max(2, model.Floor); revision <= model.Revision; revision++)
        {
            var (before, after) = (model.At(revision - 1), model.At(revision));
            foreach (var key in before.Keys.Union(after.Keys))
            {
                var (old, now) = (before.GetValueOrDefault(key), after.GetValueOrDefault(key));
                if (ReferenceEquals(old, now))
                    continue;
                var previous = old is not null && revision > model.Floor ? ModelRange.ToKeyValue(key, old) : null;
                events.Add($"{revision} {(now is null ? "-" + key : "+" + Text.Of(ModelRange.ToKeyValue(key, now)))} was {Text.Of(previous)}");
            }
        }

        events.Sort(StringComparer.Ordinal);
        return string.Join('\n', events);
    }

    private string ModelChanges()
    {
        List<string> changes = [];
        for (var revision = Math.Max(2, model.Floor); revision <= model.Revision; revision++)
        {
            var (before, after) = (model.At(revision - 1), model.At(revision));
            changes.AddRange(before.Keys.Union(after.Keys)
                .Where(key => !before.TryGetValue(key, out var old) || !after.TryGetValue(key, out var now) || !ReferenceEquals(old, now))
                .Select(key => $"{revision} {key}"));
        }

        changes.Sort(StringComparer.Ordinal);
        return string.Join('\n', changes);
    }
}
