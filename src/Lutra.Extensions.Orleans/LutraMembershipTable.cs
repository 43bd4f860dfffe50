using System.Collections.Immutable;
using System.Globalization;
using System.Text.Json;

namespace Lutra.Extensions.Orleans;

/// <summary>
/// The membership table of an Orleans cluster: the keys <c>version</c>, <c>silos/ADDRESS</c> and <c>alive/ADDRESS</c> below one prefix. Each
/// change is one transaction. Signs of life have keys of their own, so that they never conflict with a change of the silo.
/// </summary>
/// <param name="shutdown">Null for Orleans' clients.</param>
internal sealed class LutraMembershipTable(ILutraClient store, string prefix, string clusterId, SiloShutdown? shutdown) : IMembershipTable
{
    private const string Silos = "silos/";
    private const string Alive = "alive/";

    // Replicas that are the store themselves need a majority of each other before the first silo can start.
    private static readonly TimeSpan StartPatience = TimeSpan.FromMinutes(2);

    private readonly string table = $"{prefix}{clusterId}/";

    private string VersionKey => $"{table}version";

    public async Task InitializeMembershipTableAsync(bool tryInitTableVersion, CancellationToken cancellationToken)
    {
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        patience.CancelAfter(StartPatience);
        while (true)
        {
            try
            {
                if (tryInitTableVersion)
                    await store.Transaction().If(When.Missing(VersionKey)).Then(Do.Put(VersionKey, "0")).RunAsync(cancellationToken: cancellationToken).ConfigureAwait(false);
                if (shutdown is not null)
                    await DeclarePredecessorsDeadAsync(shutdown.Silo, cancellationToken).ConfigureAwait(false);
                return;
            }
            catch (LutraException failure) when (failure.Error is LutraError.Unavailable or LutraError.OutcomeUnknown && !patience.IsCancellationRequested)
            {
                await Task.Delay(TimeSpan.FromMilliseconds(200), patience.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    public async Task DeleteMembershipTableEntriesAsync(string clusterId, CancellationToken cancellationToken) =>
        await store.DeleteAsync(Do.DeletePrefix($"{prefix}{clusterId}/"), cancellationToken: cancellationToken).ConfigureAwait(false);

    public async Task CleanupDefunctSiloEntriesAsync(DateTimeOffset beforeDate, CancellationToken cancellationToken)
    {
        foreach (var (silo, etag) in (await ReadAllAsync(cancellationToken).ConfigureAwait(false)).Members)
        {
            var name = silo.SiloAddress.ToParsableString();
            if (silo.Status == SiloStatus.Dead && ChangedAt(silo) < beforeDate.UtcDateTime)
            {
                await store.Transaction().If(Unchanged(Silos + name, etag)).Then(Do.Delete(table + Silos + name), Do.Delete(table + Alive + name))
                    .RunAsync(cancellationToken: cancellationToken).ConfigureAwait(false);
            }
        }
    }

    public async Task<MembershipTableData> ReadRowAsync(SiloAddress key, CancellationToken cancellationToken)
    {
        var name = key.ToParsableString();
        var read = await store.Transaction().Then(Do.Get(VersionKey), Do.Get(table + Silos + name), Do.Get(table + Alive + name))
            .RunAsync(cancellationToken: cancellationToken).ConfigureAwait(false);
        return ToData([.. read.Results.SelectMany(result => ((RangeResult)result).KeyValues)]);
    }

    // Orleans ignores the fallback and its successor, because their versions are older than the one it has. So it never passes them on.
    public Task<MembershipTableData> ReadAllAsync(CancellationToken cancellationToken) =>
        shutdown?.RunAsync(ReadTableAsync, ToData([]), cancellationToken) ?? ReadTableAsync(cancellationToken);

    public Task<bool> InsertRowAsync(MembershipEntry entry, TableVersion tableVersion, CancellationToken cancellationToken) =>
        WriteAsync(entry, When.Missing(table + Silos + entry.SiloAddress.ToParsableString()), tableVersion, cancellationToken);

    public Task<bool> UpdateRowAsync(
        MembershipEntry entry, string etag, TableVersion tableVersion, CancellationToken cancellationToken) =>
        WriteAsync(entry, Unchanged(Silos + entry.SiloAddress.ToParsableString(), etag), tableVersion, cancellationToken);

    public async Task UpdateIAmAliveAsync(MembershipEntry entry, CancellationToken cancellationToken)
    {
        var name = entry.SiloAddress.ToParsableString();
        await store.Transaction().If(When.Exists(table + Silos + name))
            .Then(Do.Put(table + Alive + name, JsonSerializer.Serialize(entry.IAmAliveTime, SiloJson.Default.DateTime)))
            .RunAsync(cancellationToken: cancellationToken).ConfigureAwait(false);
    }

    // The interface still requires its members without a token.
    public Task InitializeMembershipTable(bool tryInitTableVersion) => InitializeMembershipTableAsync(tryInitTableVersion, CancellationToken.None);

    public Task DeleteMembershipTableEntries(string clusterId) => DeleteMembershipTableEntriesAsync(clusterId, CancellationToken.None);

    public Task CleanupDefunctSiloEntries(DateTimeOffset beforeDate) => CleanupDefunctSiloEntriesAsync(beforeDate, CancellationToken.None);

    public Task<MembershipTableData> ReadRow(SiloAddress key) => ReadRowAsync(key, CancellationToken.None);

    public Task<MembershipTableData> ReadAll() => ReadAllAsync(CancellationToken.None);

    public Task<bool> InsertRow(MembershipEntry entry, TableVersion tableVersion) => InsertRowAsync(entry, tableVersion, CancellationToken.None);

    public Task<bool> UpdateRow(MembershipEntry entry, string etag, TableVersion tableVersion) => UpdateRowAsync(entry, etag, tableVersion, CancellationToken.None);

    public Task UpdateIAmAlive(MembershipEntry entry) => UpdateIAmAliveAsync(entry, CancellationToken.None);

    // The last silo of an embedded cluster always stays listed as active. Orleans declares it dead too, but gives up on a write conflict,
    // which is likely when all silos start together. The others then cannot join for a minute.
    private async Task DeclarePredecessorsDeadAsync(SiloAddress silo, CancellationToken cancellationToken)
    {
        while (true)
        {
            var data = await ReadTableAsync(cancellationToken).ConfigureAwait(false);
            if (data.Members.FirstOrDefault(row => row.Item1.Status != SiloStatus.Dead && row.Item1.SiloAddress.IsPredecessorOf(silo)) is not { } found)
                return;
            var (predecessor, etag) = found;
            predecessor.Status = SiloStatus.Dead;
            predecessor.AddSuspector(silo, TimeProvider.System.GetUtcNow().UtcDateTime);
            await UpdateRowAsync(predecessor, etag, data.Version.Next(), cancellationToken).ConfigureAwait(false);
        }
    }

    private async Task<MembershipTableData> ReadTableAsync(CancellationToken cancellationToken) =>
        ToData((await store.RangeAsync(Do.GetPrefix(table), cancellationToken: cancellationToken).ConfigureAwait(false)).KeyValues);

    private Task<bool> WriteAsync(MembershipEntry entry, Compare condition, TableVersion next, CancellationToken cancellationToken) =>
        shutdown?.IsOwnExit(entry) == true
            ? shutdown.RunAsync(token => CommitAsync(entry, condition, next, token), fallback: true, cancellationToken)
            : CommitAsync(entry, condition, next, cancellationToken);

    private async Task<bool> CommitAsync(MembershipEntry entry, Compare condition, TableVersion next, CancellationToken cancellationToken)
    {
        var silo = JsonSerializer.Serialize(SiloRecord.Of(entry), SiloJson.Default.SiloRecord);
        var written = await store.Transaction()
            .If(Unchanged("version", next.VersionEtag), condition)
            .Then(Do.Put(VersionKey, next.Version.ToString(CultureInfo.InvariantCulture)), Do.Put(table + Silos + entry.SiloAddress.ToParsableString(), silo))
            .RunAsync(cancellationToken: cancellationToken).ConfigureAwait(false);
        return written.Succeeded;
    }

    // A silo that is declared dead got a vote at that time.
    private static DateTime ChangedAt(MembershipEntry silo) => (silo.SuspectTimes ?? []).Select(vote => vote.Item2).Append(silo.IAmAliveTime).Max();

    // An etag is the revision that wrote the key.
    private Compare Unchanged(string name, string etag) => When.Unchanged(table + name, new Revision(long.Parse(etag, CultureInfo.InvariantCulture)));

    private MembershipTableData ToData(ImmutableArray<KeyValue> found)
    {
        var keys = found.ToDictionary(entry => entry.KeyText()[table.Length..]);
        var version = keys.TryGetValue("version", out var written)
            ? new TableVersion(int.Parse(written.Text(), CultureInfo.InvariantCulture), EtagOf(written))
            : new TableVersion(0, "0");
        return new MembershipTableData(
        [
            .. keys.Where(entry => entry.Key.StartsWith(Silos, StringComparison.Ordinal)).Select(entry =>
                Tuple.Create(entry.Value.Json(SiloJson.Default.SiloRecord).ToEntry(AliveAt(entry.Key[Silos.Length..])), EtagOf(entry.Value))),
        ], version);

        DateTime? AliveAt(string name) => keys.TryGetValue(Alive + name, out var sign) ? JsonSerializer.Deserialize(sign.Value.Span, SiloJson.Default.DateTime) : null;
    }

    private static string EtagOf(KeyValue entry) => entry.ModRevision.Value.ToString(CultureInfo.InvariantCulture);
}
