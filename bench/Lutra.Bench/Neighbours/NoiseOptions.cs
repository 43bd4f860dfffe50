using Lutra.Bench.Load;

namespace Lutra.Bench.Neighbours;

/// <param name="First">The number of the first neighbour, to repeat a part of a long run.</param>
/// <param name="Last">The number of the last one.</param>
/// <param name="Callers">The concurrent requests of every neighbour; 0 draws them.</param>
/// <param name="Compares">Whether the same neighbours also run against etcd.</param>
/// <param name="IsVerbose">Whether to report each neighbour, and the nodes' memory twice a second.</param>
internal sealed record NoiseOptions(int Seed, TimeSpan Duration, int First, int Last, int Callers, bool Compares, bool IsVerbose, string[] Words)
{
    public const int Nodes = 3;

    public IEnumerable<Neighbour> Neighbours
    {
        get
        {
            var schedule = Neighbour.Schedule(Seed, Nodes, Callers > 0 ? [Callers] : [1, 10, 100, 1000], Compares).Skip(First);
            var skipped = schedule.First().Start;
            return schedule.Select(one => one with { Start = one.Start - skipped }).TakeWhile(one => one.Start < Duration && one.Number <= Last);
        }
    }

    public static NoiseOptions Parse(string[] words)
    {
        var given = LoadOptions.Parse(words);
        var options = new NoiseOptions(
            given.Number("seed", 1), TimeSpan.FromSeconds(given.Number("seconds", 60)), given.Number("first", 0), given.Number("last", int.MaxValue),
            given.Number("callers", 0), given.Number("etcd", 1) != 0, given.Number("verbose", 0) != 0, words);
        given.RefuseUnknown();
        return options;
    }
}
