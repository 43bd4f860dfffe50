namespace Lutra.Node.Model.Options;

/// <summary>The memory that an option for the size of requests needs.</summary>
/// <param name="BytesEach">For each byte or operation that it allows.</param>
internal sealed record RequestLimitCost(NumberOption<int> Option, int BytesEach)
{
    private const long MiB = 1024 * 1024;

    /// <summary>A watch holds a value and its predecessor twice, in the tenth of the memory that responses have.</summary>
    public static readonly RequestLimitCost Size = new(OptionTable.MaxRequestBytes, BytesEach: 40);

    /// <summary>An operation counts as 256 bytes.</summary>
    public static readonly RequestLimitCost Operations = new(OptionTable.MaxTxnOps, 256 * Size.BytesEach);

    public long MaxWithin(MemoryBudget budget) => budget.DividedBytes / BytesEach;

    /// <summary>The least memory limit that allows a value, such as "496MiB".</summary>
    public string MemoryFor(long value) => $"{(MemoryBudget.FixedBytes + (value * BytesEach) + MiB - 1) / MiB}MiB";

    /// <summary>The error for a value within the option's bounds but beyond the memory limit, or null.</summary>
    public string? ErrorOf(long value, MemoryBudget budget, OptionNames names) =>
        !Option.Bounds!.Contains(value) || value <= MaxWithin(budget)
            ? null
            : $"{names[Option]} is {value}, but must be at most {MaxWithin(budget)} with a memory limit of {budget.LimitBytes / MiB}MiB. "
                + $"It needs {names[OptionTable.MemoryLimit]} of at least {MemoryFor(value)}.";
}
