namespace Lutra.Node.Backup.Writing;

/// <summary>
/// Carries out the requests that <c>lutra backup renew</c> leaves in the timeline: a new base copy, and then a reading of all objects, so
/// that the status shows their damage. A request is deleted last, so the next writer repeats one that was interrupted. One thread only.
/// </summary>
internal sealed class Renewal
{
    private IReadOnlyList<string> copying = [];
    private IReadOnlyList<string> copied = [];
    private Step next = Step.None;

    private enum Step
    {
        None,
        Read,
        Delete,
    }

    public bool NeedsCopy(Survey survey) => survey.Renewals.Except(copied).Any();

    public void CopyBegins(Survey survey) => copying = survey.Renewals;

    public void CopyWritten()
    {
        if (copying.Except(copied).Any())
            (copied, next) = (copying, Step.Read);
    }

    /// <summary>Does what is left after the copy. After an exception, it continues with the step that failed.</summary>
    public void Finish(Survey survey, KnownDamage damage, Action<string> log)
    {
        if (next == Step.Read)
        {
            var corrupt = damage.ReadAll(survey);
            log($"Renewed the backup timeline {survey.Timeline.Name}, and read it back; newly found corrupt: {corrupt}.");
            next = Step.Delete;
        }

        if (next == Step.Delete)
            survey.Timeline.Delete(copied);
        next = Step.None;
    }
}
