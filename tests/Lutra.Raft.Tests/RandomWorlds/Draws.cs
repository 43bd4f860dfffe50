namespace Lutra.Raft.Tests.RandomWorlds;

internal static class Draws
{
    public static bool Happens(this Random random, double probability) => random.NextDouble() < probability;

    public static T OneOf<T>(this Random random, IReadOnlyList<T> choices) => choices[random.Next(choices.Count)];
}
