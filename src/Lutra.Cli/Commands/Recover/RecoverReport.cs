using System.Globalization;
using System.Text.Json.Nodes;
using Lutra.Cli.Output;
using Lutra.Node.Backup.Restore;

namespace Lutra.Cli.Commands.Recover;

/// <summary>Prints the state of the folders and which writes may be lost.</summary>
internal static class RecoverReport
{
    public static void Show(Recovery recovery, ResultWriter writer)
    {
        ShowFolders(recovery, writer);
        if (recovery is not { Best: { } best, Loss: { } loss })
            return;
        Console.Out.WriteLine($"Cluster {best.Cluster}: {Plural.Of(loss.Voters, "voter")}, {loss.Majority} {(loss.Majority == 1 ? "is" : "are")} a majority. {Present(loss)}");
        Console.Out.WriteLine($"{Shown(best.Folder)} has the most complete log. It ends with entry {best.Last.Index} of term {best.Last.Term}.");
        foreach (var line in Lines(loss))
            Console.Out.WriteLine(line);
    }

    public static void ShowFolders(Recovery recovery, ResultWriter writer)
    {
        writer.Rows(
            ["folder", "id", "term", "last entry", "committed", "revision", "keys", "members"],
            recovery.Folders.Select(folder => (IReadOnlyList<string>)(folder.Fault is null
                ? [
                    Shown(folder.Folder), folder.Label, folder.Term.ToString(), folder.Last.ToString(), folder.Committed.Index.ToString(),
                    folder.Revision.ToString(), folder.Keys.ToString(CultureInfo.InvariantCulture), string.Join(' ', folder.Members),
                ]
                : [Shown(folder.Folder), "cannot be used", "", "", "", "", "", ""])));
        foreach (var folder in recovery.Folders.Where(folder => folder.Fault is not null))
            ErrorOutput.Write(folder.Fault!);
        foreach (var folder in recovery.Folders.Where(folder => folder.IsRefusedCopy))
        {
            Console.Out.WriteLine(
                $"{Shown(folder.Folder)} was refused as an older copy or a clone. It may lack writes, so its node counts as missing.");
        }
    }

    public static IEnumerable<string> Lines(LossReport loss)
    {
        if (loss.HasMajority)
        {
            yield return "These nodes are a majority. Start them, and they will elect a leader; no recovery is needed.";
            yield break;
        }
        yield return loss.MayHaveLost
            ? $"WRITES MAY BE LOST. The missing nodes ({string.Join(", ", loss.Missing)}) may have acknowledged writes that these "
                + "directories do not contain. If you can still get one of their directories, add it and start again."
            : "No acknowledged write is lost: each one reached at least one of these directories.";
        if (loss.UncertainEntries > 0)
        {
            var entries = loss.UncertainEntries == 1 ? "log entry" : $"{loss.UncertainEntries} log entries";
            yield return $"The last {entries} may not have been committed. "
                + "The whole log is kept, so writes with an unknown outcome may appear.";
        }
    }

    public static JsonArray FoldersJson(Recovery recovery) => new([.. recovery.Folders.Select(folder => (JsonNode)(folder.Fault is { } fault
        ? new JsonObject { ["folder"] = folder.Folder, ["fault"] = fault }
        : new JsonObject
        {
            ["folder"] = folder.Folder,
            ["id"] = folder.Label,
            ["node"] = folder.Node,
            ["cluster"] = folder.Cluster,
            ["term"] = folder.Term.Value,
            ["last_index"] = folder.Last.Index.Value,
            ["last_term"] = folder.Last.Term.Value,
            ["committed_index"] = folder.Committed.Index.Value,
            ["revision"] = folder.Revision.Value,
            ["keys"] = folder.Keys,
            ["members"] = new JsonArray([.. folder.Members.Select(label => (JsonNode)label)]),
        }))]);

    public static JsonNode? LossJson(Recovery recovery) => recovery.Loss is not { } loss ? null : new JsonObject
    {
        ["voters"] = loss.Voters,
        ["majority"] = loss.Majority,
        ["here"] = new JsonArray([.. loss.Here.Select(label => (JsonNode)label)]),
        ["missing"] = new JsonArray([.. loss.Missing.Select(label => (JsonNode)label)]),
        ["has_majority"] = loss.HasMajority,
        ["may_have_lost"] = loss.MayHaveLost,
        ["uncertain_entries"] = loss.UncertainEntries,
    };

    private static string Present(LossReport loss) =>
        $"Present: {List(loss.Here)}. Missing: {List(loss.Missing)}.";

    private static string List(IReadOnlyList<string> labels) => labels.Count == 0 ? "none" : string.Join(", ", labels);

    // The relative path if it is shorter.
    private static string Shown(string folder)
    {
        var relative = Path.GetRelativePath(Environment.CurrentDirectory, folder);
        return relative.Length < folder.Length ? relative : folder;
    }
}
