using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Lutra.Abstractions.Keys;
using Lutra.Recipes.Keys;
using Lutra.Settings.Documents;

namespace Lutra.Settings.Rollouts;

/// <summary>The keys under a rollout's prefix. They refer to settings only by revision, so they reveal nothing about values.</summary>
internal sealed class RolloutStore(ILutraClient client, string prefix)
{
    /// <summary>A dead replica keeps its report and its turn for this long.</summary>
    public static readonly HoldOptions Hold = new() { TimeToLive = TimeSpan.FromSeconds(15), RenewalsPerLife = 5 };

    public static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(500);

    /// <summary>How long a <see cref="DownReplica"/> is recorded. It outlasts the pause before a service manager's next try.</summary>
    public static readonly TimeSpan DownTime = TimeSpan.FromSeconds(45);

    private static readonly TimeSpan ReleaseTimeout = TimeSpan.FromSeconds(2);

    public ILutraClient Client => client;

    public string Prefix { get; } = KeyFolder.Of(prefix);

    public string LockName => $"{Prefix}turn";

    public string FailureKey => $"{Prefix}failure";

    public string ReplicasPrefix => $"{Prefix}replicas/";

    /// <summary>What a replica watches. Reports are left out, since each would wake all replicas.</summary>
    public KeyRange[] Watched => [Do.Get(FailureKey).Range, Do.Get(RequestKey).Range];

    private string GoodKey => $"{Prefix}good";

    private string DownKey => $"{Prefix}down";

    private string AttemptsKey => $"{Prefix}attempts";

    private string RequestKey => $"{Prefix}request";

    /// <summary>Ends a lease without waiting out an outage, in which it expires by itself.</summary>
    public static async Task ReleaseAsync(HeldLease lease) =>
        await lease.DisposeAsync().AsTask().WaitAsync(ReleaseTimeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    public LutraException ExplainDenial(LutraException denied) => new(
        denied.Error, $"A rollout needs permission to read and write the prefix {SettingNames.Quote(Prefix)}. {denied.Message}", denied);

    public async Task<RolloutState> ReadAsync(CancellationToken cancellationToken)
    {
        var read = await client.Transaction()
            .Then(Do.Get(GoodKey), Do.Get(FailureKey), Do.Get(RequestKey), Do.Get(AttemptsKey), Do.Get(DownKey))
            .RunAsync(default, cancellationToken).ConfigureAwait(false);
        var (good, failure, request, attempts) = (read.ReadKey(0), read.ReadKey(1), read.ReadKey(2), read.ReadKey(3));
        return new RolloutState(
            read.Revision.Value,
            GoodRevisionOf(good),
            failure is null ? null : Parse(failure, RolloutJson.Default.RolloutFailure),
            read.ReadKey(4) is { } down ? Parse(down, RolloutJson.Default.DownReplica) : null,
            attempts is null ? [] : Parse(attempts, RolloutJson.Default.AttemptArray),
            request?.ModRevision.Value ?? 0,
            [When.Unchanged(GoodKey, good?.ModRevision ?? default), When.Unchanged(FailureKey, failure?.ModRevision ?? default)]);
    }

    /// <summary>The last good and the failed revision, or 0. Unlike <see cref="ReadAsync"/>, it can do without a majority.</summary>
    public async Task<(long Good, long Failed)> ReadVerdictsAsync(ReadOptions options, CancellationToken cancellationToken)
    {
        var failure = await client.GetAsync(FailureKey, options, cancellationToken).ConfigureAwait(false);
        var good = await client.GetAsync(GoodKey, options, cancellationToken).ConfigureAwait(false);
        return (GoodRevisionOf(good), failure is null ? 0 : Parse(failure, RolloutJson.Default.RolloutFailure).Revision);
    }

    public async Task<List<ReplicaReport>> ReadReplicasAsync(string? exceptKey, CancellationToken cancellationToken)
    {
        List<ReplicaReport> replicas = [];
        await foreach (var found in new RangePager(client).KeysAsync(Do.GetPrefix(ReplicasPrefix), cancellationToken).ConfigureAwait(false))
        {
            if (found.KeyText() != exceptKey)
                replicas.Add(Parse(found, RolloutJson.Default.ReplicaReport));
        }

        return [.. replicas.OrderBy(replica => replica.Name, StringComparer.Ordinal)];
    }

    public async Task<bool> IsRegisteredAsync(string id, CancellationToken cancellationToken) =>
        !(await client.RangeAsync(Do.Get($"{ReplicasPrefix}{id}"), default, cancellationToken).ConfigureAwait(false)).KeyValues.IsEmpty;

    /// <summary>Asks all replicas to read their settings and report, and returns the revision of the request.</summary>
    public async Task<long> RequestReportsAsync(CancellationToken cancellationToken) =>
        (await client.PutAsync(Do.Put(RequestKey, ""), default, cancellationToken).ConfigureAwait(false)).Revision.Value;

    public async Task RecordAttemptsAsync(Attempt[] attempts, CancellationToken cancellationToken) =>
        await client.PutAsync(Do.PutJson(AttemptsKey, attempts, RolloutJson.Default.AttemptArray), default, cancellationToken)
            .ConfigureAwait(false);

    /// <summary>Returns false instead of waiting out an outage.</summary>
    public async Task<bool> TryRecordDownAsync(DownReplica down)
    {
        using var timeout = new CancellationTokenSource(ReleaseTimeout);
        var put = Do.PutJson(DownKey, down, RolloutJson.Default.DownReplica);
        Task write = client.PutExpiringAsync(put, DownTime, default, timeout.Token).AsTask();
        await write.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return write.IsCompletedSuccessfully;
    }

    public async Task ClearDownAsync(CancellationToken cancellationToken) =>
        await client.DeleteAsync(Do.Delete(DownKey), default, cancellationToken).ConfigureAwait(false);

    /// <summary>Returns false if the store does not answer.</summary>
    public async Task<bool> IsCompactedAsync(long revision, CancellationToken cancellationToken)
    {
        try
        {
            await client.RangeAsync(Do.Get(GoodKey) with { Revision = new Revision(revision) }, default, cancellationToken)
                .ConfigureAwait(false);
            return false;
        }
        catch (LutraException failure)
        {
            return failure.Error == LutraError.Compacted;
        }
    }

    public Task RecordGoodAsync(long revision, CancellationToken cancellationToken) => UpdateAsync(
        state =>
        {
            if (state.Failure is not null || state.Good >= revision)
                return [];
            var put = Do.Put(GoodKey, $"{revision}");
            return state.Attempts.Any(attempt => attempt.Revision <= revision) ? [put, Do.Delete(AttemptsKey)] : [put];
        },
        cancellationToken);

    /// <param name="previous">Becomes the last good revision again if other replicas have already accepted the failed settings.</param>
    public Task RecordFailureAsync(RolloutFailure failure, long previous, CancellationToken cancellationToken) => UpdateAsync(
        state =>
        {
            if (state.Failure?.Revision >= failure.Revision)
                return [];
            Operation[] verdict = [Do.PutJson(FailureKey, failure, RolloutJson.Default.RolloutFailure), Do.Delete(AttemptsKey)];
            var wasAccepted = state.Good >= failure.Undo.FirstOrDefault() && state.Good <= failure.Revision;
            return wasAccepted ? [.. verdict, Do.Put(GoodKey, $"{previous}")] : verdict;
        },
        cancellationToken);

    /// <summary>Why a replica cannot start from the store.</summary>
    /// <param name="failure">Describes the failure of the current settings.</param>
    public LutraException ExplainHalt(string failure) => new(
        LutraError.InvalidArgument,
        $"The rollout has halted at the current settings, and the last good ones cannot be read any more. {failure} "
        + $"Correct the settings, or to try them again, delete the key {FailureKey}.");

    /// <summary>Records that a later revision still has the settings that failed.</summary>
    public Task ConfirmAsync(RolloutFailure failure, long revision, CancellationToken cancellationToken) => UpdateAsync(
        state => state.Failure?.Revision == failure.Revision
            ? [Do.PutJson(FailureKey, failure with { Revision = revision }, RolloutJson.Default.RolloutFailure)]
            : [],
        cancellationToken);

    public Task ClearAsync(RolloutFailure failure, CancellationToken cancellationToken) =>
        UpdateAsync(state => state.Failure?.Revision == failure.Revision ? [Do.Delete(FailureKey)] : [], cancellationToken);

    // A key that names a revision after its own was imported from another store.
    private static long GoodRevisionOf(KeyValue? good) =>
        good is not null && Parse(good, RolloutJson.Default.Int64) is var revision && revision < good.ModRevision.Value ? revision : 0;

    private static T Parse<T>(KeyValue found, JsonTypeInfo<T> type)
    {
        try
        {
            return JsonSerializer.Deserialize(found.Value.Span, type) ?? throw new JsonException();
        }
        catch (JsonException)
        {
            throw new LutraException(
                LutraError.InvalidArgument,
                $"The key {SettingNames.Quote(found.KeyText())} was not written by a rollout. Delete it, or use another prefix.");
        }
    }

    private async Task UpdateAsync(Func<RolloutState, Operation[]> writesFor, CancellationToken cancellationToken)
    {
        while (await ReadAsync(cancellationToken).ConfigureAwait(false) is var state && writesFor(state) is { Length: > 0 } writes)
        {
            if ((await client.Transaction().If(state.IsUnchanged).Then(writes).RunAsync(default, cancellationToken)
                .ConfigureAwait(false)).Succeeded)
                return;
        }
    }
}
