using Lutra.Keyspace.Layout;

namespace Lutra.Keyspace.Ranges;

/// <summary>Inclusive bounds on mod and create revision; 0 means no bound.</summary>
internal static class RevisionFilter
{
    public static bool IsSet(RangeOperation range) =>
        range.MinModRevision.Value != 0 || range.MinCreateRevision.Value != 0 || range.MaxModRevision.Value != 0 || range.MaxCreateRevision.Value != 0;

    public static bool Passes(RangeOperation range, in KeyVersion version) =>
        version.ModRevision >= range.MinModRevision.Value && version.CreateRevision >= range.MinCreateRevision.Value
        && (range.MaxModRevision.Value == 0 || version.ModRevision <= range.MaxModRevision.Value)
        && (range.MaxCreateRevision.Value == 0 || version.CreateRevision <= range.MaxCreateRevision.Value);
}
