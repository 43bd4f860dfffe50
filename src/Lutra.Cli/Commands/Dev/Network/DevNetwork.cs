using System.Collections.Immutable;

namespace Lutra.Cli.Commands.Dev.Network;

/// <summary>The proxies between the nodes of a development cluster. Clients do not use them. Thread-safe.</summary>
internal sealed class DevNetwork : IDisposable
{
    private readonly Lock gate = new();
    private ImmutableSortedDictionary<int, PeerProxy> proxies = ImmutableSortedDictionary<int, PeerProxy>.Empty;
    private ImmutableSortedSet<int> cut = [];
    private ImmutableDictionary<int, int> delays = ImmutableDictionary<int, int>.Empty;

    public bool IsCut(int number) => cut.Contains(number);

    /// <summary>The milliseconds that the links of a node add in each direction.</summary>
    public int DelayOf(int? number) => number is { } known ? delays.GetValueOrDefault(known) : 0;

    /// <summary>Starts a node's proxy.</summary>
    /// <exception cref="IOException">The node's peer port is in use.</exception>
    public void Connect(DevMember member)
    {
        var to = member.Number;
        var proxy = new PeerProxy(
            member.PeerPort, member.ClientPort, from => MayPass(from, to), from => DelayOf(from) + DelayOf(to), NumberOf);
        lock (gate)
            proxies = proxies.Add(to, proxy);
    }

    public void Disconnect(int number)
    {
        lock (gate)
        {
            if (proxies.TryGetValue(number, out var proxy))
                proxy.Dispose();
            proxies = proxies.Remove(number);
            cut = cut.Remove(number);
        }
    }

    /// <summary>Closes the connections between this node and its peers and blocks new ones.</summary>
    public void Cut(int number)
    {
        lock (gate)
        {
            cut = cut.Add(number);
            foreach (var proxy in proxies.Values)
                proxy.Check();
        }
    }

    public void Slow(int number, int millis)
    {
        lock (gate)
            delays = delays.SetItem(number, millis);
    }

    public void Heal(int number)
    {
        lock (gate)
            (cut, delays) = (cut.Remove(number), delays.Remove(number));
    }

    public void Dispose()
    {
        lock (gate)
        {
            foreach (var proxy in proxies.Values)
                proxy.Dispose();
        }
    }

    private bool MayPass(int? from, int to)
    {
        var off = cut;
        return !off.Contains(to) && (from is null || !off.Contains(from.Value));
    }

    private int? NumberOf(int peerPort)
    {
        foreach (var (number, proxy) in proxies)
        {
            if (proxy.Port == peerPort)
                return number;
        }

        return null;
    }
}
