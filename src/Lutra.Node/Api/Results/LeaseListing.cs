using System.Collections.Immutable;
using Lutra.Keyspace.Model;
using Lutra.Keyspace.Ranges;
using Lutra.Keyspace.Reads;
using Lutra.Node.Admission;
using Lutra.Node.Api.Host;

namespace Lutra.Node.Api.Results;

/// <summary>Reads lists of leases or of their keys in slices, on the account of one client.</summary>
internal sealed class LeaseListing(NodeHost host, Caller caller, ClientAccount client)
{
    /// <summary>Opens the list. A long one keeps its view until the result is disposed.</summary>
    /// <param name="lease">
    /// The lease whose keys are listed; null to list the leases, which requires read permission on all their keys.
    /// </param>
    public async ValueTask<ResultReader> OpenAsync(long? lease, CancellationToken cancellationToken)
    {
        await host.UpToDateAsync(cancellationToken).ConfigureAwait(false);
        var isRestricted = host.Users.IsRestricted(caller);
        if (lease is null && isRestricted)
            await AuthorizeAllKeysAsync(cancellationToken).ConfigureAwait(false);

        var cursor = lease is null ? LeaseCursor.OfLeases() : LeaseCursor.OfKeys(lease, isRestricted ? AuthorizeRead : null);
        var reader = NewReader();
        try
        {
            var (list, first) = (DeferredKeys.OfRange(host.Revision.Value, cursor), new KeyCollector(long.MaxValue));
            await reader.ReadSliceAsync(cursor, first, cancellationToken).ConfigureAwait(false);
            var isShort = cursor.IsDone && first.HeldBytes <= AdmissionLimits.SmallBytes;
            reader.Result = isShort ? list.With(first.Take()) : list;
            first.Discard();
            cursor.Rewind();
            if (!isShort)
                await reader.PinAsync(cancellationToken).ConfigureAwait(false);
            return reader;
        }
        catch
        {
            reader.Dispose();
            throw;
        }
    }

    /// <summary>Reads an open list for the embedding program, which owns the result and its memory.</summary>
    /// <param name="select">Makes an item of a lease and a key.</param>
    public static async ValueTask<ImmutableArray<T>> CollectAsync<T>(
        ResultReader list, Func<long, ReadOnlyMemory<byte>, T> select, CancellationToken cancellationToken)
    {
        if (list.Result is RangeResult whole)
            return [.. whole.KeyValues.Select(found => select(found.Lease, found.Key))];
        var sink = new ItemSink<T>(select);
        await list.ReadAllAsync(((DeferredKeys)list.Result).Cursor, sink, cancellationToken).ConfigureAwait(false);
        return sink.Items.DrainToImmutable();
    }

    /// <summary>Reads the keys of one lease, or of all, from this node's own state. It checks no permission.</summary>
    public async ValueTask ScanAsync(long? lease, IKeySink sink, CancellationToken cancellationToken)
    {
        using var reader = NewReader();
        await reader.ReadAllAsync(LeaseCursor.OfKeys(lease, check: null), sink, cancellationToken).ConfigureAwait(false);
    }

    private void AuthorizeRead(KeyRange range) => Refusal.ThrowIf(host.Users.State.CheckRead(caller, range));

    private async ValueTask AuthorizeAllKeysAsync(CancellationToken cancellationToken)
    {
        using var reader = NewReader();
        var keys = LeaseCursor.OfKeys(lease: null, AuthorizeRead);
        await reader.ReadAllAsync(keys, DiscardingSink.Instance, cancellationToken).ConfigureAwait(false);
    }

    private ResultReader NewReader() => new(host.Keyspace.Hold(), host.Damage, client);

    private sealed class ItemSink<T>(Func<long, ReadOnlyMemory<byte>, T> select) : IKeySink
    {
        public ImmutableArray<T>.Builder Items { get; } = ImmutableArray.CreateBuilder<T>();

        public bool TryAdd(in FoundKey found)
        {
            Items.Add(select(found.Lease, found.Key.ToArray()));
            return true;
        }

        public void Discard() => Items.Clear();
    }
}
