namespace Lutra.Simulation.Machine.Scheduling;

/// <summary>Common random distributions.</summary>
internal static class RandomExtensions
{
    public static bool Chance(this Random random, double probability) => random.NextDouble() < probability;

    /// <summary>Log-uniform: each order of magnitude is equally likely.</summary>
    public static double LogUniform(this Random random, double least, double most) => least * Math.Pow(most / least, random.NextDouble());

    /// <summary>Log-uniform: each order of magnitude is equally likely.</summary>
    public static TimeSpan LogUniform(this Random random, TimeSpan least, TimeSpan most) =>
        TimeSpan.FromMilliseconds(random.LogUniform(least.TotalMilliseconds, most.TotalMilliseconds));

    public static T OneOf<T>(this Random random, IReadOnlyList<T> choices) => choices[random.Next(choices.Count)];
}
