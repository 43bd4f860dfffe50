namespace Lutra.Keyspace.Tests;

public sealed class RangeCompareTests : IDisposable
{
    private const int Keys = 40;

    private readonly KeyspaceFixture fixture = new();

    public RangeCompareTests()
    {
        for (var number = 0; number < Keys; number++)
            fixture.Put($"k{2 * number:d2}");
    }

    public void Dispose() => fixture.Dispose();

    [Fact]
    public void Overlapping_ranges_are_read_once_also_in_nested_transactions()
    {
        Compare[] compares = [.. Enumerable.Range(0, 60).Select(from => new Compare(Text.Range($"k{from:d2}", "l"), CompareTarget.Version, CompareResult.Equal, 1))];
        var before = fixture.Store.Progress;
        Assert.True(fixture.Result<TransactionResult>(new TransactionOperation([.. compares], [new TransactionOperation([.. compares], [], [])], [])).Succeeded);
        Assert.InRange(fixture.Store.Progress - before, Keys, Keys + 5);
    }

    [Fact]
    public void Each_compare_has_the_result_that_it_has_alone()
    {
        var random = new Random(Seeded.Seed());
        for (var round = 0; round < 30; round++)
        {
            TransactionOperation[] nested = [.. Enumerable.Range(0, random.Next(1, 100)).Select(_ => new TransactionOperation([Draw(), Draw()], [], []))];
            Assert.Equal(
                nested.Select(inner => inner.Compares.All(Holds)),
                fixture.Result<TransactionResult>(new TransactionOperation([], [.. nested], [])).Results.Select(inner => ((TransactionResult)inner).Succeeded));
        }

        Compare Draw() => new(
            Text.Range($"k{random.Next(90):d2}", random.Next(8) == 0 ? "" : $"k{random.Next(90):d2}"), CompareTarget.ModRevision,
            random.GetItems(Enum.GetValues<CompareResult>(), 1)[0], random.Next(Keys));
    }

    private bool Holds(Compare compare) => fixture.Range(new RangeOperation(compare.Range)).KeyValues
        .Select(found => found.ModRevision.Value).DefaultIfEmpty().All(revision => CompareEvaluator.HoldsFor(compare, new LiveKey(revision, 0, 0, 0), default));
}
