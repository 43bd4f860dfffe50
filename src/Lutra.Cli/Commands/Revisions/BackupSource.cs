using System.Diagnostics;
using Lutra.Cli.Commands.Backup;
using Lutra.Cli.Input;
using Lutra.Cli.Output;
using Lutra.Node.Backup;
using Lutra.Node.Backup.Format;
using Lutra.Node.Backup.Reading;

namespace Lutra.Cli.Commands.Revisions;

/// <summary>A backup as the source of past states.</summary>
/// <param name="Timeline">See <see cref="RestoreRequest.Timeline"/>.</param>
internal sealed record BackupSource(BackupSession Session, string? Timeline, string WorkDirectory)
{
    private const string Activity = "Reading the backup";

    // A backup that keeps up lacks at most two seconds of writes.
    private static readonly TimeSpan CatchUpTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan CatchUpInterval = TimeSpan.FromMilliseconds(500);

    public CancellationToken Interrupted => Session.Interrupted;

    /// <summary>The cluster's timelines that <see cref="OfAsync"/> has left out, because it writes another.</summary>
    private List<TimelineName> Others { get; init; } = [];

    /// <summary>Limits the source to the timelines of a cluster, unless a timeline was chosen.</summary>
    /// <param name="findWritten">Asks the cluster which timeline it writes; null if it does not say.</param>
    /// <returns>Also whether the timeline is that cluster's.</returns>
    /// <exception cref="BackupException">None was chosen, and the cluster has none, or writes none of its several histories.</exception>
    public async Task<(BackupSource Source, bool IsOwn)> OfAsync(NodeStatus node, Func<CancellationToken, Task<string?>> findWritten)
    {
        // The name of a timeline begins with the low half of the cluster's id.
        var id = node.Cluster is { Length: >= 16 } whole ? whole[^16..] : "unknown";
        var own = Session.Run(Activity, tools => tools.Timelines(Timeline)).Where(name => $"{name.Cluster:x16}" == id).ToList();
        if (own.Exists(name => !name.HasHistoryOf(own[0])))
        {
            if (await findWritten(Interrupted) is { } written && own.Exists(name => name.ToString() == written))
                return (this with { Timeline = written, Others = own.FindAll(name => name.ToString() != written) }, true);
            throw new BackupException(
                $"The backup has several timelines of this cluster, and one may be that of a clone: {string.Join(", ", own)}. "
                + "Choose one with --timeline. The cluster writes none of them, or does not say which.");
        }

        var isOwn = own.Count > 0;
        return isOwn || Timeline is not null
            ? (this with { Timeline = Timeline ?? id }, isOwn)
            : throw new BackupException(
                $"This is not a backup of the cluster {id}. To take keys from another cluster, such as the one that this one was restored "
                + "from, choose its --timeline from 'lutra backup list'.");
    }

    /// <summary>Waits a moment for the backup to reach a revision, and returns whether it has.</summary>
    public async Task<bool> CatchUpAsync(Revision revision)
    {
        var started = Stopwatch.GetTimestamp();
        for (var head = FindHead(); !(head?.End.Revision >= revision.Value); head = FindHead(head))
        {
            if (Stopwatch.GetElapsedTime(started) > CatchUpTimeout)
                return false;
            await Task.Delay(CatchUpInterval, Interrupted);
        }

        return true;
    }

    /// <summary>Replaces a time after the end of the backup, which cannot be restored, with its newest point.</summary>
    public Moment OrNewest(Moment to) => to.Time is { } time && time > FindHead()?.End.Time ? default : to;

    /// <param name="from">Neither time nor revision: as far back as possible.</param>
    /// <param name="to">Neither time nor revision: the newest point.</param>
    public BackupHistory Open(Moment from, Moment to)
    {
        try
        {
            var history = Session.Run(Activity, tools => tools.History(RequestOf(from), RequestOf(to), WorkDirectory));
            ErrorOutput.Hint($"Read the backup up to {history.End}.");
            return history;
        }
        catch (BackupException refusal) when (Others.Count > 0)
        {
            throw new BackupException(
                $"{refusal.Message}{Environment.NewLine}Only the timeline that the cluster writes was read. Its others may be earlier "
                + $"ones or those of a clone. See 'lutra backup list', and choose one with --timeline: {string.Join(", ", Others)}.",
                refusal);
        }
    }

    private LogObject? FindHead(LogObject? known = null) => Session.Run(Activity, tools => tools.FindHead(Timeline, known));

    private RestoreRequest RequestOf(Moment moment) =>
        new() { Timeline = Timeline, Time = moment.Time, Revision = moment.Revision == Revision.None ? null : moment.Revision.Value };
}
