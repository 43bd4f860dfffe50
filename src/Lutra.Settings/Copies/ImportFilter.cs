using Lutra.Abstractions.Keys;
using Lutra.Settings.Documents;

namespace Lutra.Settings.Copies;

/// <summary>Decides which keys of a file an import leaves out, whatever the store holds.</summary>
internal sealed class ImportFilter
{
    private readonly SortedSet<string> machines = new(StringComparer.Ordinal);
    private readonly KeyNames locks = new();
    private readonly KeyNames expiring = new();

    /// <summary>Whether it has left out anything but locks.</summary>
    public bool HasLeftOutData => machines.Count + expiring.Count > 0;

    /// <summary>Sentences about the keys that were left out.</summary>
    public IEnumerable<string> Notes => new[]
    {
        locks.Sentence("Keys of locks are left out"),
        expiring.Sentence("Keys are left out whose line has a \"lease\" but no \"ttl\", the seconds for which to keep them"),
        machines.Count > 0
            ? $"State machines are left out, because their order would be lost: {string.Join(", ", machines.Select(SettingNames.Quote))}. "
                + "Use 'lutra revert', a snapshot or a backup for them."
            : null,
    }.OfType<string>();

    public bool Takes(ImportLine line)
    {
        var key = new KeyValue(line.Put.Key, line.Put.Value, default, default, Version: 1, line.Lease);
        var kind = line.IsLock ? KeyKind.Lock : KeyKinds.Of(key, machines);
        var leftOut = kind == KeyKind.Lock ? locks : line is { TtlSeconds: null, Lease: not 0 } ? expiring : null;
        leftOut?.Add(key.Key.Span);
        return leftOut is null && kind != KeyKind.StateMachine;
    }
}
