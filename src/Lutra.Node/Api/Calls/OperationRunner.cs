using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Model;
using Lutra.Keyspace.Reads;
using Lutra.Node.Admission;
using Lutra.Node.Api.Host;
using Lutra.Node.Api.Results;
using Lutra.Node.Model;
using Lutra.Storage.Tables.Ahead;

namespace Lutra.Node.Api.Calls;

/// <summary>A range, put, deletion or transaction, and the connection that asks for it.</summary>
/// <param name="IsRevert">See <see cref="WriteCommand.IsRevert"/>.</param>
internal readonly record struct OperationRequest(
    Operation Operation, ClientAccount Client, ReadOptions Read = default, WriteOptions Write = default, bool IsRevert = false);

/// <summary>
/// Admits and executes operations on keys. It has no state, and runs on the caller's thread or the pool. A <see cref="ResultReader"/> holds
/// back compacted history, so each one is either returned or disposed.
/// </summary>
internal static class OperationRunner
{
    /// <summary>Executes an operation up to the point where the keys of its result can be read in slices. Dispose the result.</summary>
    public static ValueTask<ResultReader> OpenAsync(
        NodeHost host, Caller caller, OperationRequest request, CancellationToken cancellationToken) =>
        request.Operation.IsRead(request.Write)
            ? OpenReadAsync(host, caller, request, cancellationToken)
            : OpenWriteAsync(host, caller, request, cancellationToken);

    /// <summary>Executes a range and collects its keys.</summary>
    public static async ValueTask<RangeResult> RangeAsync(
        NodeHost host, Caller caller, OperationRequest request, CancellationToken cancellationToken)
    {
        using var reader = await OpenReadAsync(host, caller, request, cancellationToken).ConfigureAwait(false);
        var bytesMax = host.Options.Tuning.ResponseBytesMax;
        return (RangeResult)await reader.CollectAsync(bytesMax, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Executes a put, deletion or transaction and collects the keys that it returns.</summary>
    /// <remarks>A write that returns no keys and waits for nothing takes the fast path, without a reader.</remarks>
    public static ValueTask<OperationResult> WriteAsync(
        NodeHost host, Caller caller, OperationRequest request, CancellationToken cancellationToken) =>
        ReturnsKeys(request.Operation) || Waits(host, request)
            ? CollectAsync(host, caller, request, cancellationToken)
            : ProposeAsync(host, caller, request).WaitAsync(cancellationToken);

    /// <summary>Whether any of the waits in <see cref="OpenWriteAsync"/> applies.</summary>
    private static bool Waits(NodeHost host, in OperationRequest request) =>
        AwaitsLevel(host, request.Operation) || ReadAheadFor(host, request) is not null || NeedsWindow(request);

    /// <summary>A new cluster sets its feature level a tick after its first election, and has the default limits until then.</summary>
    private static bool AwaitsLevel(NodeHost host, Operation operation) =>
        (host.Options.RequestSizeBytesMax > LutraLimits.RequestSizeBytesMax || host.Options.OperationsMax > KeyspaceLimits.OperationsMax)
        && (host.Standing is null || host.Keyspace.FeatureLevel == 0)
        && (OperationRules.Check(operation) is not null || WriteWindow.SizeOf(operation) > LutraLimits.RequestSizeBytesMax);

    /// <summary>
    /// A single member reads the keys of a write before it accepts it, which should not block on a slow disk. Writes of the embedding
    /// program must keep their order, so they do not wait for it.
    /// </summary>
    private static ReadAhead? ReadAheadFor(NodeHost host, in OperationRequest request) =>
        WriteWindow.Limits(request.Client) && host.ColdReads is { } ahead && host.Writes.ChecksKeys ? ahead : null;

    /// <summary>An expensive write is proposed once it has room in the <see cref="WriteWindow"/>.</summary>
    private static bool NeedsWindow(in OperationRequest request) => WriteWindow.Limits(request.Client, request.Operation, request.Write);

    /// <summary>Writes that wait for space may fill the window, and must not keep out the deletion that would free it.</summary>
    private static bool BypassesWindow(NodeHost host, in OperationRequest request) =>
        host.Writes.AwaitsSpace && (request.IsRevert || !Growth.Needs(new WriteCommand(request.Operation)));

    /// <summary>Whether the result of a write may have keys, which are read from the history after it was applied.</summary>
    public static bool ReturnsKeys(Operation operation) => operation switch
    {
        PutOperation put => put.ReturnPrevious,
        DeleteOperation delete => delete.ReturnPrevious,
        TransactionOperation transaction => transaction.Then.Any(ReturnsKeys) || transaction.Else.Any(ReturnsKeys),
        _ => true,
    };

    private static async ValueTask<OperationResult> CollectAsync(
        NodeHost host, Caller caller, OperationRequest request, CancellationToken cancellationToken)
    {
        using var reader = await OpenAsync(host, caller, request, cancellationToken).ConfigureAwait(false);
        var bytesMax = reader.HasWritten ? long.MaxValue : KeyspaceLimits.ResponseBytesMax;
        return await reader.CollectAsync(bytesMax, cancellationToken).ConfigureAwait(false);
    }

    private static async ValueTask<ResultReader> OpenReadAsync(
        NodeHost host, Caller caller, OperationRequest request, CancellationToken cancellationToken)
    {
        Refusal.ThrowIf(OperationRules.Check(request.Operation, host.Options.OperationsMax));
        if (request.Read.Consistency == Consistency.Linearizable)
        {
            await host.UpToDateAsync(cancellationToken).ConfigureAwait(false);
            host.Following.RequireNoSuccessor(request.Operation);
        }

        if (host.Following.IsReadOnly)
            await host.Following.ConfirmReadAsync(request.Read.Consistency, cancellationToken).ConfigureAwait(false);
        var keyspace = host.Keyspace;
        var reader = new ResultReader(keyspace.Hold(), host.Damage, request.Client, host.ColdReads);
        try
        {
            var state = host.Damage.Read(
                (keyspace, request.Operation, caller), static read => ReadAdmission.Begin(read.keyspace, read.Operation, read.caller));
            reader.Result = request.Operation is TransactionOperation transaction
                ? await new ReadOnlyTransaction(state, reader, cancellationToken).RunAsync(transaction).ConfigureAwait(false)
                : state.Open((RangeOperation)request.Operation);
            return reader;
        }
        catch
        {
            reader.Dispose();
            throw;
        }
    }

    private static async ValueTask<ResultReader> OpenWriteAsync(
        NodeHost host, Caller caller, OperationRequest request, CancellationToken cancellationToken)
    {
        // There is no history to hold before there is a cluster. Like a write, a read waits for one or says why there is none.
        if (host.Standing is null)
            await host.UpToDateAsync(cancellationToken).ConfigureAwait(false);
        if (AwaitsLevel(host, request.Operation))
            await host.Writes.WaitForFeatureLevelAsync(1, cancellationToken).ConfigureAwait(false);

        // An invalid operation is refused when it is proposed, and must not cost any reads.
        if (ReadAheadFor(host, request) is { } ahead && OperationRules.Check(request.Operation, host.Options.OperationsMax) is null)
            await ahead.LoadAsync(CacheProbes.OfCheck(request.Operation)).ConfigureAwait(false);

        // Held before the write, because the next entry may compact what it returns.
        var reader = new ResultReader(host.Keyspace.Hold(), host.Damage, request.Client, host.ColdReads);
        try
        {
            reader.Result = NeedsWindow(request) && !BypassesWindow(host, request)
                ? await WriteInWindowAsync(host, caller, request, reader, cancellationToken).ConfigureAwait(false)
                : await ProposeAsync(host, caller, request).WaitAsync(cancellationToken).ConfigureAwait(false);
            reader.HasWritten = true;
            return reader;
        }
        catch
        {
            reader.Dispose();
            throw;
        }
    }

    private static async ValueTask<OperationResult> WriteInWindowAsync(
        NodeHost host, Caller caller, OperationRequest request, ResultReader reader, CancellationToken cancellationToken)
    {
        var window = request.Client.Accounts.Writes;
        var readsResult = request.Write.IdempotencyKey is not null;
        var scanCost = 0L;
        if (ScanEstimate.IsNeeded(request.Operation, readsResult))
        {
            var scans = new ScanEstimate(request.Operation, readsResult, host.Revision.Value, window.ScanCostMax);
            await reader.ReadAllAsync(scans, DiscardingSink.Instance, cancellationToken).ConfigureAwait(false);
            scanCost = scans.Cost;
        }

        return await window
            .RunAsync(request.Client, request.Operation, scanCost, () => ProposeAsync(host, caller, request), cancellationToken)
            .ConfigureAwait(false);
    }

    private static ValueTask<OperationResult> ProposeAsync(NodeHost host, in Caller caller, in OperationRequest request) =>
        host.Writes.Write(new WriteCommand(request.Operation) { IsRevert = request.IsRevert }, request.Write, caller);
}
