using Lutra.Cli.Output;
using Lutra.Settings.Documents;
using Spectre.Console;

namespace Lutra.Cli.Commands.Revisions;

/// <summary>Prints changes as they arrive, a line for each. A table shows only the first keys of a large revision.</summary>
/// <param name="withLeases">Whether plain lines end with the lease. Tables and JSON always show it.</param>
/// <param name="view">Shows the changes within long values of a table; null: only their beginning.</param>
internal sealed class ChangePrinter(ResultWriter writer, bool withLeases, DiffView? view)
{
    private const int KeysShown = 10;
    private const int KeysCounted = 20_000;

    private static readonly string[] Headings = ["revision", "time", "user", "change", "key", "value"];

    private readonly int[] widths = [8, 4, 4, 6, 3];

    // The changes of the current revision while it may still turn out to be a rename. None of them has been printed or counted.
    private readonly List<KeyChange> held = [];
    private long heldBytes;
    private long keys;

    /// <summary>The revision of the last change; none before the first.</summary>
    public Revision Revision { get; private set; }

    /// <summary>The rest of this revision is not worth reading only to count it.</summary>
    public bool HasCountedEnough => writer.IsTable && HasOmittedKeys && keys >= KeysCounted;

    // Pipes and --patch list every key, and no rename is larger than these bounds.
    private bool MayBeRename =>
        view is { IsWhole: false } && keys == 0
        && held.Count <= LutraLimits.AtomicWriteKeysMax && heldBytes <= 2 * SettingsDocument.SizeBytesMax;

    private bool HasOmittedKeys => keys > KeysShown && view is not { IsWhole: true };

    public void Write(IReadOnlyList<KeyChange> changes)
    {
        if (writer.IsTable)
            WriteTable(changes);
        else if (changes.Count > 0)
            Console.Out.WriteLine(string.Join(Environment.NewLine, changes.Select(change => writer.IsJson ? ChangeText.Json(change).ToJsonString() : Plain(change))));
        Revision = changes.Count > 0 ? changes[^1].Revision : Revision;
    }

    /// <param name="isWhole">False if the rest of the revision is skipped.</param>
    public void EndRevision(bool isWhole = true)
    {
        if (MayBeRename && Rename.Of(held) is { } rename)
        {
            // Two unrelated flags with the same value also look like a rename, so a single key shows its value.
            var names = $"{held[0].Current.KeyText()}\n{held[^1].Current.KeyText()}";
            var detail = rename.Keys > 1 ? $"({rename.Keys} keys)" : $"= {ChangeText.Short(VersionOf(held[0])!, names)}";
            string[] cells = [.. Cells(held[0])[..^2], "rename", ResultWriter.Text(rename.From.Span)];
            WriteRow(cells, $"-> {ResultWriter.Text(rename.To.Span)}  {detail}");
            held.Clear();
        }

        WriteHeld();
        if (HasOmittedKeys)
            Console.Out.WriteLine($"{"".PadRight(widths[0])}  ... and {(isWhole ? "" : "at least ")}{Plural.Of(keys - KeysShown, "more key")}; -o plain lists all");
        keys = 0;
    }

    private static string[] Cells(KeyChange change) =>
        [change.Revision.ToString(), ChangeText.TimeOf(change), ChangeText.UserOf(change), ChangeText.TypeOf(change), ResultWriter.Text(change.Key.Span)];

    /// <summary>The version that a change wrote or deleted.</summary>
    private static KeyValue? VersionOf(KeyChange change) => change.Kind == ChangeKind.Put ? change.Current : change.Previous;

    private static string ValueOf(KeyChange change) => VersionOf(change) switch
    {
        null => "",
        var written when change.Kind == ChangeKind.Put => ChangeText.Short(written) + ChangeText.LeaseNote(written),
        var deleted => $"(was {ChangeText.Short(deleted)}){ChangeText.LeaseNote(deleted)}",
    };

    private string Plain(KeyChange change) => string.Join('\t', [.. Cells(change), ChangeText.Whole(change.Current)])
        + (withLeases ? ChangeText.LeaseColumn(VersionOf(change)) : "");

    private void WriteTable(IReadOnlyList<KeyChange> changes)
    {
        const int WidthMax = 40;
        var rows = changes.Select(Cells).ToArray();
        for (var column = 0; column < widths.Length && rows.Length > 0; column++)
            widths[column] = Math.Max(widths[column], Math.Min(WidthMax, rows.Max(row => row[column].GetCellWidth())));
        if (Revision == Revision.None && changes.Count > 0)
        {
            var headings = writer.IsPipedTable ? Array.ConvertAll(Headings, heading => heading.ToUpperInvariant()) : Headings;
            WriteRow(headings[..^1], headings[^1]);
        }

        foreach (var change in changes)
        {
            if (change.Revision != Revision)
                EndRevision();
            Revision = change.Revision;
            held.Add(change);
            heldBytes += change.Key.Length + change.Current.Value.Length + (change.Previous?.Value.Length ?? 0);
            if (!MayBeRename)
                WriteHeld();
        }
    }

    private void WriteHeld()
    {
        foreach (var change in held)
        {
            keys++;
            var row = Cells(change);
            var heading = CompactTable.Padded(row, widths)[..^2] + ChangeText.LeaseNote(VersionOf(change));
            if (!HasOmittedKeys && view?.TryWrite(heading, change.Previous, change.Difference.After) is not true)
                WriteRow(row, ValueOf(change));
        }

        held.Clear();
        heldBytes = 0;
    }

    private void WriteRow(string[] cells, string value) =>
        Console.Out.WriteLine((CompactTable.Padded(cells, widths) + value).TrimEnd());
}
