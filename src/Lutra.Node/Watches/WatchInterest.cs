namespace Lutra.Node.Watches;

/// <summary>Which events a watch wants. Watches with equal interests get the same events from the same changes.</summary>
internal readonly record struct WatchInterest(KeyRange Range, bool NoPuts, bool NoDeletes, bool ReturnPrevious)
{
    public int SizeBytes => Range.From.Length + End.Length;

    private ReadOnlySpan<byte> End => Range.End.GetValueOrDefault().Span;

    /// <summary>Compares the ranges by their bytes.</summary>
    public bool Equals(WatchInterest other) =>
        (NoPuts, NoDeletes, ReturnPrevious, Range.IsSingleKey) == (other.NoPuts, other.NoDeletes, other.ReturnPrevious, other.Range.IsSingleKey)
        && Range.From.Span.SequenceEqual(other.Range.From.Span) && End.SequenceEqual(other.End);

    public override int GetHashCode()
    {
        var hash = new HashCode();
        hash.AddBytes(Range.From.Span);
        hash.AddBytes(End);
        return hash.ToHashCode();
    }
}
