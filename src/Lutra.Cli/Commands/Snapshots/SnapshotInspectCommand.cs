using System.CommandLine;
using System.Globalization;
using Lutra.Cli.Output;
using Lutra.Keyspace.Snapshots;
using Lutra.Keyspace.Snapshots.Etcd;

namespace Lutra.Cli.Commands.Snapshots;

/// <summary>Verifies a snapshot and prints its contents.</summary>
internal sealed class SnapshotInspectCommand : OfflineCommand
{
    private readonly Argument<string> file = SnapshotCommand.FileArgument("The snapshot");

    private readonly Option<bool> skipHashCheck = SnapshotCommand.SkipHashCheck();

    public SnapshotInspectCommand()
        : base("inspect", "Verifies a snapshot of Lutra or etcd and shows its contents")
    {
        // The name in etcdctl.
        Aliases.Add("status");
        Add(file);
        Add(skipHashCheck);
    }

    protected override ExitCode Run(ParseResult parsed, ResultWriter writer)
    {
        var path = parsed.GetRequiredValue(file);
        using var source = new SnapshotInput(path);
        using var opened = new SnapshotFile(source.Path).Open();
        if (EtcdSnapshotFile.Recognises(opened))
            return EtcdSnapshotReport.Show(path, opened, parsed.GetValue(skipHashCheck), writer);
        using var read = TransferProgress.Show("check", moved => SnapshotFile.ReadWhole(opened, moved));
        if (writer.IsJson)
        {
            ResultWriter.Json(SnapshotFile.Json(path, read));
            return ExitCode.Ok;
        }
        var header = read.Header;
        writer.Rows(
            writer.IsPipedTable ? ["", path] : ["property", "value"],
            [
                ["revision", header.Revision.ToString()],
                ["keys", Number(read.KeyCount)],
                ["leases", Number(read.LeaseCount)],
                ["taken", SnapshotFile.Created(header)],
                ["last write", SnapshotRecency.LastWrite(read.LogTimeMillis, header.CreatedMillis) ?? "unknown"],
                ["from cluster", header.Cluster.ToString()],
                ["members then", string.Join(", ", read.Configuration.Members.Select(member => $"{member.Label} ({member.ClientAddress})"))],
                ["log position", $"index {header.Position.Index}, term {header.Position.Term}"],
                ["size", SnapshotFile.Size(read.LengthBytes)],
                ["sha256", SnapshotFile.Hash(read)],
            ]);
        return ExitCode.Ok;
    }

    private static string Number(long count) => count.ToString(CultureInfo.InvariantCulture);
}
