using Lutra.Keyspace.Reads;
using Lutra.Node.Backup.Format;
using Lutra.Node.Backup.Reading;
using Lutra.Node.Backup.Restore;
using Lutra.Node.Backup.Writing;
using Lutra.Node.Model;
using Lutra.Node.Model.Options;
using Lutra.Node.Platform;
using Lutra.Node.Restore;
using Lutra.Storage.Files;

namespace Lutra.Node.Backup.Tools;

/// <summary>Works on a backup without a cluster: the destination and the key are all that it needs. Blocks.</summary>
internal sealed class BackupTools(IBackupDestination destination, string? keyFile, CancellationToken cancellationToken)
{
    private readonly Archive archive = new(destination, BackupKey.Load(keyFile), new SystemRandom(), cancellationToken);

    /// <inheritdoc cref="Archive.Names"/>
    public OptionNames Names { get => archive.Names; init => archive.Names = value; }

    /// <summary>From 0 to 1.</summary>
    public Action<double> Progress { get; init; } = _ => { };

    /// <inheritdoc cref="ReplayContext.Warn"/>
    public Action<string> Warn { get; init; } = _ => { };

    /// <summary>Needs no key, and reads only the names of directories.</summary>
    public IReadOnlyList<TimelineName> Timelines(string? timeline) => RestorePlanner.TimelinesOf(archive, timeline);

    /// <summary>Oldest first. Needs no key.</summary>
    public IReadOnlyList<Survey> List(string? timeline) =>
        [.. RestorePlanner.TimelinesOf(archive, timeline).Select(name => new Survey(archive[name])).OrderBy(survey => survey.End?.TimeMillis)];

    /// <summary>The latest last object of the logs; null if there is none. Lists them only from the newest base copy on.</summary>
    /// <param name="known">An earlier result, from which on they are listed instead.</param>
    public LogObject? FindHead(string? timeline, LogObject? known) => Timelines(timeline)
        .Select(name => archive[name].FindHead(known?.First ?? long.MaxValue)).MaxBy(head => (head?.End.TimeMillis, head?.End.Index));

    /// <summary>The live one among all timelines; null if none has taken the place of all others.</summary>
    /// <param name="known">Surveys that need not be repeated.</param>
    public TimelineName? FindLive(IReadOnlyList<Survey> known) => RestorePlanner.Live(
        [.. archive.Timelines().Select(name => known.FirstOrDefault(each => each.Timeline.Name == name) ?? new Survey(archive[name]))])
        ?.Timeline.Name;

    public (RestoredNode Node, TimelineName Timeline, BackupPoint Point) Restore(RestoreRequest request, RestoreOptions options)
    {
        if (options.Errors() is { Count: > 0 } errors)
            throw new ArgumentException(string.Join(Environment.NewLine, errors), nameof(options));
        var folder = Path.Combine(options.Directory, Label.Parse(options.Label).Text);
        if (Directory.Exists(folder))
            NewFolder.RequireFree(new OsFiles(folder), options.Names);
        var downloads = new KeptDownloads(destination, Path.Combine(folder, "backup-downloads"));
        var plan = PlanOf(archive.ReadingFrom(downloads), request);
        var files = new OsFiles(folder);
        NewFolder.Reserve(files);
        using var scratch = new ScratchDirectory(Path.Combine(folder, "replay"));
        if (downloads.Begin())
            Warn("Resuming an interrupted restore: what it has downloaded is not downloaded again.");
        var context = scratch.ContextOf(Progressed, Warn, cancellationToken);
        try
        {
            using var replay = Replay.Run(plan, context.Between(0, 0.75));
            var node = BackupRestore
                .MakeNode(replay, plan.Timeline.Name, files, options, new SystemRandom(), context.Between(0.75, 1).Progress)
                .CreatedAt(TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds(), options.RevisionJump);
            downloads.Discard();
            return (node, plan.Timeline.Name, replay.Point);
        }
        catch (BackupDamageException)
        {
            // The next attempt must see an object that has been repaired.
            downloads.Discard();
            throw;
        }
        catch (BackupUnreadableException fault)
        {
            throw new BackupUnreadableException(
                $"{fault.Message.TrimEnd('.')}. The backup could not be read, which does not mean that it is damaged. Repeat the command "
                + "to resume.", fault);
        }

        void Progressed(double done)
        {
            if (downloads.DiscardIfShortOfRoom())
                Warn("The disk has no room to keep the downloads, so an interrupted restore will start from the beginning.");
            Progress(done);
        }
    }

    /// <param name="write">Is called only once the point has been reached, with the keys and the seconds granted to each lease.</param>
    public BackupPoint Export(
        RestoreRequest request, KeyRange range, string workDirectory, Action<IEnumerable<KeyValue>, Func<long, long?>> write)
    {
        var plan = PlanOf(archive, request);
        using var scratch = ScratchIn(workDirectory);
        using var replay = Replay.Run(plan, scratch.ContextOf(Progress, Warn, cancellationToken));
        using var hold = replay.Keyspace.Hold();
        using var view = hold.Pin();
        write(BackupRestore.KeysOf(replay, range, cancellationToken), lease => LeaseReader.Find(view, lease)?.TtlSeconds);
        return replay.Point;
    }

    /// <summary>Passes the pieces of a snapshot in etcd's format to <paramref name="write"/>.</summary>
    public BackupPoint EtcdSnapshot(RestoreRequest request, string workDirectory, Action<IEnumerable<ReadOnlyMemory<byte>>> write)
    {
        var plan = PlanOf(archive, request);
        using var scratch = ScratchIn(workDirectory);
        using var replay = Replay.Run(plan, scratch.ContextOf(Progress, Warn, cancellationToken));
        write(BackupRestore.EtcdSnapshotOf(replay, cancellationToken));
        return replay.Point;
    }

    /// <summary>Rebuilds the history between two points; without the first, from the oldest base copy that leads to the second.</summary>
    public BackupHistory History(RestoreRequest? from, RestoreRequest to, string workDirectory)
    {
        var plan = PlanOf(archive, to);
        var scratch = ScratchIn(workDirectory);
        try
        {
            return new BackupHistory(plan, from, scratch.ContextOf(Progress, Warn, cancellationToken), scratch);
        }
        catch
        {
            scratch.Dispose();
            throw;
        }
    }

    /// <param name="retention">Null: the one that the timeline records.</param>
    public (TimelineName Timeline, VerificationResult Result) Verify(string? timeline, string workDirectory, TimeSpan? retention = null)
    {
        var survey = SurveyOf(timeline);
        using var scratch = ScratchIn(workDirectory);
        var context = scratch.ContextOf(Progress, Warn, cancellationToken);
        return (survey.Timeline.Name, Verification.Run(survey, context, new SystemRandom(), retention));
    }

    /// <inheritdoc cref="Pruning.Run"/>
    public PruneResult Prune(string? timeline, TimeSpan? retention, bool deletes) => Pruning.Run(SurveyOf(timeline), retention, deletes);

    /// <summary>Asks the writer of a timeline for a <see cref="Renewal"/>.</summary>
    public TimelineName Renew(string? timeline)
    {
        var chosen = SurveyOf(timeline).Timeline;
        chosen.Put($"{Timeline.RenewalPrefix}{Guid.NewGuid():N}", []);
        return chosen.Name;
    }

    private Survey SurveyOf(string? timeline)
    {
        var survey = RestorePlanner.Choose(archive, new RestoreRequest { Timeline = timeline }).Survey;
        MentionOthers(survey.Timeline.Name, timeline);
        return survey;
    }

    private RestorePlan PlanOf(Archive source, RestoreRequest request)
    {
        var plan = RestorePlanner.Plan(source, request);
        MentionOthers(plan.Timeline.Name, request.Timeline);
        return plan;
    }

    private void MentionOthers(TimelineName chosen, string? requested)
    {
        if (requested is null && archive.Timelines().Count is > 1 and var count)
        {
            Warn($"Using the timeline {chosen}, one of {count}. 'lutra backup list' shows all, "
                + $"and {Names[OptionTable.Timeline]} chooses another.");
        }
    }

    private static ScratchDirectory ScratchIn(string directory) => new(Path.Combine(directory, $"lutra-replay-{Guid.NewGuid():N}"));
}
