using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Layout;
using Lutra.Keyspace.Model;
using Lutra.Keyspace.Reads;
using Lutra.Keyspace.Store;
using Lutra.Storage.Bytes;
using Lutra.Storage.Tables;
using Lutra.Storage.Tables.Reading;

namespace Lutra.Keyspace.Apply;

/// <summary>
/// Leases and their attached keys, stored in the tables. The leader decides when a lease expires, and says so in the log.
/// </summary>
internal sealed class LeaseTable(TableStore tables)
{
    private readonly ByteWriter tableKey = new();
    private readonly ByteWriter value = new();

    // The leases from which the current request has detached keys.
    private readonly LeaseSet detachedFrom = new();

    // Where the next slice of a revocation begins.
    private byte[] nextKey = [];

    private LeaseChanges changes = new();

    public void BeginRequest() => detachedFrom.Clear();

    /// <inheritdoc cref="KeyspaceStore.TakeLeaseChanges"/>
    public IReadOnlyCollection<LeaseChange> TakeChanges()
    {
        if (changes.Count == 0)
            return [];
        var taken = changes;
        changes = new();
        return taken;
    }

    public LeaseRecord? Find(long lease)
    {
        Span<byte> key = stackalloc byte[TableKeys.LeaseBytes];
        TableKeys.WriteLease(key, lease);
        return tables.TryGet(key, ulong.MaxValue, out _, out var bytes) ? LeaseRecord.Read(bytes) : null;
    }

    public Outcome Grant(GrantLeaseCommand command, ref StateRecord state, ulong index)
    {
        if (Find(command.Lease) is not null)
            return Outcome.Refused(LutraError.LeaseExists, $"Lease {command.Lease} already exists.");
        var mayUseReserve = !command.IsBound && state.FeatureLevel >= KeyspaceLimits.BoundLeasesFeatureLevel;
        var limit = KeyspaceLimits.LeasesMax + (mayUseReserve ? KeyspaceLimits.ReservedLeases : 0);
        if (state.Leases >= limit)
            return Outcome.Refused(LutraError.Overloaded, $"Too many leases: {state.Leases} exist, and the limit is {limit}.");
        Put(command.Lease, new LeaseRecord(command.TtlSeconds, RemainingSeconds: 0, command.IsBound), index);
        state = state with { Leases = state.Leases + 1 };
        return new Outcome(new GrantLeaseResult(new Revision(state.Revision), command.Lease, command.TtlSeconds), null);
    }

    /// <summary>Ends a lease and deletes its keys. Null if the slice is full: call <see cref="ContinueRevoke"/>.</summary>
    /// <param name="term">The term of the entry.</param>
    public Outcome? Revoke(RevokeLeaseCommand command, KeyTable keys, ref StateRecord state, ulong index, ulong term)
    {
        if (command.Term is { } found && found != term)
            return Outcome.Refused(LutraError.InvalidArgument,
                $"The expiry of lease {command.Lease} was ignored: it was decided in an earlier term ({found}).");
        if (Find(command.Lease) is null)
            return Outcome.Refused(LutraError.LeaseNotFound, $"Lease {command.Lease} does not exist or has expired.");
        nextKey = [];
        return ContinueRevoke(command, keys, ref state, index);
    }

    /// <summary>Deletes the next slice of keys; null if more remain.</summary>
    public Outcome? ContinueRevoke(RevokeLeaseCommand command, KeyTable keys, ref StateRecord state, ulong index)
    {
        using (var view = keys.Pin())
        {
            foreach (var key in LeaseReader.KeysOf(view, command.Lease, nextKey))
            {
                nextKey = key;
                if (keys.IsSliceFull)
                    return null;
                keys.Delete(key, command.Lease);
            }
        }

        End(command.Lease, ref state, index);
        state = state with { Revision = keys.Revision, Keys = state.Keys + keys.KeysAdded };
        return new Outcome(new RevokeLeaseResult(new Revision(state.Revision)), null);
    }

    /// <summary>
    /// Ends the bound leases that a write has left without keys. It runs after the last operation, because a transaction may delete one
    /// key and attach another. False if the slice is full: call it again.
    /// </summary>
    public bool TryEndEmptied(KeyTable keys, ref StateRecord state, ulong index)
    {
        if (detachedFrom.IsEmpty)
            return true;
        using var view = keys.Pin();
        var attachments = view.OpenKeys();
        while (!detachedFrom.IsEmpty)
        {
            if (keys.IsSliceFull)
                return false;
            var lease = detachedFrom.RemoveFirst();
            keys.ReportProgress();
            view.RenewIfDue();
            if (LeaseReader.Find(view, lease) is not { IsBound: true } || LeaseReader.KeysOf(attachments, lease).Any())
                continue;
            KeyspaceCoverage.BoundLeaseEnded.Hit();
            End(lease, ref state, index);
        }

        return true;
    }

    /// <summary>Stores the remaining time of leases; ignores leases that have ended.</summary>
    public Outcome Checkpoint(CheckpointLeasesCommand command, in StateRecord state, ulong index, ulong term)
    {
        if (command.Term != term)
            return Outcome.Refused(LutraError.InvalidArgument, $"The lease checkpoint from term {command.Term} is stale in term {term}.");
        foreach (var (lease, seconds) in command.Leases)
        {
            if (Find(lease) is { } record)
                Put(lease, record with { RemainingSeconds = Math.Min(seconds, record.TtlSeconds) }, index);
        }

        return new Outcome(new CheckpointLeasesResult(new Revision(state.Revision)), null);
    }

    /// <summary>An alarm refused the expiry that the leader of <paramref name="term"/> requested.</summary>
    public void ExpiryRefused(long lease, ulong term) => changes.Add(new LeaseChange(lease, null, ExpiryRefusedInTerm: term));

    /// <summary>Stores a lease from another cluster.</summary>
    public void Import(in GrantedLease lease, ulong index) => Put(lease.Lease, new LeaseRecord(lease.TtlSeconds, lease.RemainingSeconds), index);

    /// <summary>Stores a lease of the store that this one follows. Null ends it, unless keys are attached to it.</summary>
    public void Replace(long lease, LeaseRecord? record, ref StateRecord state, ulong index)
    {
        var exists = Find(lease) is not null;
        if (record is { } granted)
        {
            Put(lease, granted, index);
            state = state with { Leases = state.Leases + (exists ? 0 : 1) };
        }
        else if (exists && !HasKeys(lease))
        {
            End(lease, ref state, index);
        }
    }

    /// <summary>Reports the end of every lease, because the tables are about to be cleared.</summary>
    public void ReportAllEnded(TableView view)
    {
        for (var after = 0L; LeaseReader.Leases(view, after, countMax: 1000) is [.., var last] page; after = last.Lease)
            page.ForEach(granted => changes.Add(new LeaseChange(granted.Lease, null)));
    }

    public void Attach(long lease, ReadOnlySpan<byte> key, ulong index) =>
        tables.Put(KeyOf(lease, key), index, [AttachmentRecord.Attached]);

    public void Detach(long lease, ReadOnlySpan<byte> key, ulong index)
    {
        tables.Put(KeyOf(lease, key), index, [AttachmentRecord.Detached]);
        detachedFrom.Add(lease);
    }

    private bool HasKeys(long lease)
    {
        using var view = tables.PinUnpublished();
        return LeaseReader.KeysOf(view, lease).Any();
    }

    private void End(long lease, ref StateRecord state, ulong index)
    {
        Span<byte> key = stackalloc byte[TableKeys.LeaseBytes];
        TableKeys.WriteLease(key, lease);
        tables.Put(key, index, LeaseRecord.EndedRecord);
        changes.Add(new LeaseChange(lease, null));
        state = state with { Leases = state.Leases - 1 };
    }

    private void Put(long lease, in LeaseRecord record, ulong index)
    {
        Span<byte> key = stackalloc byte[TableKeys.LeaseBytes];
        TableKeys.WriteLease(key, lease);
        value.Clear();
        record.Write(value);
        tables.Put(key, index, value.Written);
        changes.Add(new LeaseChange(lease, new GrantedLease(lease, record.TtlSeconds, record.RemainingSeconds)));
    }

    private ReadOnlySpan<byte> KeyOf(long lease, ReadOnlySpan<byte> key)
    {
        Span<byte> head = stackalloc byte[TableKeys.LeaseBytes];
        TableKeys.WriteLeaseKeys(head, lease);
        tableKey.Clear();
        tableKey.Raw(head);
        tableKey.Raw(key);
        return tableKey.Written;
    }
}
