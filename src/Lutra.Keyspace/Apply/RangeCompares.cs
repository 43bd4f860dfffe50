using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Reads;
using Lutra.Storage.Tables.Reading;

namespace Lutra.Keyspace.Apply;

/// <summary>Evaluates the range compares of a request and its nested transactions together, so that overlapping ranges are read once.</summary>
internal sealed class RangeCompares
{
    private readonly HashSet<TransactionOperation> failed = new(ReferenceEqualityComparer.Instance);
    private readonly KeyTable keys;

    public RangeCompares(Operation request, KeyTable keys)
    {
        this.keys = keys;
        using var view = keys.Pin();
        // Splitting ranges takes quadratic time.
        foreach (var checks in ChecksOf(request).Chunk(LutraLimits.TransactionOperationsMax))
            Evaluate(view, checks);
    }

    public bool HoldFor(TransactionOperation transaction) => !failed.Contains(transaction);

    private static IEnumerable<Check> ChecksOf(Operation operation) => operation is TransactionOperation transaction
        ? transaction.Compares.Where(static compare => !compare.Range.IsSingleKey).Select(compare => new Check(transaction, compare))
            .Concat(transaction.Then.Concat(transaction.Else).SelectMany(ChecksOf))
        : [];

    /// <summary>Splits the keyspace wherever a range begins or ends.</summary>
    private static IEnumerable<KeyRange> PartsOf(Check[] checks)
    {
        var bounds = new SortedSet<ReadOnlyMemory<byte>>(KeyOrder.Instance);
        foreach (var check in checks)
        {
            bounds.Add(check.Compare.Range.From);
            if (check.Compare.Range.End is { IsEmpty: false } end)
                bounds.Add(end);
        }

        return bounds.Zip(bounds.Skip(1).Append(ReadOnlyMemory<byte>.Empty), static (from, end) => new KeyRange(from, end));
    }

    private void Evaluate(TableView view, Check[] checks)
    {
        foreach (var part in PartsOf(checks))
        {
            var open = Array.FindAll(checks, check => check.Compare.Range.Contains(part.From.Span) && HoldFor(check.Transaction));
            if (open.Length > 0)
                Walk(new LiveKeyCursor(view, part, keys.Revision), open);
        }

        foreach (var check in checks)
        {
            if (!check.HasKeys && !CompareEvaluator.HoldsForAbsent(check.Compare))
                failed.Add(check.Transaction);
        }
    }

    private void Walk(LiveKeyCursor walk, Check[] open)
    {
        var valueBytes = open.Max(static check => CompareEvaluator.BytesRead(check.Compare));
        while (open.Length > 0 && walk.MoveNext(withValue: valueBytes > 0))
        {
            keys.ReportProgress();
            var (live, failedBefore) = (walk.Version.Live, failed.Count);
            var value = valueBytes > 0 ? walk.Version.Value.DecodeStart(valueBytes).Span : [];
            foreach (var check in open)
            {
                check.HasKeys = true;
                if (!CompareEvaluator.HoldsFor(check.Compare, live, value))
                    failed.Add(check.Transaction);
            }

            if (failed.Count > failedBefore)
                open = Array.FindAll(open, check => HoldFor(check.Transaction));
        }
    }

    private sealed record Check(TransactionOperation Transaction, Compare Compare)
    {
        public bool HasKeys { get; set; }
    }
}
