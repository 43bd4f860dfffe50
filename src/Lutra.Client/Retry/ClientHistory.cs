namespace Lutra.Client.Retry;

/// <summary>The history, with the retries of <see cref="CallLoop"/>.</summary>
internal sealed class ClientHistory(CallLoop calls) : ILutraHistory
{
    public ValueTask<Revision> RevisionAtAsync(DateTimeOffset time, ReadOptions options = default, CancellationToken cancellationToken = default) =>
        calls.RunAsync(CallSafety.Read, (endpoint, stop) => endpoint.History.RevisionAtAsync(time, options, stop), cancellationToken);

    public ValueTask<HistoryPage<KeyChange>> ReadPageAsync(HistoryQuery query, ReadOptions options = default, CancellationToken cancellationToken = default) =>
        calls.RunAsync(CallSafety.Read, (endpoint, stop) => endpoint.History.ReadPageAsync(query, options, stop), cancellationToken);

    public ValueTask<HistoryPage<KeyDifference>> DiffPageAsync(DiffQuery query, ReadOptions options = default, CancellationToken cancellationToken = default) =>
        calls.RunAsync(CallSafety.Read, (endpoint, stop) => endpoint.History.DiffPageAsync(query, options, stop), cancellationToken);

    // A repeat finds the keys already undone.
    public ValueTask<HistoryPage<KeyUndo>> UndoPageAsync(UndoRequest request, CancellationToken cancellationToken = default) => calls.RunAsync(
        request.DryRun ? CallSafety.Read : CallSafety.WriteWithKey, (endpoint, stop) => endpoint.History.UndoPageAsync(request, stop), cancellationToken);
}
