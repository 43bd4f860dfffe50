using System.Collections.Immutable;
using Lutra.Keyspace.Auth;
using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Layout;
using Lutra.Keyspace.Model;
using Lutra.Storage.Bytes;

namespace Lutra.Standby;

/// <summary>
/// Makes users and roles equal to the source's. Only a snapshot reveals passwords; see <see cref="AccountReader"/>. Nothing is copied
/// from a source that this cluster has frozen, because before etcd 3.6 any client can change its accounts then. Thread-safe.
/// </summary>
internal sealed class AccountMirror(SourceLink link, SourceCluster source) : IDisposable
{
    private const int CommandBytesMax = 256 * 1024;

    private readonly SemaphoreSlim turn = new(1);
    private int logins = link.Member.Logins;

    /// <summary>Reads the accounts if the source shows that they have changed.</summary>
    public Task SyncAsync(CancellationToken stop) => SyncAsync(readsBlindly: false, stop);

    /// <summary>Also reads them from a source that cannot show that, which is etcd before 3.5.</summary>
    public Task RefreshAsync(CancellationToken stop) => SyncAsync(readsBlindly: true, stop);

    /// <summary>Whether the source shows that its accounts have changed.</summary>
    public Task<bool> DifferAsync(CancellationToken stop) => MayDifferAsync(readsBlindly: false, stop);

    public async Task ReplaceAsync(AuthState theirs, CancellationToken stop)
    {
        var ours = link.Context.Keyspace.Auth;

        // The auth revision comes last, so that an interrupted change is repeated.
        foreach (var roles in Differences(ours.Roles, theirs.Roles, AuthRecords.Write))
            await link.Context.WriteAsync(new AccountsCommand(link.Session, ours.IsEnabled, ours.Revision, [], roles), stop);
        foreach (var users in Differences(ours.Users, theirs.Users, AuthRecords.Write))
            await link.Context.WriteAsync(new AccountsCommand(link.Session, ours.IsEnabled, ours.Revision, users, []), stop);
        if ((ours.IsEnabled, ours.Revision) != (theirs.IsEnabled, theirs.Revision))
            await link.Context.WriteAsync(new AccountsCommand(link.Session, theirs.IsEnabled, theirs.Revision, [], []), stop);
    }

    public void Dispose() => turn.Dispose();

    /// <summary>The accounts that differ, in portions for one command each.</summary>
    private static IEnumerable<ImmutableArray<(string, T?)>> Differences<T>(
        ImmutableSortedDictionary<string, T> ours, ImmutableSortedDictionary<string, T> theirs, Action<ByteWriter, T> write)
        where T : class
    {
        var (portion, portionBytes) = (new List<(string, T?)>(), 0);
        foreach (var name in ours.Keys.Union(theirs.Keys, StringComparer.Ordinal))
        {
            var account = theirs.GetValueOrDefault(name);
            var record = AuthRecords.Encode(account, write);
            if (record.AsSpan().SequenceEqual(AuthRecords.Encode(ours.GetValueOrDefault(name), write)))
                continue;
            portion.Add((name, account));
            portionBytes += AuthRecords.ToBytes(name).Length + record.Length;
            if (portion.Count < FollowRules.ItemsMax && portionBytes < CommandBytesMax)
                continue;
            yield return [.. portion];
            (portion, portionBytes) = ([], 0);
        }

        if (portion.Count > 0)
            yield return [.. portion];
    }

    private async Task SyncAsync(bool readsBlindly, CancellationToken stop)
    {
        if (!await MayDifferAsync(readsBlindly, stop))
            return;
        await turn.WaitAsync(stop);
        try
        {
            if (!await MayDifferAsync(readsBlindly, stop) || await IsFencedAsync(stop))
                return;
            var loginsBefore = link.Member.Logins;
            await link.RevisionAsync(stop);
            if (await ReadAsync(stop) is not { } theirs || await IsFencedAsync(stop))
                return;
            logins = loginsBefore;
            await ReplaceAsync(theirs, stop);
        }
        finally
        {
            turn.Release();
        }
    }

    /// <summary>Null if they changed while they were read; the next poll sees that too.</summary>
    private async Task<AuthState?> ReadAsync(CancellationToken stop)
    {
        var (ours, before) = (link.Context.Keyspace.Auth, await StatusAsync(stop));
        var listed = await AccountReader.TryReadAsync(link.Member, ours, before, stop);
        if (listed is not null)
            return await StatusAsync(stop) == before ? listed : null;

        // A takeover does not wait out earlier failures.
        if (link.Context.State.Phase == FollowPhase.Following)
            await source.Downloads.BeginAsync(stop);
        using var file = new WorkFile(link.Context, "users");
        return (await file.DownloadAsync(link.Member, _ => { }, _ => { }, _ => { }, stop)).Auth;
    }

    /// <summary>Null while a member may be older than etcd 3.5.</summary>
    private async Task<(bool IsEnabled, ulong Revision)?> StatusAsync(CancellationToken stop) =>
        source.HasAuthStatus && await link.Member.AuthStatusAsync(stop) is var status
            ? (status.Enabled, Math.Max(1, status.AuthRevision))
            : null;

    private async Task<bool> IsFencedAsync(CancellationToken stop) =>
        (await link.Member.PositionWithAlarmsAsync(stop)).Alarms.Any(link.Context.State.Owns);

    private async Task<bool> MayDifferAsync(bool readsBlindly, CancellationToken stop)
    {
        var ours = link.Context.Keyspace.Auth;
        return await StatusAsync(stop) is { } theirs
            ? theirs != (ours.IsEnabled, ours.Revision)

            // A source that suddenly asks for a login has enabled authentication.
            : readsBlindly || (!ours.IsEnabled && link.Member.Logins != logins);
    }
}
