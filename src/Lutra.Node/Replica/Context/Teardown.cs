using System.Collections.Concurrent;

namespace Lutra.Node.Replica.Context;

/// <summary>
/// The steps that undo a start. Each part adds its own as soon as it has opened something, so a start that fails halfway is undone like a
/// complete one. Thread-safe.
/// </summary>
internal sealed class Teardown : IDisposable
{
    private readonly ConcurrentStack<Action> steps = new();

    public void Add(Action step) => steps.Push(step);

    public T Own<T>(T part)
        where T : IDisposable
    {
        Add(part.Dispose);
        return part;
    }

    /// <summary>Runs each step once, the newest first. If steps throw, the others still run, and the last exception is passed on.</summary>
    public void Dispose()
    {
        if (!steps.TryPop(out var step))
            return;
        try
        {
            step();
        }
        finally
        {
            Dispose();
        }
    }
}
