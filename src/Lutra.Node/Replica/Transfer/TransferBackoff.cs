using Lutra.Raft;

namespace Lutra.Node.Replica.Transfer;

/// <summary>
/// Delays the next transfer to a member after one has failed at either disk. The pause grows with the bytes that were sent in vain, and
/// doubles with each failure in a row. Loop only.
/// </summary>
internal sealed class TransferBackoff
{
    private const long PauseMillisMin = 250;
    private const long PauseMillisMax = 10 * 60_000;
    private const long BytesPerMilli = 100_000;
    private const int DoublingsMax = 5;

    private readonly Dictionary<NodeId, (int Failures, long UntilMillis)> members = [];

    public bool Delays(NodeId member, long nowMillis) => members.TryGetValue(member, out var pause) && nowMillis < pause.UntilMillis;

    public void Failed(NodeId member, long sentBytes, long nowMillis)
    {
        var failures = members.GetValueOrDefault(member).Failures;
        var pauseMillis = (PauseMillisMin + (sentBytes / BytesPerMilli)) << Math.Min(failures, DoublingsMax);
        members[member] = (failures + 1, nowMillis + Math.Min(pauseMillis, PauseMillisMax));
    }

    public void Reset(NodeId member) => members.Remove(member);
}
