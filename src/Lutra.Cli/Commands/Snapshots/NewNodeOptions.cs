using System.CommandLine;
using System.Text.Json.Nodes;
using Lutra.Cli.Options;
using Lutra.Cli.Output;
using Lutra.Node.Backup.Restore;
using Lutra.Node.Model.Options;
using Lutra.Node.Restore;

namespace Lutra.Cli.Commands.Snapshots;

/// <summary>The options and the output of the commands that restore a node.</summary>
/// <param name="readService">Gives the defaults of <c>lutra etcd snapshot restore</c>; null for other commands.</param>
internal sealed class NewNodeOptions(Func<EtcdService>? readService = null)
{
    private readonly Option<string> dir = new("--dir", "--data-dir")
    {
        Description = "The data directory, which contains a directory for each node. This node's must be new or empty",
        DefaultValueFactory = _ => "./lutra-data",
    };

    private readonly Option<string> id = new("--id") { Description = "The node's label", DefaultValueFactory = _ => "1" };

    private readonly Option<string> cluster = new("--cluster", "--initial-cluster-token")
    {
        Description = "The name of the new cluster, the same for all nodes",
        DefaultValueFactory = _ => "1",
    };

    private readonly Option<long?> jump = new(OptionTable.RevisionJump.Flag) { Description = OptionTable.RevisionJump.Help };

    private readonly EtcdRestoreOptions etcd = new();

    public static JsonObject Json(RestoredNode restored) => new()
    {
        ["folder"] = restored.Folder,
        ["id"] = restored.Label,
        ["node"] = restored.Node,
        ["keys"] = restored.Keys,
        ["leases"] = restored.Leases,
        ["snapshot_revision"] = restored.SourceRevision.Value,
        ["revision"] = restored.Revision.Value,
    };

    /// <param name="from">Names the restored state.</param>
    /// <param name="others">How the other nodes get the same one.</param>
    public void Report(RestoredNode restored, RestoreOptions options, RestoredMembers? members, string from, string others)
    {
        Console.Out.WriteLine($"Restored {restored.Folder}: {Plural.Of(restored.Keys, "key")}, {Plural.Of(restored.Leases, "lease")}, from {from}.");
        Console.Out.WriteLine(options.RevisionJump switch
        {
            0 => $"The new cluster continues at revision {restored.Revision}. "
                + "This is only correct if nothing was written after that revision.",
            null => $"The new cluster starts at revision {restored.Revision} or later; all earlier revisions are compacted.",
            _ => $"The new cluster starts at revision {restored.Revision}; all earlier revisions are compacted.",
        });
        if (members is not null || readService is not null)
        {
            ErrorOutput.Hint($"Restore the other members {others}, each with its own --name and the same --initial-cluster. Then start all "
                + $"with lutra etcd, this one with --data-dir={options.Directory}. Nodes of the old cluster cannot join.");
            return;
        }

        ErrorOutput.Hint(
            $"Restore the other nodes {others}, each with its own --id. Then start all with the same --peers, this one with:{Environment.NewLine}"
            + StartAdvice.For(restored.Label, options.Directory, options.ClusterName, withPeers: true) + Environment.NewLine
            + "For a single node omit --peers. Nodes of the old cluster cannot join.");
    }

    public void AddTo(Command command)
    {
        command.Add(dir);
        command.Add(id);
        command.Add(cluster);
        command.Add(jump);
        etcd.AddTo(command);
    }

    /// <returns>The members, if any, must be written to the directory of the restored node.</returns>
    public (RestoreOptions Options, RestoredMembers? Members) Of(ParseResult parsed)
    {
        var options = new RestoreOptions
        {
            Directory = parsed.GetRequiredValue(dir),
            Label = parsed.GetRequiredValue(id),
            ClusterName = parsed.GetRequiredValue(cluster),
            RevisionJump = parsed.GetValue(jump),
            Names = OptionNames.Serve,
        };
        var service = readService?.Invoke();
        var target = etcd.Apply(parsed, options, id, dir, service);
        var directory = target.Options.Directory;
        var used = Environment.GetEnvironmentVariable("ETCD_DATA_DIR");
        var isReplacedByFile = service is not null && service.Directory != used;
        if (used is { Length: > 0 } && !isReplacedByFile && Path.GetRelativePath(used, directory) != ".")
        {
            ErrorOutput.Warn($"ETCD_DATA_DIR is {used}, but this restores into {directory}, so lutra etcd will not find the data. "
                + $"To restore for it, use --data-dir {used}.");
        }

        return target;
    }
}
