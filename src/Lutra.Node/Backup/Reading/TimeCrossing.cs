namespace Lutra.Node.Backup;

/// <summary>
/// Finds the two neighbouring points between which the log passes a time. A leader with a wrong clock makes it pass that time more than once,
/// but with a jump, so the neighbours that are closest in time count. The two ends of the log count as jumps too.
/// </summary>
internal sealed class TimeCrossing(long timeMillis)
{
    private (BackupPoint? Before, BackupPoint After, long JumpMillis)? best;
    private BackupPoint? last;

    /// <summary>Null before the beginning of the log, or after its end.</summary>
    public (BackupPoint? Before, BackupPoint? After) Found =>
        last?.TimeMillis <= timeMillis && !(best?.JumpMillis <= timeMillis - last.Value.TimeMillis) ? (last, null) : (best?.Before, best?.After);

    public void Add(BackupPoint next)
    {
        var fromMillis = last?.TimeMillis ?? timeMillis;
        if (fromMillis <= timeMillis && timeMillis < next.TimeMillis && !(best?.JumpMillis <= next.TimeMillis - fromMillis))
            best = (last, next, next.TimeMillis - fromMillis);
        last = next;
    }
}
