using Lutra.Storage.Scheduling;
using Lutra.Storage.Tables.Format;
using Lutra.Storage.Tables.Maintenance;
using Lutra.Storage.Tables.Manifests;
using Lutra.Storage.Tables.Reading;

namespace Lutra.Storage.Tables.Blobs;

/// <summary>
/// Finds the next adjacent blob tables that are worth rewriting, by looking up the reference of each blob. It reads no values and changes
/// nothing.
/// </summary>
/// <param name="tables">In order; at least one.</param>
/// <param name="deadShareMax">A table is rewritten if it has more unreferenced bytes than this share of the others.</param>
/// <param name="tableBytesMax">The limit for the live bytes of several tables.</param>
/// <param name="finish">Receives the last table that is done with, and those to rewrite, if any.</param>
internal sealed class BlobSurvey(
    ArraySegment<Table> tables, double deadShareMax, long tableBytesMax, Func<TableView> pin, Action<Table, Table[]> finish) : TableJob
{
    private const int BlobsPerStep = 256;

    private TableCursor? cursor;
    private int passed;
    private int chosen;
    private RunSpace space;
    private RunSpace chosenSpace;

    public override bool IsMerge => true;

    public override Work Prepare()
    {
        if (!Measure(tables[passed]))
            return Work.Unfinished;
        var isWorth = space.DeadBytes > space.LiveBytes * deadShareMax;
        if (chosen > 0 && (!isWorth || chosenSpace.LiveBytes + space.LiveBytes > tableBytesMax))
            return Work.Finished;
        passed++;
        if (!isWorth)
            return Work.Finished;
        chosen++;
        chosenSpace = new RunSpace(chosenSpace.LiveBytes + space.LiveBytes, chosenSpace.DeadBytes + space.DeadBytes);
        (cursor, space) = (null, default);
        // Where most is dead, the space should not wait for a full table.
        return passed == tables.Count || chosenSpace.DeadBytes / 4 >= tableBytesMax ? Work.Finished : Work.Unfinished;
    }

    public override Manifest Apply(Manifest manifest) => manifest;

    public override void Finish() => finish(tables[passed - 1], [.. tables[..chosen]]);

    public override void Close()
    {
        // It has no files.
    }

    public override void Abandon() => Close();

    /// <summary>True at the end of the table.</summary>
    private bool Measure(Table table)
    {
        if (cursor is null)
        {
            cursor = TableRun.OpenScan([table]);
            cursor.Seek([], ulong.MaxValue);
        }
        using var view = pin();
        for (var taken = 0; taken < BlobsPerStep && cursor.IsValid; taken++, cursor.Next())
        {
            var bytes = Block.EntryHeaderBytes + cursor.Key.Length + cursor.UnreadBytes;
            if (view.FindReference(cursor.Key, cursor.Version) is null)
                space.DeadBytes += bytes;
            else
                space.LiveBytes += bytes;
        }
        return !cursor.IsValid;
    }
}
