using Lutra.Node.Backup.Format;
using Lutra.Node.Model.Options;

namespace Lutra.Node.Backup.Reading;

/// <summary>Finds the timeline and the objects for a request. Where more than one could be meant, it asks instead of guessing.</summary>
internal static class RestorePlanner
{
    private const int ListedMax = 10;

    /// <exception cref="BackupException">The point cannot be restored.</exception>
    public static RestorePlan Plan(Archive archive, RestoreRequest request)
    {
        var (survey, plan, others) = Choose(archive, request);

        // A timeline that began while another cluster was still writing may be that of a drill.
        var name = survey.Timeline.Name;
        if (request.Revision is null && others.Any(other => other.Timeline.Name.Cluster != name.Cluster
            && other.Start?.TimeMillis <= survey.Start?.TimeMillis && !survey.Succeeds(other)))
        {
            throw new BackupException($"{archive.Location} has the data of several clusters, as after a drill. "
                + $"Choose one with {archive.Names[OptionTable.Timeline]}:{Describe([.. others, survey])}");
        }

        return plan ?? throw new BackupException(Refusal([survey], request).Message + Alternatives(others));
    }

    /// <summary>The timeline that is meant, which the archive's key fits, the plan if it can restore the point, and the others.</summary>
    /// <exception cref="BackupException">There is no such timeline, or more than one.</exception>
    public static (Survey Survey, RestorePlan? Plan, IReadOnlyList<Survey> Others) Choose(Archive archive, RestoreRequest request)
    {
        var all = TimelinesOf(archive, request.Timeline).Select(name => Plan(archive[name], request)).ToList();
        var used = Used([.. all.Select(each => each.Survey)]);
        var candidates = all.FindAll(each => used.Contains(each.Survey) && (request.IsForNewest || each.Plan is not null));
        if (candidates.Count == 0)
            throw Refusal(used, request);

        // The timelines before and after a change of the key overlap, and either restores the points that they share.
        TimelineName[] names = [.. candidates.Select(each => each.Survey.Timeline.Name)];
        Survey[] matching = [.. candidates.Select(each => each.Survey).Where(each => request.IsForNewest
            || each.Timeline.Name.KeyId == archive.KeyId || !names.Contains(each.Timeline.Name with { KeyId = archive.KeyId }))];
        var chosen = Latest(matching, request.IsForNewest ? Succeeds : HasHistoryOf) ?? throw new BackupException(
            $"{archive.Location} has more than one matching timeline. "
            + $"Choose one with {archive.Names[OptionTable.Timeline]}:{Describe(matching)}");
        Survey[] others = [.. used.Where(each => each != chosen && each.Intervals.Count > 0)];
        RequireKey(archive, chosen.Timeline.Name, others);
        return (chosen, candidates.Find(each => each.Survey == chosen).Plan is { } plan ? plan with { Others = others } : null, others);

        static bool HasHistoryOf(Survey one, Survey other) => one.Timeline.Name.HasHistoryOf(other.Timeline.Name);
    }

    /// <summary>The timeline that has taken the place of all others, and so has the newest point; null if none has.</summary>
    public static Survey? Live(IReadOnlyList<Survey> surveys) => Latest(Used(surveys), Succeeds);

    /// <exception cref="BackupException">The newest point of the timeline cannot be restored.</exception>
    public static RestorePlan PlanNewest(Survey survey) => ForNewest(survey) ?? throw Refusal([survey], new RestoreRequest());

    /// <exception cref="BackupException">There is none.</exception>
    public static IReadOnlyList<TimelineName> TimelinesOf(Archive archive, string? wanted)
    {
        var names = archive.Timelines();
        if (names.Count == 0)
        {
            throw new BackupException($"{archive.Location} contains no backup. Use the destination that the nodes have as "
                + $"{archive.Names[OptionTable.BackupTo]}, which contains directories named {TimelineName.DirectoryPrefix}*.");
        }

        TimelineName[] exact = [.. names.Where(name => name.ToString() == wanted)];
        TimelineName[] matching = exact.Length > 0 ? exact : [.. names.Where(name => name.ToString().StartsWith(wanted ?? "", StringComparison.Ordinal))];
        return matching.Length > 0 ? matching : throw new BackupException($"{archive.Location} has no timeline {wanted}. It has: {string.Join(", ", names)}.");
    }

    /// <summary>Names what can be restored although a plan has failed.</summary>
    /// <param name="last">The last point before the damage.</param>
    /// <param name="damagedIndex">Base copies after this log index do not depend on what is damaged.</param>
    public static string Advice(RestorePlan plan, BackupPoint? last, long damagedIndex)
    {
        var index = plan.Timeline.Archive.Names[OptionTable.RestoreIndex];
        var later = plan.Survey.Bases.Where(copy => copy.Point.Index > damagedIndex && !plan.Bases.Contains(copy)).Take(1)
            .Select(copy => $" The first point after it is {copy.Point}: {index} {copy.Point.Index}.");
        return Advice(plan.Timeline, last) + string.Concat(later) + Alternatives(plan.Others);
    }

    /// <summary>Names the point and the options that restore it.</summary>
    private static string Advice(Timeline timeline, BackupPoint? last) => last is { } point
        ? $"The last point before it that can be restored is {point}: "
            + $"'lutra backup restore --timeline {timeline.Name} --index {point.Index}'."
        : "No point before it can be restored from this timeline.";

    private static string Alternatives(IReadOnlyList<Survey> others) =>
        others.Count > 0
            ? $" With {others[0].Timeline.Archive.Names[OptionTable.Timeline]}, these can be restored:{Describe(others)}"
            : "";

    /// <summary>A node that was started without its data begins a timeline, which must not hide the one with the data.</summary>
    private static IReadOnlyList<Survey> Used(IReadOnlyList<Survey> surveys) =>
        surveys.Where(survey => survey.End?.Revision > 1).ToList() is { Count: > 0 } used ? used : surveys;

    private static bool Succeeds(Survey one, Survey other) => one.Succeeds(other);

    private static Survey? Latest(IReadOnlyList<Survey> surveys, Func<Survey, Survey, bool> replaces) =>
        surveys.OrderByDescending(each => each.End?.TimeMillis)
            .FirstOrDefault(one => surveys.All(other => one == other || replaces(one, other)));

    private static (Survey Survey, RestorePlan? Plan) Plan(Timeline timeline, RestoreRequest request)
    {
        var timeMillis = request.Time?.ToUnixTimeMilliseconds();
        var crossing = new TimeCrossing(timeline, timeMillis ?? 0);
        var survey = new Survey(timeline, crossing.Add);
        return (survey, timeMillis is { } time ? ForTime(survey, crossing, time)
            : request.Revision is { } revision ? ForRevision(survey, revision)
            : request.Index is { } index ? ForIndex(survey, index)
            : ForNewest(survey));
    }

    private static RestorePlan? ForNewest(Survey survey) => survey.IsEndRestorable ? ForIndex(survey, survey.Intervals[^1].End.Index) : null;

    private static RestorePlan? ForIndex(Survey survey, long index) =>
        survey.Intervals.LastOrDefault(each => each.Start.Index <= index && index <= each.End.Index) is { } interval
            ? From(survey, interval, copy => copy.Index <= index, interval.End with { Index = index })
            : null;

    // If a follower has discarded its copy, only the revisions since then are meant. Earlier points are named by time or index.
    private static RestorePlan? ForRevision(Survey survey, long revision)
    {
        var clearedAt = survey.LogEnd?.ClearedAt ?? 0;
        var interval = survey.Intervals.LastOrDefault(
            each => IsEarlier(each.Start) && (Reaches(each.End) || Reaches(each.Bases[^1].Point)));
        return interval is null ? null : From(survey, interval, IsEarlier, interval.End) with { Revision = revision, Since = clearedAt };

        bool IsEarlier(BackupPoint point) => point.Index < clearedAt || point.Revision <= revision;

        bool Reaches(BackupPoint point) => point.Index >= clearedAt && point.Revision >= revision;
    }

    private static RestorePlan? ForTime(Survey survey, TimeCrossing crossing, long timeMillis)
    {
        var (before, after) = crossing.Find();
        var (from, to) = (before?.Index ?? 0, after?.Index ?? long.MaxValue);
        foreach (var interval in survey.Intervals.Reverse())
        {
            // Beyond the end of an interval nobody knows what was written.
            if (from <= interval.End.Index && (to <= interval.End.Index || timeMillis <= interval.End.TimeMillis) && IsEarlier(interval.Start))
            {
                var plan = From(survey, interval, IsEarlier, interval.End with { Index = Math.Min(to, interval.End.Index) });
                return plan with { Time = (from, timeMillis), LaterMillis = crossing.EarliestMillisFrom(after) };
            }
        }

        return null;

        bool IsEarlier(BackupPoint copy) => copy.Index <= from || (copy.Index <= to && copy.TimeMillis <= timeMillis);
    }

    private static RestorePlan From(Survey survey, RestorableInterval interval, Func<BackupPoint, bool> isEarlier, BackupPoint until) =>
        new(survey, [.. interval.Bases.Where(copy => isEarlier(copy.Point)).Reverse()], until);

    private static void RequireKey(Archive archive, TimelineName name, IEnumerable<Survey> others)
    {
        if (name.KeyId == archive.KeyId)
            return;
        var keyFile = archive.Names[OptionTable.RestoreKeyFile];
        throw new BackupException((name.KeyId, archive.KeyId) switch
        {
            (_, null) => $"The backup {archive.Location}/{name.Directory} is encrypted with the key {name.KeyId}. "
                + $"Pass that key's file with {keyFile}.",
            (null, _) => $"The backup {archive.Location}/{name.Directory} is not encrypted, so the key cannot authenticate it. "
                + $"If you expect that, omit {keyFile}.",
            _ => $"Wrong key: the backup {archive.Location}/{name.Directory} is encrypted with the key {name.KeyId}, but the key file has the key {archive.KeyId}.",
        } + Alternatives([.. others.Where(other => other.Timeline.Name.KeyId == archive.KeyId)]));
    }

    private static BackupException Refusal(IReadOnlyList<Survey> surveys, RestoreRequest request)
    {
        BackupFinding[] listed = [.. surveys.SelectMany(survey => survey.Damage).TakeLast(ListedMax).Select(missing => missing.Finding)];
        var damage = string.Concat(listed.Select(missing => $" {missing.Message}"));
        if (surveys is not [var only] || !request.IsForNewest)
        {
            var names = surveys[0].Timeline.Archive.Names;
            var (time, index) = (names[OptionTable.RestoreTime], names[OptionTable.RestoreIndex]);
            var isLate = surveys.All(survey => request.Time > survey.End?.Time);
            var cause = isLate ? $" It is after the end of the backup; omit {time} to restore the newest point." : damage;
            var hint = string.Concat(surveys.Select(survey => BeforeGap(survey, request.Revision)));
            if (request.Revision is not null && surveys.Any(survey => survey.LogEnd?.ClearedAt > 0))
                hint += $" The cluster has copied a restored or replaced source. Name the points before that with {time} or {index}.";
            return new BackupException($"{request} cannot be restored.{cause}{hint} The backup has:{Describe(surveys)}");
        }

        var reason = damage.Length > 0 ? damage
            : $" No base copy in {only.Timeline.Archive.Location}/{only.Timeline.Name.Directory}{BaseCopy.Directory} leads to it: one is missing, or still being written.";
        var advice = Advice(only.Timeline, only.Intervals is [.., var last] ? last.End : null);
        return new BackupException($"The newest point cannot be restored.{reason} {advice}") { Findings = listed };
    }

    // Only the last object of a round of uploads names its exact revision, and a gap may begin before that one was uploaded.
    private static string BeforeGap(Survey survey, long? revision) => string.Concat(survey.Intervals.Zip(survey.Intervals.Skip(1))
        .Where(pair => pair.First.End.Revision < revision && revision < pair.Second.Start.Revision)
        .Select(pair => $" The last point before the gap, {survey.Timeline.Archive.Names[OptionTable.RestoreIndex]} "
            + $"{pair.First.End.Index}, may have more revisions than are listed."));

    private static string Describe(IEnumerable<Survey> surveys) => string.Concat(surveys
        .SelectMany(survey => survey.Intervals.Select(interval => $"from {interval.Start} to {interval.End}").DefaultIfEmpty("nothing restorable").Select(text => $"{survey.Timeline.Name}: {text}"))
        .TakeLast(ListedMax).Select(line => $"{Environment.NewLine}  {line}"));
}
