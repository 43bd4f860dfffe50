using Lutra.Raft;

namespace Lutra.Node.Replica.Transfer;

/// <summary>
/// The configurations applied since this node's start, with their indexes. A state transfer needs the configuration at its index.
/// </summary>
internal sealed class ConfigurationHistory(LogIndex first, Configuration configuration)
{
    private readonly Lock gate = new();
    private readonly List<(LogIndex From, Configuration Configuration)> history = [(first, configuration)];

    public void Add(LogIndex from, Configuration configuration)
    {
        lock (gate)
            history.Add((from, configuration));
    }

    /// <summary>A state was installed: older configurations are no longer needed.</summary>
    public void Restart(LogIndex from, Configuration configuration)
    {
        lock (gate)
        {
            history.Clear();
            history.Add((from, configuration));
        }
    }

    public Configuration At(LogIndex index)
    {
        lock (gate)
        {
            for (var at = history.Count - 1; at > 0; at--)
            {
                if (history[at].From <= index)
                    return history[at].Configuration;
            }

            return history[0].Configuration;
        }
    }

    /// <summary>The tables contain everything up to <paramref name="durable"/>, so no older state will be sent.</summary>
    public void Forget(LogIndex durable)
    {
        lock (gate)
        {
            while (history.Count > 1 && history[1].From <= durable)
                history.RemoveAt(0);
        }
    }
}
