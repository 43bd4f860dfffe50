using Lutra.Keyspace.Model;
using Lutra.Storage.Tables.Ahead;
using Lutra.Storage.Tables.Reading;

namespace Lutra.Keyspace.Reads;

/// <summary>Reads the keys of a result in slices. Between two slices it holds its position but no view, so it may pause for any time.</summary>
internal abstract class ResultCursor
{
    public bool IsDone { get; protected set; }

    /// <summary>The most memory that it has held between two slices.</summary>
    public virtual long PeakBytes => 0;

    /// <summary>Whether a slice looks up so many scattered records that its view should be detached.</summary>
    public virtual bool IsScattered => false;

    /// <summary>Predicts the reads of the next slice; null if it cannot.</summary>
    public virtual CacheProbe? Probe() => null;

    /// <summary>Continues until it is done, the sink refuses a key, or the budget is used up.</summary>
    /// <param name="view">Any view that still has the revision that is read.</param>
    /// <param name="budget">Reduced by the work that was done, as in <see cref="LiveKeyCursor.Budget"/>.</param>
    /// <param name="memoryBytesMax">The limit of <see cref="PeakBytes"/>.</param>
    public abstract void Read(TableView view, IKeySink sink, ref long budget, long memoryBytesMax);

    /// <summary>Returns to the first key and frees its memory.</summary>
    public abstract void Rewind();
}
