using System.CommandLine;
using System.Text.Json.Nodes;
using Lutra.Cli.Commands.Snapshots;
using Lutra.Cli.Output;
using Lutra.Node.Backup.Restore;
using Lutra.Node.Backup.Tools;
using Lutra.Node.Model.Options;

namespace Lutra.Cli.Commands.Recover;

/// <summary>Creates a new cluster from the folders that are left after a majority of the nodes is lost.</summary>
internal sealed class RecoverCommand : OfflineCommand
{
    private readonly Argument<string[]> folders = new("dir")
    {
        Description = "The surviving data directories, or their parent directories",
        Arity = ArgumentArity.OneOrMore,
    };

    private readonly Option<string?> to = new("--to")
    {
        Description = "The data directory of the new cluster [default: the old one with -recovered appended]",
    };

    private readonly Option<string?> snapshot = new("--snapshot")
    {
        Description = "Write a snapshot to this file instead, to restore several nodes from it",
    };

    private readonly Option<long?> jump = new(OptionTable.RevisionJump.Flag) { Description = OptionTable.RevisionJump.Help };

    private readonly Confirmation confirmation = new("Show what can be recovered");

    public RecoverCommand()
        : base("recover", "Creates a new cluster from the remaining directories after a majority of the nodes is lost. The nodes must be stopped")
    {
        Add(folders);
        Add(to);
        Add(snapshot);
        Add(jump);
        confirmation.AddTo(this);
    }

    protected override ExitCode Run(ParseResult parsed, ResultWriter writer)
    {
        var options = new RestoreOptions { RevisionJump = parsed.GetValue(jump), Names = OptionNames.Serve };
        if (options.Errors() is { Count: > 0 } errors)
            throw new ArgumentException(errors[0]);
        using var recovery = FolderTools.OpenSurvivors(parsed.GetRequiredValue(folders));
        if (!writer.IsJson)
            ErrorOutput.Hint("Verifying the data. This reads all of it.");
        recovery.VerifyOrSalvage();
        if (!writer.IsJson)
        {
            RecoverReport.Show(recovery, writer);
            SalvageReport.Show(recovery);
        }

        if (recovery.Best is not { } best)
        {
            if (writer.IsJson)
            {
                foreach (var folder in recovery.Folders)
                    ErrorOutput.Write($"{folder.Folder}: {folder.Fault}");
            }

            ErrorOutput.Write("None of these directories can be used.");
            return ExitCode.Error;
        }
        var target = parsed.GetValue(snapshot) is { } path ? new SnapshotFile(path) : null;
        var directory = parsed.GetValue(to) ?? Path.GetDirectoryName(best.Folder) + "-recovered";
        if (target?.Exists == true)
            throw new LutraException(LutraError.InvalidArgument, $"{target.Path} already exists. Specify another file.");
        var question = target is null
            ? $"Create a new cluster from {best.Folder}, in {Path.Combine(directory, best.Label)}?"
            : $"Write the state of {best.Folder} into {target.Path}?";
        if (!confirmation.IsDryRun(parsed) && !confirmation.GetAsync(parsed, question, CancellationToken.None).GetAwaiter().GetResult())
            return ExitCode.Error;

        var made = confirmation.IsDryRun(parsed) ? null
            : target is null ? MakeNode(recovery, options with { Directory = directory }, writer)
            : MakeSnapshot(recovery, target, writer);
        if (writer.IsJson)
        {
            ResultWriter.Json(new JsonObject
            {
                ["folders"] = RecoverReport.FoldersJson(recovery),
                ["loss"] = RecoverReport.LossJson(recovery),
                ["salvage"] = SalvageReport.Json(recovery),
                ["made"] = made,
            });
        }

        return ExitCode.Ok;
    }

    private static JsonObject MakeNode(Recovery recovery, RestoreOptions options, ResultWriter writer)
    {
        var made = TransferProgress.Show("recover", moved => FolderTools.Recover(recovery, options, moved));
        if (!writer.IsJson)
        {
            Console.Out.WriteLine(
                $"Created {made.Folder}: cluster {made.Cluster}, {Plural.Of(made.Keys, "key")}, {Plural.Of(made.Leases, "lease")}; "
                + $"it starts at revision {made.Revision}{(options.RevisionJump is null ? " or above" : "")}.");
            ErrorOutput.Hint(
                $"Start it alone, and then add the other members with empty directories:{Environment.NewLine}"
                + StartAdvice.For(made.Label, options.Directory, recovery.ClusterName, withPeers: false)
                + $"{Environment.NewLine}Nodes of the old cluster cannot join it. The "
                + "old directories were not changed; keep them until you have checked the new cluster.");
        }
        return new JsonObject
        {
            ["folder"] = made.Folder,
            ["id"] = made.Label,
            ["node"] = made.Node,
            ["cluster"] = made.Cluster,
            ["keys"] = made.Keys,
            ["leases"] = made.Leases,
            ["revision"] = made.Revision.Value,
        };
    }

    private static JsonObject MakeSnapshot(Recovery recovery, SnapshotFile target, ResultWriter writer)
    {
        using var read = target.SaveAsync(written =>
        {
            foreach (var piece in FolderTools.SaveBest(recovery))
                written.Write(piece.Span, written.Length);
            return Task.CompletedTask;
        }).GetAwaiter().GetResult();
        if (!writer.IsJson)
        {
            var contents = $"{Plural.Of(read.KeyCount, "key")}, {Plural.Of(read.LeaseCount, "lease")}";
            Console.Out.WriteLine($"Saved {target.Path}: revision {read.Header.Revision}, {contents}.");
            ErrorOutput.Hint("Restore each node of the new cluster from it with: lutra snapshot restore");
        }
        return SnapshotFile.Json(target.Path, read);
    }
}
