using Lutra.Storage.Scheduling;
using Lutra.Storage.Tables.Format;
using Lutra.Storage.Tables.Manifests;
using Lutra.Storage.Tables.Reading;

namespace Lutra.Storage.Tables.Maintenance;

/// <summary>Writes the next table of a merge.</summary>
/// <param name="begin">Opens the sources, which may fail.</param>
internal sealed class MergeJob(Merge merge, Func<TableBuild> begin, Func<ManifestTable, Table> open, CurrentTableVersion current) : TableJob
{
    private IReadOnlyList<Table> passed = [];
    private TableBuild? build;

    public override bool IsBusy => build is { IsBusy: true };

    public override bool IsMerge => true;

    public override Work Prepare()
    {
        build ??= begin();
        if (build.Advance() == Work.Unfinished)
            return Work.Unfinished;
        passed = merge.PassedAt(build.NextKey);
        return Work.Finished;
    }

    public override Manifest Apply(Manifest manifest)
    {
        var dropped = passed.Select(table => table.Record.Number).ToHashSet();
        // Flushes may have added newer tables meanwhile. The new one follows those that this merge wrote before.
        var from = manifest.Tables.Select(table => table.Number).ToList().IndexOf(merge.Sources[0].Record.Number);
        var written = build!.Result is { } table ? [table] : Array.Empty<ManifestTable>();
        var rest = manifest.Tables.Skip(from).Where(old => !dropped.Contains(old.Number));
        return manifest with { Tables = [.. manifest.Tables.Take(from), .. written, .. rest] };
    }

    public override void Finish()
    {
        foreach (var old in passed)
            old.IsObsolete = true;
        var table = build!.Result is { } record ? open(record) : null;
        current.ReplaceMerged(merge.Sources[0], passed, table);
        table?.Release();
        merge.Advance(passed, build.Result, build.NextKey);
    }

    public override void Close() => build?.Close();

    public override void Abandon() => build?.Discard();
}
