namespace Lutra.StateMachines;

/// <summary>
/// How much each writer has told its callers since the last snapshot, which is what another copy's snapshot could contradict.
/// Not thread-safe.
/// </summary>
internal sealed class WriterWeights
{
    // An exception weighs little, or faulty code whose callers retry would outweigh the code that serves them.
    private const int ResultWeight = 100;
    private const int ExceptionWeight = 1;

    private readonly Dictionary<string, long> totals = [];
    private readonly Dictionary<long, (string Writer, long Weight)> batches = [];
    private long? max;

    public long Max => max ??= totals.Values.DefaultIfEmpty().Max();

    /// <returns>0 only if the writer has submitted no command.</returns>
    public long Of(string writer) => totals.GetValueOrDefault(writer);

    /// <summary>Counts the commands of a batch as results, until <see cref="CountAsException"/> corrects that.</summary>
    public void Add(string writer, long position, int commands) => Change(writer, position, commands * ResultWeight);

    public void CountAsException(long position)
    {
        if (batches.TryGetValue(position, out var batch))
            Change(batch.Writer, position, ExceptionWeight - ResultWeight);
    }

    public void Trim(long through)
    {
        foreach (var (position, (writer, weight)) in batches.Where(batch => batch.Key <= through))
        {
            batches.Remove(position);
            totals[writer] = Of(writer) - weight;
            if (totals[writer] == 0)
                totals.Remove(writer);
        }

        max = null;
    }

    private void Change(string writer, long position, long weight)
    {
        batches[position] = (writer, batches.GetValueOrDefault(position).Weight + weight);
        totals[writer] = Of(writer) + weight;
        max = null;
    }
}
