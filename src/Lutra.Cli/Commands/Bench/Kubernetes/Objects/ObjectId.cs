namespace Lutra.Cli.Commands.Bench.Kubernetes.Objects;

/// <summary>Names an object within its kind. A pod that replaces another has its index and the next generation.</summary>
internal readonly record struct ObjectId(int Index, long Generation = 0)
{
    /// <summary>So many objects with consecutive indexes resemble each other, as the pods of a deployment do.</summary>
    public const int GroupSize = 30;

    public int Group => Index / GroupSize;

    public ulong Hash => Mix(Mix((ulong)Index) + (ulong)Generation);

    /// <summary>Spreads every bit of a number over all bits.</summary>
    public static ulong Mix(ulong number)
    {
        number = (number + 0x9E3779B97F4A7C15) * 0xD6E8FEB86659FD93;
        number = (number ^ (number >> 32)) * 0xD6E8FEB86659FD93;
        return number ^ (number >> 32);
    }
}
