using Lutra.Keyspace.Model;
using Lutra.Storage.Tables.Reading;

namespace Lutra.Keyspace.Reads;

/// <summary>The <see cref="ScanEstimate"/> of a lease that is revoked or expires.</summary>
/// <param name="costMax">The estimate ends with the slice that reaches this cost.</param>
internal sealed class RevocationEstimate(long lease, long costMax) : ResultCursor, IKeySink
{
    /// <summary>Up to this cost, which is that of 28 keys, a revocation is not paced.</summary>
    public const int CheapCost = 256;

    private readonly LeaseCursor keys = LeaseCursor.OfKeys(lease, check: null);

    public long Cost { get; private set; }

    public override void Read(TableView view, IKeySink sink, ref long budget, long memoryBytesMax)
    {
        var before = budget;
        keys.Read(view, this, ref budget, memoryBytesMax);
        Cost += before - budget;
        IsDone = keys.IsDone || Cost >= costMax;
    }

    public override void Rewind()
    {
        keys.Rewind();
        (Cost, IsDone) = (0, false);
    }

    bool IKeySink.TryAdd(in FoundKey found)
    {
        Cost += ScanEstimate.OperationCost + (found.Key.Length / LiveKeyCursor.BytesPerCost);
        return true;
    }

    void IKeySink.Discard() => Rewind();
}
