using Lutra.Keyspace.Layout;
using Lutra.Storage.Tables.Reading;

namespace Lutra.Keyspace.Reads;

/// <summary>
/// Derives from the keys which lease has which of them. The tables record that only for the newest versions, which may be staged.
/// </summary>
internal static class Attachments
{
    public const long SortedBytesMax = 32 * 1024 * 1024;

    // The memory of an attachment beside its own bytes.
    private const int OverheadBytes = 80;

    private static readonly Comparer<byte[]> Order = Comparer<byte[]>.Create((one, other) => one.AsSpan().SequenceCompareTo(other));

    /// <summary>The table keys of all attachments at a revision, in order. Reads all keys once for each portion that it sorts.</summary>
    public static IEnumerable<byte[]> At(TableView tables, long revision, long sortedBytesMax)
    {
        for (byte[]? from = []; from is not null;)
        {
            (var portion, from) = Lowest(tables, revision, from, sortedBytesMax);
            foreach (var attachment in portion)
                yield return attachment;
        }
    }

    private static (SortedSet<byte[]> Portion, byte[]? FirstOmitted) Lowest(TableView tables, long revision, byte[] from, long bytesMax)
    {
        var (portion, bytes, firstOmitted) = (new SortedSet<byte[]>(Order), 0L, default(byte[]));
        for (var live = new LiveKeyCursor(tables, KeyRange.All, revision); live.MoveNext(withValue: false);)
        {
            if (live.Version.Lease == 0)
                continue;
            var attachment = new byte[TableKeys.LeaseBytes + live.Key.Length];
            TableKeys.WriteLeaseKeys(attachment, live.Version.Lease);
            live.Key.CopyTo(attachment.AsSpan(TableKeys.LeaseBytes));
            if (Order.Compare(attachment, from) < 0 || (firstOmitted is not null && Order.Compare(attachment, firstOmitted) > 0))
                continue;
            portion.Add(attachment);
            for (bytes += attachment.Length + OverheadBytes; bytes > bytesMax && portion.Count > 1;)
            {
                portion.Remove(firstOmitted = portion.Max!);
                bytes -= firstOmitted.Length + OverheadBytes;
            }
        }

        return (portion, firstOmitted);
    }
}
