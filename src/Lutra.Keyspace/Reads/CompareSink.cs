using Lutra.Keyspace.Model;

namespace Lutra.Keyspace.Reads;

/// <summary>Evaluates a compare of a read-only transaction on the keys of its range. It refuses the first key that fails.</summary>
internal sealed class CompareSink(Compare compare) : IKeySink
{
    private bool hasKeys;

    public bool HasFailed { get; private set; }

    public bool Holds => !HasFailed && (hasKeys || CompareEvaluator.HoldsForAbsent(compare));

    public bool ReadsValues => compare.Target == CompareTarget.Value;

    public bool TryAdd(in FoundKey found)
    {
        hasKeys = true;
        HasFailed = !CompareEvaluator.HoldsFor(compare, new LiveKey(found.ModRevision, found.CreateRevision, found.Version, found.Lease), found.Value);
        return !HasFailed;
    }

    public void Discard() => (hasKeys, HasFailed) = (false, false);
}
