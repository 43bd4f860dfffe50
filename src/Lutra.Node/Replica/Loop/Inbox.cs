using Lutra.Node.Replica.Inputs;

namespace Lutra.Node.Replica.Loop;

/// <summary>
/// A lock-free queue: many threads post, the loop takes everything at once as a linked list. Bounded by request admission for clients; all
/// other inputs answer something that the loop requested.
/// </summary>
internal sealed class Inbox
{
    private LoopInput? newest;

    public void Post(LoopInput input)
    {
        var seen = Volatile.Read(ref newest);
        while (true)
        {
            input.Earlier = seen;
            var found = Interlocked.CompareExchange(ref newest, input, seen);
            if (ReferenceEquals(found, seen))
                return;
            seen = found;
        }
    }

    /// <summary>All inputs, oldest first, as a linked list; null if there are none.</summary>
    public LoopInput? TakeAll()
    {
        var taken = Interlocked.Exchange(ref newest, null);
        LoopInput? oldest = null;
        while (taken is not null)
        {
            var earlier = taken.Earlier;
            taken.Earlier = oldest;
            oldest = taken;
            taken = earlier;
        }

        return oldest;
    }
}
