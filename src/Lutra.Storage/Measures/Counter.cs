namespace Lutra.Storage.Measures;

/// <summary>A thread-safe counter that only grows, without locks or allocations.</summary>
internal sealed class Counter
{
    private long value;

    public long Value => Interlocked.Read(ref value);

    public void Add(long amount = 1) => Interlocked.Add(ref value, amount);
}
