using Lutra.Abstractions.Text;

namespace Lutra;

/// <summary>The part of a key that a condition looks at.</summary>
public enum CompareTarget
{
    /// <summary><see cref="KeyValue.Version"/>.</summary>
    Version = 0,

    /// <summary><see cref="KeyValue.CreateRevision"/>.</summary>
    CreateRevision = 1,

    /// <summary><see cref="KeyValue.ModRevision"/>.</summary>
    ModRevision = 2,

    /// <summary>The value, in unsigned byte order.</summary>
    Value = 3,

    /// <summary><see cref="KeyValue.Lease"/>.</summary>
    Lease = 4,
}

/// <summary>How the key's part must relate to the operand.</summary>
public enum CompareResult
{
    /// <summary>It equals the operand.</summary>
    Equal = 0,

    /// <summary>It is greater than the operand.</summary>
    Greater = 1,

    /// <summary>It is less than the operand.</summary>
    Less = 2,

    /// <summary>It differs from the operand.</summary>
    NotEqual = 3,
}

/// <summary>
/// A condition that must be true for every key in <paramref name="Range"/>. A range without keys counts as one key whose numbers are 0;
/// conditions on its value are false.
/// </summary>
/// <param name="Range">The keys to test.</param>
/// <param name="Target">The part of each key to look at.</param>
/// <param name="Result">How that part must relate to the operand.</param>
/// <param name="Number">The operand for every target but the value.</param>
/// <param name="Value">The operand for the value.</param>
public sealed record Compare(
    KeyRange Range, CompareTarget Target, CompareResult Result, long Number = 0, ReadOnlyMemory<byte> Value = default)
{
    /// <summary>Compares by content.</summary>
    public bool Equals(Compare? other) =>
        other is not null && (Range, Target, Result, Number) == (other.Range, other.Target, other.Result, other.Number)
        && Content.Same(Value, other.Value);

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Range, Target, Number);

    /// <inheritdoc/>
    public override string ToString() =>
        $"{Target} of {Range} {Result} {(Target == CompareTarget.Value ? Content.Show(Value) : Number)}";
}
