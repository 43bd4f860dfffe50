using Lutra.Keyspace.Layout;
using Lutra.Keyspace.Model;

namespace Lutra.Keyspace.Reads;

/// <summary>Evaluates a compare on the state before the transaction.</summary>
internal static class CompareEvaluator
{
    public static bool HoldsFor(Compare compare, in KeyVersion version) =>
        HoldsFor(compare, version.Live, compare.Target == CompareTarget.Value ? version.Value.DecodeStart(BytesRead(compare)).Span : []);

    /// <summary>How many bytes of a value decide the compare. So a short request cannot make every member decompress long values.</summary>
    public static int BytesRead(Compare compare) => compare.Target == CompareTarget.Value ? compare.Value.Length + 1 : 0;

    public static bool HoldsFor(Compare compare, in LiveKey live, ReadOnlySpan<byte> value) => Stands(compare.Result, compare.Target switch
    {
        CompareTarget.Version => live.Version.CompareTo(compare.Number),
        CompareTarget.CreateRevision => live.CreateRevision.CompareTo(compare.Number),
        CompareTarget.ModRevision => live.ModRevision.CompareTo(compare.Number),
        CompareTarget.Lease => live.Lease.CompareTo(compare.Number),
        _ => value.SequenceCompareTo(compare.Value.Span),
    });

    // The numbers of a missing key are 0. It has no value, so every compare of its value is false, even "not equal".
    public static bool HoldsForAbsent(Compare compare) =>
        compare.Target != CompareTarget.Value && Stands(compare.Result, 0L.CompareTo(compare.Number));

    private static bool Stands(CompareResult result, int order) => result switch
    {
        CompareResult.Equal => order == 0,
        CompareResult.NotEqual => order != 0,
        CompareResult.Greater => order > 0,
        _ => order < 0,
    };
}
