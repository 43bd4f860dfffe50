using Lutra.Storage.Tables.Blobs;
using Lutra.Storage.Tables.Format;

namespace Lutra.Storage.Tables.Reading;

/// <summary>Reads the tables of a run one after another, in each the tree of the newest or of the older versions.</summary>
internal sealed class RunCursor(TableRun run, bool ofOlder, ScanMemory? scan, BlobTables? blobs) : EntryCursor
{
    // −1 and the number of tables are the positions before the first and after the last.
    private int place = -1;
    private TableFileCursor? current;

    public override bool IsValid => current is { IsValid: true };

    public override ReadOnlySpan<byte> Key => current!.Key;

    public override ulong Version => current!.Version;

    public override ReadOnlyMemory<byte> Value => current!.Value;

    public override ReadOnlyMemory<byte> Head => current!.Head;

    public override bool IsReference => current!.IsReference;

    public override int UnreadBytes => current!.UnreadBytes;

    public override void Seek(ReadOnlySpan<byte> key, ulong version)
    {
        Enter(run.FirstFrom(key));
        current?.Seek(key, version);
        SkipForward();
    }

    public override void SeekBefore(ReadOnlySpan<byte> key, ulong version)
    {
        Enter(Math.Min(run.FirstFrom(key), run.Tables.Count - 1));
        current?.SeekBefore(key, version);
        SkipBackward();
    }

    public override void Next()
    {
        current!.Next();
        SkipForward();
    }

    public override void Previous()
    {
        current!.Previous();
        SkipBackward();
    }

    private void SkipForward()
    {
        while (!IsValid && place < run.Tables.Count)
        {
            Enter(place + 1);
            current?.Seek([], ulong.MaxValue);
        }
    }

    private void SkipBackward()
    {
        while (!IsValid && place >= 0)
        {
            Enter(place - 1);
            current?.SeekLast();
        }
    }

    private void Enter(int table)
    {
        if (table == place)
            return;
        place = table;
        var tree = (uint)table >= (uint)run.Tables.Count ? null : ofOlder ? run.Tables[table].Older : run.Tables[table].Newest;
        current = tree is null ? null : new TableFileCursor(tree, scan, blobs);
    }
}
