namespace Lutra.Storage.Tables.Reading;

/// <summary>Sampling with probability proportional to size. The same items always give the same sample.</summary>
internal static class SizeSampling
{
    private const int Refinements = 4;

    /// <summary>
    /// Lays the items end to end and takes one point in each of about <paramref name="countMax"/> equal steps. Items of at least a step
    /// are always chosen. The points are scattered within their steps, since keys often repeat a pattern.
    /// </summary>
    /// <returns>Each chosen item with the number of items that it represents.</returns>
    public static IEnumerable<(T Item, double Factor)> Choose<T>(List<T> items, Func<T, double> sizeOf, int countMax)
    {
        var sizes = items.ConvertAll(item => sizeOf(item));
        var step = items.Count <= countMax ? 0 : StepOf(sizes, countMax);
        var (passed, point) = (0.0, 0L);
        for (var at = 0; at < items.Count; at++)
        {
            if (sizes[at] >= step)
            {
                yield return (items[at], 1);
                continue;
            }
            passed += sizes[at] / step;
            var first = point;
            while (point + Scatter(point) < passed)
                point++;
            if (point > first)
                yield return (items[at], (point - first) * step / sizes[at]);
        }
    }

    /// <summary>A large item takes one place in the sample however many steps it spans, which leaves more for the others.</summary>
    private static double StepOf(List<double> sizes, int countMax)
    {
        var step = double.MaxValue;
        for (var round = 0; round < Refinements; round++)
        {
            var (large, rest) = (0, 0.0);
            foreach (var size in sizes)
                (large, rest) = size >= step ? (large + 1, rest) : (large, rest + size);
            step = rest / Math.Max(1, countMax - large);
        }
        return step;
    }

    /// <returns>From 0 to 1.</returns>
    private static double Scatter(long point)
    {
        var bits = (ulong)(point + 1) * 0x9E3779B97F4A7C15;
        bits = (bits ^ (bits >> 31)) * 0xBF58476D1CE4E5B9;
        return (bits >> 11) / (double)(1UL << 53);
    }
}
