using Lutra.Node.Replica.Inputs;
using Lutra.Raft;

namespace Lutra.Node.Replica.Apply;

/// <summary>
/// Writes that were appended or sent and wait to be applied here. Taking a write out makes the taker complete it, so each is completed
/// once: by the applier, or by the loop after a timeout or a lost leader.
/// </summary>
internal sealed class PendingWrites
{
    private readonly Lock gate = new();
    private readonly Dictionary<ulong, ClientWrite> byNumber = [];
    private readonly Queue<(ulong Number, long DeadlineMillis)> byAge = new();

    public int Count
    {
        get
        {
            lock (gate)
                return byNumber.Count;
        }
    }

    /// <summary>The term that the applier has reached. Writes of earlier terms that still wait can never be applied.</summary>
    public Term AppliedTerm
    {
        get
        {
            lock (gate)
                return field;
        }
        set
        {
            lock (gate)
                field = value;
        }
    }

    public void Add(ClientWrite write)
    {
        lock (gate)
        {
            write.IsApplying = false;
            byNumber.Add(write.Number, write);
            byAge.Enqueue((write.Number, write.DeadlineMillis));
        }
    }

    public ClientWrite? Take(ulong number)
    {
        lock (gate)
            return byNumber.Remove(number, out var write) ? write : null;
    }

    /// <summary>The applier is working on a write, so its next deadline is extended. False if the write no longer waits.</summary>
    public bool MarkApplying(ulong number)
    {
        lock (gate)
        {
            if (!byNumber.TryGetValue(number, out var write))
                return false;
            write.IsApplying = true;
            return true;
        }
    }

    /// <summary>Takes writes that timed out. Deadlines are almost in order of arrival, so one may be found slightly late.</summary>
    /// <param name="extensionMillis">The additional time for a write that is being applied.</param>
    public void TakeExpired(long nowMillis, int extensionMillis, List<ClientWrite> into)
    {
        lock (gate)
        {
            while (byAge.TryPeek(out var oldest) && (oldest.DeadlineMillis <= nowMillis || !byNumber.ContainsKey(oldest.Number)))
            {
                byAge.Dequeue();
                if (!byNumber.TryGetValue(oldest.Number, out var write))
                    continue;
                if (write.IsApplying)
                {
                    write.IsApplying = false;
                    byAge.Enqueue((oldest.Number, nowMillis + extensionMillis));
                }
                else
                {
                    byNumber.Remove(oldest.Number);
                    into.Add(write);
                }
            }
        }
    }

    /// <summary>Takes matching writes, oldest first. Rare, because it visits all.</summary>
    public void TakeWhere(Func<ClientWrite, bool> condition, List<ClientWrite> into)
    {
        lock (gate)
        {
            var found = into.Count;
            foreach (var write in byNumber.Values)
            {
                if (condition(write))
                    into.Add(write);
            }

            // In order of arrival, so that simulator runs are repeatable.
            into.Sort(found, into.Count - found, Comparer<ClientWrite>.Create((left, right) => left.Number.CompareTo(right.Number)));
            for (var at = found; at < into.Count; at++)
                byNumber.Remove(into[at].Number);
        }
    }
}
