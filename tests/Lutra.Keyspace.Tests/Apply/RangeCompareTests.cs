using System.Text;
using Lutra.Keyspace.Reads;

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
        fixture.Compresses = true;
        for (var put = 0; put < 2 * Keys; put++)
            fixture.Put($"k{2 * random.Next(Keys):d2}", AnyValue());
        for (var round = 0; round < 30; round++)
        {
            TransactionOperation[] nested = [.. Enumerable.Range(0, random.Next(1, 100)).Select(_ => new TransactionOperation([Draw(), Draw()], [], []))];
            Assert.Equal(
                nested.Select(inner => inner.Compares.All(Holds)),
                fixture.Result<TransactionResult>(new TransactionOperation([], [.. nested], [])).Results.Select(inner => ((TransactionResult)inner).Succeeded));
        }

        // The longer ones are compressed, and a compare decompresses only as much as it needs.
        string AnyValue() => new('v', 200 * random.Next(5));

        // Most ranges are short, because few compares hold for many keys.
        Compare Draw()
        {
            var from = random.Next(90);
            var end = random.Next(8) switch { 0 => "", 1 => $"k{random.Next(90):d2}", _ => $"k{from + random.Next(1, 6):d2}" };
            var target = random.GetItems(Enum.GetValues<CompareTarget>(), 1)[0];
            var result = random.GetItems(Enum.GetValues<CompareResult>(), 1)[0];
            var compare = new Compare(Text.Range($"k{from:d2}", end), target, result);
            return target == CompareTarget.Value
                ? compare with { Value = Encoding.UTF8.GetBytes(AnyValue()) }
                : compare with { Number = random.Next(random.Next(2) == 0 ? 5 : 3 * Keys) };
        }
    }

    private static bool Holds(Compare compare, KeyValue found)
    {
        var order = compare.Target switch
        {
            CompareTarget.Value => found.Value.Span.SequenceCompareTo(compare.Value.Span),
            CompareTarget.Version => found.Version.CompareTo(compare.Number),
            CompareTarget.CreateRevision => found.CreateRevision.Value.CompareTo(compare.Number),
            CompareTarget.ModRevision => found.ModRevision.Value.CompareTo(compare.Number),
            _ => 0L.CompareTo(compare.Number),
        };
        return compare.Result switch
        {
            CompareResult.Equal => order == 0,
            CompareResult.Greater => order > 0,
            CompareResult.Less => order < 0,
            _ => order != 0,
        };
    }

    private bool Holds(Compare compare) => fixture.Range(new RangeOperation(compare.Range)).KeyValues is { IsEmpty: false } all
        ? all.All(found => Holds(compare, found))
        : CompareEvaluator.HoldsForAbsent(compare);
}
