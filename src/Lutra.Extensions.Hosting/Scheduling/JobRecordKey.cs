using System.Text.Json;

namespace Lutra.Extensions.Hosting.Scheduling;

/// <summary>
/// The key with a job's record, during one leadership. It lies outside <c>NAME/</c>, where etcd's clients would take it for a candidate.
/// </summary>
internal sealed class JobRecordKey(ILutraClient store, string name, Leadership leadership)
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(200);

    private readonly string key = NameOf(name);
    private Revision revision;

    public static string NameOf(string job) => $"{job}.schedule";

    public async Task<JobRecord?> ReadAsync(CancellationToken cancellationToken)
    {
        var found = await store.GetAsync(key, cancellationToken).ConfigureAwait(false);
        revision = found?.ModRevision ?? default;
        try
        {
            return found is null ? null : JsonSerializer.Deserialize(found.Value.Span, JobRecordJson.Default.JobRecord);
        }
        catch (JsonException invalid)
        {
            throw new InvalidDataException($"The key '{key}' is not the record of a scheduled job. Delete it.", invalid);
        }
    }

    /// <summary>Returns false if the leadership has ended, or the record was changed since it was read.</summary>
    public Task<bool> TryWriteAsync(JobRecord record, CancellationToken cancellationToken) =>
        TryWriteAsync(record, [leadership.IsHeld], cancellationToken);

    /// <summary>
    /// Records how an attempt ended, even while the host stops or after the leadership has ended: otherwise it would count as a crash.
    /// Returns false if another process has taken over the record.
    /// </summary>
    public Task<bool> TryWriteOutcomeAsync(JobRecord record) => TryWriteAsync(record, [], CancellationToken.None);

    // Repeats the write through a change of the store's leader, so that a run is neither lost nor repeated because of it.
    private async Task<bool> TryWriteAsync(JobRecord record, Compare[] conditions, CancellationToken cancellationToken)
    {
        var value = JsonSerializer.SerializeToUtf8Bytes(record, JobRecordJson.Default.JobRecord);
        var write = new TransactionOperation([When.Unchanged(key, revision), .. conditions], [Do.Put(key, value)], [Do.Get(key)]);
        for (var isRepeated = false; ; isRepeated = true)
        {
            try
            {
                var result = await store.TransactAsync(write, default, cancellationToken).ConfigureAwait(false);
                leadership.Attempts?.Succeeded();
                if (result.Succeeded)
                    revision = result.Revision;
                else if (isRepeated && result.Results is [RangeResult { KeyValues: [var own] }] && own.Value.Span.SequenceEqual(value))
                    revision = own.ModRevision;
                else
                    return false;
                return true;
            }
            catch (LutraException failure) when (!leadership.Lost.IsCancellationRequested
                && failure.Error is LutraError.Unavailable or LutraError.OutcomeUnknown or LutraError.Overloaded)
            {
                leadership.Attempts?.Failed(failure);
                await Task.Delay(RetryDelay, cancellationToken).ConfigureAwait(false);
            }
        }
    }
}
