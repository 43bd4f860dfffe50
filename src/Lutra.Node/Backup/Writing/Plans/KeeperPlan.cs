namespace Lutra.Node.Backup.Writing.Plans;

/// <summary>Decides what the <see cref="ArchiveKeeper"/> of the writer does after a survey.</summary>
internal static class KeeperPlan
{
    public static KeeperStep Next(KeeperFacts facts) => facts switch
    {
        { LacksLog: true } => KeeperStep.TakeOverAgain,

        // A copy that waits for the log must not hold up pruning, for which the log may be waiting.
        { IsWritingBase: true } => KeeperStep.Wait,
        { SinceBase: null } or { IsBaseRequested: true } or { SinceBase.NeedsBase: true } => KeeperStep.WriteBase,
        { MayDelete: true } => KeeperStep.Tidy,
        _ => KeeperStep.Wait,
    };
}

/// <param name="LacksLog">Uploaded objects are missing from the end of the log.</param>
/// <param name="SinceBase">Null if no base copy leads to the end of the log.</param>
internal sealed record KeeperFacts(bool LacksLog, bool IsWritingBase, bool IsBaseRequested, bool MayDelete, LogSinceBase? SinceBase);

/// <summary>The log after the newest base copy, and the limits at which another copy is due.</summary>
internal sealed record LogSinceBase(long Entries, long Cost, long CostMax, long AgeMillis, long AgeMillisMax)
{
    public bool NeedsBase => Entries > 0 && (Cost >= CostMax || AgeMillis >= AgeMillisMax);
}

internal enum KeeperStep
{
    Wait,

    /// <summary>Have the shipper find the end of the log again.</summary>
    TakeOverAgain,

    WriteBase,

    /// <summary>Record the retention, merge the log and finish a renewal.</summary>
    Tidy,
}
