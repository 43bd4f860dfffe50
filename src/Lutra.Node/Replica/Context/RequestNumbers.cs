namespace Lutra.Node.Replica.Context;

/// <summary>
/// Numbers for requests to other nodes. They start at a random value, because a reply to this node's previous process may still arrive and
/// must not match a new request. Every number that crosses the network either comes from here, or is valid only together with the term of
/// its request. Loop only.
/// </summary>
/// <param name="origin">A random number of this process.</param>
internal sealed class RequestNumbers(ulong origin)
{
    private ulong last = origin;

    public ulong Next() => ++last;
}
