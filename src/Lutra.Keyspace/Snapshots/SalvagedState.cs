using Lutra.Keyspace.Apply;
using Lutra.Keyspace.Auth;
using Lutra.Keyspace.Layout;
using Lutra.Keyspace.Model;
using Lutra.Raft;
using Lutra.Storage.Bytes;
using Lutra.Storage.Files;
using Lutra.Storage.Tables;
using Lutra.Storage.Tables.Reading;

namespace Lutra.Keyspace.Snapshots;

/// <summary>
/// The intact part of damaged tables. Each key is looked up as for a client, which fails if a damaged block may have a newer version,
/// so no older value takes the place of a lost one. The names of lost keys and of keys with a lease are kept in memory.
/// </summary>
internal sealed class SalvagedState
{
    // The entries of the users if IsLocked.
    private static readonly (byte[] Key, byte[] Value)[] Lock =
    [
        .. AuthTable.EntriesOf(new AuthState(
            isEnabled: true, revision: 2,
            AuthState.Initial.Users.Add(AuthState.Root, new UserAccount(AuthState.Root, "", NoPassword: false, [AuthState.Root])),
            AuthState.Initial.Roles, AuthState.Initial.Issuers.Add(Issuer.Lost.Name, Issuer.Lost), AuthState.Initial.Quotas)),
    ];

    private readonly TableStore tables;
    private readonly StateRecord state;
    private readonly bool wasOpen;
    private readonly HashSet<long> leases = [];
    private readonly SortedSet<byte[]> attachments = new(ReadableKeys.Order);
    private readonly SortedSet<byte[]> omitted = new(ReadableKeys.Order);

    /// <summary>Reads everything once, to find what is lost.</summary>
    /// <param name="replay">Null if the log was replayed exactly.</param>
    public SalvagedState(TableStore tables, SalvageExecutor? replay)
    {
        this.tables = tables;
        omitted.UnionWith(replay?.Skipped.Select(key => (byte[])[TableKeys.User, .. key]) ?? []);
        RenumberedKeys = replay?.Renumbered;
        try
        {
            using var view = tables.Pin();
            state = StateRecord.Load(view);
        }
        catch (DamagedFileException)
        {
            HasLostCounts = true;
            var revision = tables.SalvageKeys([TableKeys.User], _ => { }).Select(RevisionOf).Append(1).Max();
            state = StateRecord.Initial with { Revision = revision, FeatureLevel = KeyspaceLimits.FeatureLevel };
        }

        try
        {
            using var view = tables.Pin();
            wasOpen = !view.TryGet(TableKeys.Auth, ulong.MaxValue, out _, out var sum) || !AuthRecords.ReadSum(sum).IsEnabled;
            AuthTable.Load(view);
        }
        catch (DamagedFileException)
        {
            HasLostUsers = true;
        }

        foreach (var key in Candidates(NoteRange))
        {
            try
            {
                if (Find(key) is { } entry && !TryKeep(entry))
                    omitted.Add(key);
            }
            catch (DamagedFileException)
            {
                omitted.Add(key);
            }
        }
    }

    public Revision Revision => new(state.Revision);

    public long Keys { get; private set; }

    public long Leases => leases.Count;

    /// <summary>A lower bound unless the log was replayed exactly.</summary>
    public long LostKeyCount => HasLostCounts ? LostKeys.Count() : Math.Max(0, state.Keys - Keys);

    public long LostLeaseCount => HasLostCounts ? 0 : state.Leases - Leases;

    /// <summary>The state record is lost. The revision is the highest readable one, and only lost keys with a known name count.</summary>
    public bool HasLostCounts { get; }

    /// <summary>Some users or roles may be lost, so all are left out.</summary>
    public bool HasLostUsers { get; }

    /// <summary>Authentication may have been enabled, so it is, with only a root who has no password yet.</summary>
    public bool IsLocked => HasLostUsers && !wasOpen;

    /// <summary>The lost keys whose names are known. Some may have been deleted anyway.</summary>
    public IEnumerable<byte[]> LostKeys => omitted.Where(key => key[0] == TableKeys.User).Select(key => key[1..]);

    /// <summary>See <see cref="SalvageExecutor.Renumbered"/>. Null if the log was replayed exactly.</summary>
    public IReadOnlyCollection<byte[]>? RenumberedKeys { get; }

    /// <summary>Where further keys may be lost. An empty bound is none.</summary>
    public List<LostKeys> LostRanges { get; } = [];

    /// <summary>At least the number of entries.</summary>
    public long EntryCount { get; private set; } = 1 + Lock.Length;

    public ISnapshotEntries Open(ClusterId cluster, long nowMillis) =>
        new Cursor(new SnapshotHeader(cluster, tables.Applied, Revision, nowMillis, tables.Sizes.TableBytes), Entries().GetEnumerator());

    private IEnumerable<byte[]> Candidates(Action<LostKeys> lost) =>
        tables.SalvageKeys([], lost).TakeWhile(key => key[0] <= TableKeys.User).Where(key => key[0] switch
        {
            TableKeys.Small => TableKeys.Alarms.SequenceEqual(key) || (TableKeys.Auth.SequenceEqual(key) && !HasLostUsers),
            TableKeys.Users or TableKeys.Roles or TableKeys.Issuers or TableKeys.Quotas => !HasLostUsers,
            _ => key[0] is TableKeys.Idempotency or TableKeys.Leases or TableKeys.User,
        });

    private void NoteRange(LostKeys range)
    {
        static byte[] Bound(byte[] key) => key[0] == TableKeys.User ? key[1..] : [];
        if (range.From[0] <= TableKeys.User && range.Through[0] >= TableKeys.User)
            LostRanges.Add(range with { From = Bound(range.From), Through = Bound(range.Through) });
    }

    /// <summary>0 if the newest version of the key is unreadable.</summary>
    private long RevisionOf(byte[] key)
    {
        try
        {
            using var view = tables.Pin();
            return view.TryGetVersion(key, ulong.MaxValue, out var version) ? (long)version : 0;
        }
        catch (DamagedFileException)
        {
            return 0;
        }
    }

    /// <summary>Null if the key was deleted.</summary>
    private TableEntry? Find(byte[] key)
    {
        using var view = tables.Pin();
        var isUser = key[0] == TableKeys.User;
        if (!view.TryGet(key, isUser ? (ulong)state.Revision : ulong.MaxValue, out var version, out var value)
            || (isUser ? KeyVersion.IsTombstoneRecord(value.Span) : KeyspaceMergePass.IsEnded(key[0], value.Span)))
            return null;
        return new TableEntry(key, isUser ? version : Math.Min(version, tables.Applied.Index.Value), value.ToArray());
    }

    /// <summary>False for a key whose lease is lost: it would never expire.</summary>
    private bool TryKeep(TableEntry entry)
    {
        EntryCount++;
        if (entry.Key[0] == TableKeys.Leases)
            leases.Add(TableKeys.ReadLease(entry.Key));
        if (entry.Key[0] != TableKeys.User)
            return true;
        if (KeyVersion.Read(entry.Version, entry.Value).Lease is not 0 and var lease)
        {
            if (!leases.Contains(lease))
                return false;
            byte[] attachment = [.. new byte[TableKeys.LeaseBytes], .. entry.Key.AsSpan(1)];
            TableKeys.WriteLeaseKeys(attachment, lease);
            attachments.Add(attachment);
            EntryCount++;
        }

        Keys++;
        return true;
    }

    private IEnumerable<TableEntry> Entries()
    {
        var (index, record) = (tables.Applied.Index.Value, new ByteWriter());
        var made = new Queue<TableEntry>(attachments.Select(key => new TableEntry(key, index, AttachmentRecord.AttachedBytes))
            .Concat((IsLocked ? Lock : []).Select(entry => new TableEntry(entry.Key, index, entry.Value)))
            .OrderBy(entry => entry.Key, ReadableKeys.Order));
        (state with { Keys = Keys, Leases = Leases, ClearedAt = 0, AwaitsJump = false }).Write(record);
        yield return new TableEntry(TableKeys.State.ToArray(), index, record.WrittenMemory);
        foreach (var key in Candidates(_ => { }).Where(key => !omitted.Contains(key)))
        {
            while (made.TryPeek(out var next) && ReadableKeys.Order.Compare(next.Key, key) < 0)
                yield return made.Dequeue();
            if (Find(key) is { } entry)
                yield return entry;
        }

        foreach (var entry in made)
            yield return entry;
    }

    private sealed record TableEntry(byte[] Key, ulong Version, ReadOnlyMemory<byte> Value);

    private sealed class Cursor(SnapshotHeader header, IEnumerator<TableEntry> entries) : ISnapshotEntries
    {
        public SnapshotHeader Header => header;

        public ReadOnlySpan<byte> Key => entries.Current.Key;

        public ulong Version => entries.Current.Version;

        public ReadOnlyMemory<byte> Value => entries.Current.Value;

        public bool Next() => entries.MoveNext();
    }
}
