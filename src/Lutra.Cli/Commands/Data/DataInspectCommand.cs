using System.CommandLine;
using System.Globalization;
using System.Text.Json.Nodes;
using Lutra.Cli.Commands.Recover;
using Lutra.Cli.Commands.Snapshots;
using Lutra.Cli.Output;
using Lutra.Node.Backup.Restore;
using Lutra.Node.Backup.Tools;
using Lutra.Storage.Files;
using Lutra.Storage.Tables;

namespace Lutra.Cli.Commands.Data;

/// <summary>Shows what the folders of nodes contain, reads all of it and names what is damaged.</summary>
internal sealed class DataInspectCommand : OfflineCommand
{
    private readonly Argument<string[]> folders = new("dir")
    {
        Description = "Data directories of nodes, or their parent directories",
        Arity = ArgumentArity.OneOrMore,
    };

    public DataInspectCommand()
        : base("inspect", "Shows what data directories contain and what is corrupt. The nodes must be stopped") => Add(folders);

    protected override ExitCode Run(ParseResult parsed, ResultWriter writer)
    {
        using var found = FolderTools.OpenSurvivors(parsed.GetRequiredValue(folders));
        var tables = new List<(string Folder, IReadOnlyList<InspectedTable> Tables, string? Fault)>();
        foreach (var folder in found.Folders)
            tables.Add(Inspect(folder.Folder));
        var isDamaged = found.Folders.Any(folder => folder.Fault is not null)
            || tables.Exists(each => each.Fault is not null || each.Tables.Any(table => table.Fault is not null));
        if (writer.IsJson)
        {
            var tablesJson = new JsonArray([.. tables.SelectMany(each => each.Tables).Select(Json)]);
            ResultWriter.Json(new JsonObject { ["folders"] = RecoverReport.FoldersJson(found), ["tables"] = tablesJson });
        }
        else
        {
            Show(found, tables, writer);
        }
        return isDamaged ? ExitCode.Error : ExitCode.Ok;
    }

    private static (string Folder, IReadOnlyList<InspectedTable> Tables, string? Fault) Inspect(string folder)
    {
        try
        {
            return (folder, [.. TableInspection.Run(new OsFiles(folder))], null);
        }
        catch (DiskException fault)
        {
            return (folder, [], fault.Message);
        }
    }

    private static void Show(
        Recovery found, IEnumerable<(string Folder, IReadOnlyList<InspectedTable> Tables, string? Fault)> inspected, ResultWriter writer)
    {
        RecoverReport.ShowFolders(found, writer);
        foreach (var (folder, tables, fault) in inspected)
        {
            var faults = tables.Where(table => table.Fault is not null).Select(table => table.Fault!).ToArray();
            if (fault is null)
            {
                var size = SnapshotFile.Size(tables.Sum(table => table.LengthBytes));
                Console.Out.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{folder}: {Plural.Of(tables.Count, "table")}, {size}, {faults.Length} damaged"));
            }
            foreach (var each in fault is null ? faults : [fault])
                ErrorOutput.Write($"{folder}: {each}");
        }
    }

    private static JsonObject Json(InspectedTable table) => new() { ["path"] = table.Path, ["bytes"] = table.LengthBytes, ["fault"] = table.Fault };
}
