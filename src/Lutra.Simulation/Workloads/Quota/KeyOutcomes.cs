namespace Lutra.Simulation.Workloads.Quota;

/// <summary>
/// The outcomes of one client's keys. Each key is put at most once, with the next number, so its existence shows the outcome of the put.
/// </summary>
internal sealed class KeyOutcomes
{
    private readonly List<KeyOutcome> outcomes = [];

    /// <summary>The lowest number whose key may exist.</summary>
    public int First { get; private set; }

    /// <summary>The number of the next key.</summary>
    public int Next => outcomes.Count;

    public int Start()
    {
        outcomes.Add(KeyOutcome.Unknown);
        return outcomes.Count - 1;
    }

    public void Set(int number, KeyOutcome outcome) => outcomes[number] = outcome;

    /// <summary>The keys from one number up to another, exclusive, were deleted.</summary>
    /// <param name="isKnown">False if the outcome is unknown.</param>
    public void Deleted(int from, int to, bool isKnown)
    {
        for (var number = from; number < to; number++)
        {
            if (outcomes[number] == KeyOutcome.There)
                outcomes[number] = isKnown ? KeyOutcome.Gone : KeyOutcome.Unknown;
        }

        if (isKnown && from <= First)
            First = Math.Max(First, to);
    }

    /// <summary>Compares the numbers of the existing keys with what is known. Null: they are right.</summary>
    public string? Check(IReadOnlySet<int> there)
    {
        for (var number = 0; number < outcomes.Count; number++)
        {
            var isThere = there.Contains(number);
            if (outcomes[number] == KeyOutcome.There && !isThere)
                return $"P2: key {number} was written, but is missing";
            if (outcomes[number] == KeyOutcome.Refused && isThere)
                return $"P6: key {number} was refused, but exists";
            if (outcomes[number] == KeyOutcome.Gone && isThere)
                return $"P2: key {number} was deleted, but exists";
        }

        return null;
    }
}

/// <summary>What a client knows of a key.</summary>
internal enum KeyOutcome
{
    /// <summary>It may exist, now or later.</summary>
    Unknown,

    There,

    /// <summary>Its put was certainly not done.</summary>
    Refused,

    /// <summary>It was deleted.</summary>
    Gone,
}
