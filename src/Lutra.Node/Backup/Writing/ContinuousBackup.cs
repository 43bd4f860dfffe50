using Lutra.Node.Backup.Format;
using Lutra.Node.Backup.Reading;
using Lutra.Node.Model.Reports;

namespace Lutra.Node.Backup.Writing;

/// <summary>
/// A node's part in the backup of its cluster (docs/design/decisions/backup.md). <see cref="ShipLog"/> and <see cref="Maintain"/> are each
/// called once a second by a thread that may block. They throw only once the node is stopping, and nothing else in it waits for them.
/// </summary>
internal sealed class ContinuousBackup : IDisposable
{
    public static readonly TimeSpan RoundInterval = TimeSpan.FromSeconds(1);

    private readonly BackupContext context;
    private readonly Archive logArchive;
    private readonly Archive baseArchive;
    private readonly LogShipper shipper;
    private readonly ArchiveKeeper keeper;
    private readonly ScheduledVerification? verification;
    private readonly Attempts shipping;
    private readonly Attempts keeping;
    private volatile IReadOnlyList<TimelineName> otherBranches = [];
    private Surveyed? recorded;
    private Surveyed? compared;

    /// <param name="open">Creates an archive for one thread.</param>
    /// <param name="verify">For the scheduled verification.</param>
    public ContinuousBackup(BackupContext context, Func<Archive> open, Func<Timeline, VerificationResult> verify)
    {
        (this.context, logArchive, baseArchive) = (context, open(), open());
        shipper = new LogShipper(context, logArchive);
        keeper = new ArchiveKeeper(context, baseArchive, shipper);
        verification = context.Backup.VerifyInterval is { } interval ? new ScheduledVerification(context, interval, verify) : null;
        shipping = new Attempts(context, "Uploading the log", pauseMillisMax: 0);
        keeping = new Attempts(context, "Maintaining the backup", pauseMillisMax: 30_000);
    }

    /// <summary>Thread-safe.</summary>
    public BackupStatus Status => Assess().ToStatus(logArchive.Location) with
    {
        KeyId = logArchive.KeyId,
        Failure = shipping.Failure ?? keeping.Failure ?? keeper.Failure,
        UploadedBytes = logArchive.UploadedBytes + baseArchive.UploadedBytes,
        IsWritingBase = keeper.IsWritingBase,
    };

    /// <inheritdoc cref="LogShipper.IsBehind"/>
    public bool IsBehind => shipper.IsBehind;

    public void ShipLog()
    {
        if (context.Agreement.State?.Target.Destination == context.Agreement.Settings!.Target.Destination)
            (context.Backup.Destination as DirectoryDestination)?.ExpectBackup();

        // An idle shipper would not notice that the destination is gone, and would claim that it has every write.
        shipping.Run(() => shipper.Round(isInDoubt: keeping.Failure is not null), () => shipper.IsUploading);
        if (shipping.Failure is null)
            context.Agreement.Progressed();
        Announce();
    }

    /// <summary>Called instead of <see cref="ShipLog"/> when the node stops.</summary>
    public void FinishLog()
    {
        shipping.Run(shipper.Finish, () => shipper.IsUploading);
        context.Agreement.Save();
    }

    public void Maintain()
    {
        keeping.Run(() =>
        {
            try
            {
                keeper.Round();
            }
            finally
            {
                RecordOldest();
            }

            if (keeper is not { Surveyed: { } known, IsWritingBase: false })
                return;
            LookForOtherWriters(known);

            // The status must show the losses that a verification has seen.
            if (verification?.Round(known, keeper.RequestBase) == true)
                keeper.Resurvey();
        }, () => keeper is { Surveyed: not null, IsWritingBase: false });
        Announce();
    }

    /// <summary>Called by the thread of <see cref="Maintain"/>.</summary>
    public void Dispose() => keeper.Dispose();

    private BackupAssessment Assess() => context.WriterTerm is not null && keeper.Surveyed is { } known
        ? new BackupAssessment(context, shipper.Shipped, known, verification?.Last, otherBranches)
        : new BackupAssessment(context, shipper.Shipped, known: null, verification: null, otherBranches: []);

    private void Announce()
    {
        var assessment = Assess();
        context.Agreement.Found(assessment.IsBroken, assessment.Damage);
        context.Agreement.Save();
    }

    /// <summary>Lets the cluster remember what it can restore, so that a loss is noticed, whoever writes the backup then.</summary>
    private void RecordOldest()
    {
        if (keeper.Surveyed is not { LacksLog: false, Survey: { IsEndRestorable: true } survey } known || ReferenceEquals(known, recorded))
            return;

        // Until the first upload, a directory may lack the file by which it is recognised.
        if (!context.Agreement.IsEstablished && shipper.Shipped.Cost == 0)
            return;
        var oldest = survey.Intervals[0].Start;
        if (BackupAssessment.LostBeginning(context, known) is null)
            context.Agreement.Restorable(survey.Timeline.Name.Branch, oldest.Index, oldest.TimeMillis);
        recorded = context.Agreement.IsEstablished ? known : null;
    }

    /// <summary>Once for each survey: a copy of this cluster may have continued the timeline, or have begun its own.</summary>
    private void LookForOtherWriters(Surveyed known)
    {
        if (ReferenceEquals(known, compared))
            return;
        if (known.Survey.LogEnd?.Index > context.Applied().Index)
            shipper.RequestTakeover(known.Log.Takeovers);
        var (own, before) = (known.Survey.Timeline.Name, otherBranches);

        // A new timeline gets the branch after the highest, so only that one needs watching.
        if (compared?.Log.Takeovers != known.Log.Takeovers || otherBranches.Count > 0
            || baseArchive.MayHave(own with { Branch = own.Branch + 1 }))
            otherBranches = [.. baseArchive.Timelines().Where(other => other.Cluster == own.Cluster && other.Branch != own.Branch)];

        // A timeline that began after the end of this one would pass for its successor.
        if (otherBranches.Except(before).Any())
            shipper.RequestMarker();
        compared = known;
    }
}
