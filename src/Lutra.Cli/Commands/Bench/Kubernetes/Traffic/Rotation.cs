using System.Numerics;

namespace Lutra.Cli.Commands.Bench.Kubernetes.Traffic;

/// <summary>Visits every index once in each lap, in long strides: keys that are written in their order would favour the store.</summary>
internal sealed class Rotation
{
    private readonly long stride;

    public Rotation(int count)
    {
        Count = count;
        stride = Math.Max(1, (long)(count * 0.618));
        while (!BigInteger.GreatestCommonDivisor(stride, count).IsOne)
            stride++;
    }

    public int Count { get; }

    public int this[long turn] => (int)(turn % Count * stride % Count);
}
