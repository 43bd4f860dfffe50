using Lutra.Node.Backup.Format;

namespace Lutra.Node.Backup.Writing;

/// <summary>The objects that this node has found corrupt, which their names do not show. One thread only.</summary>
internal sealed class KnownDamage(BackupContext context)
{
    private readonly HashSet<string> corrupt = [];

    /// <summary>Whether there is damage that the last survey did not know of.</summary>
    public bool HasNews { get; private set; }

    /// <summary>Surveys a timeline as if its corrupt objects were missing.</summary>
    public Survey Survey(Timeline timeline)
    {
        var survey = new Survey(timeline, corrupt: corrupt);
        corrupt.IntersectWith(survey.IncompleteBases.Select(copy => copy.Name).Concat(survey.CorruptLog.Select(log => log.Name)));
        HasNews = false;

        // One object is read first, because a destination may not know sizes.
        if (survey.TruncatedBases is [var copy, ..] && !IsIntact(timeline, copy))
            corrupt.UnionWith(survey.TruncatedBases.Select(each => each.Name));
        if (survey.TruncatedLog is [var log, ..] && !IsIntact(log.Name, () => timeline.Read(log)))
            corrupt.UnionWith(survey.TruncatedLog.Select(each => each.Name));
        if (!HasNews)
            return survey;
        survey = new Survey(timeline, corrupt: corrupt);
        HasNews = false;
        return survey;
    }

    /// <summary>Reads every object of a copy. A failure of the destination is thrown, because it says nothing about the copy.</summary>
    /// <returns>False if the copy is missing or corrupt.</returns>
    public bool IsIntact(Timeline timeline, BaseCopy copy) => IsIntact(copy.Name, () => timeline.Check(copy));

    /// <summary>Reads every base copy and log object. A failure of the destination is thrown.</summary>
    /// <returns>How many of them were not known to be corrupt, and are.</returns>
    public int ReadAll(Survey survey)
    {
        var (timeline, known) = (survey.Timeline, corrupt.Count);
        foreach (var copy in survey.Bases)
            IsIntact(timeline, copy);
        foreach (var (log, content) in timeline.Read(timeline.Log()))
            IsIntact(log.Name, () => content());
        return corrupt.Count - known;
    }

    /// <param name="name">That of a log object, or of the manifest of a base copy.</param>
    public void Add(string name, BackupDamageException damage)
    {
        if (!corrupt.Add(name))
            return;
        HasNews = true;
        context.Log(new NodeEvent(NodeEventLevel.Warning, $"{damage.Message} If the newest point needs it, a new base copy is written."));
    }

    private bool IsIntact(string name, Action read)
    {
        try
        {
            read();
            return true;
        }
        catch (BackupDamageException damage)
        {
            Add(name, damage);
            return false;
        }
    }
}
