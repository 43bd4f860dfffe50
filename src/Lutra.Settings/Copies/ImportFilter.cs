using System.Text;
using Lutra.Abstractions.Keys;
using Lutra.Settings.Documents;

namespace Lutra.Settings.Copies;

/// <summary>Decides which keys of a file an import leaves out, whatever the store holds.</summary>
internal sealed class ImportFilter
{
    private readonly KeyClassifier classifier = new();
    private readonly KeyCount locks = new();
    private readonly KeyCount lookalikes = new();
    private readonly KeyCount expiring = new();

    public bool HasStateMachines => classifier.Machines.Count > 0;

    /// <summary>Sentences about the keys that were left out.</summary>
    public IEnumerable<string> Notes => new[]
    {
        locks.Sentence("Entries of locks are left out"),
        lookalikes.Sentence("Keys that look like those of a lock are left out, unless their line has \"ttl\":0"),
        expiring.Sentence("Keys with a lease are left out, because only 'lutra export' writes their time to live"),
        HasStateMachines
            ? $"State machines are left out, because their order would be lost: {SettingNames.QuoteFirst([.. classifier.Machines])}. "
                + "Use 'lutra revert', a snapshot or a backup for them."
            : null,
    }.OfType<string>();

    public bool Takes(ImportLine line)
    {
        var (key, value) = (line.Put.Key, line.Put.Value);
        var kind = classifier.KindOf(new KeyValue(key, value, default, default, Version: 1, line.Lease ?? 0));
        var leftOut = (kind, line) switch
        {
            (KeyKind.LockEntry, _) => locks,
            (_, { TtlSeconds: > 0 }) when KeyClassifier.IsNameOfCooldown(key.Span) => locks,
            (_, { TtlSeconds: null, Lease: null }) when KeyClassifier.LooksLikeLock(key.Span, value.Span) => lookalikes,
            (_, { TtlSeconds: null, Lease: not (null or 0) }) => expiring,
            _ => null,
        };
        leftOut?.Add(key.Span);
        return leftOut is null && kind == KeyKind.Data;
    }
}

/// <summary>Counts any number of keys, and remembers the first for a message.</summary>
internal sealed class KeyCount
{
    private string? first;

    public long Count { get; private set; }

    public void Add(ReadOnlySpan<byte> key)
    {
        first ??= Encoding.UTF8.GetString(key);
        Count++;
    }

    /// <returns>Null without a key.</returns>
    public string? Sentence(string beginning) => first is null ? null : $"{beginning}: {SettingNames.QuoteFirst(first, Count)}.";
}
