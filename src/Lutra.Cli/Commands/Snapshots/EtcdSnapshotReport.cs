using System.Globalization;
using System.Text.Json.Nodes;
using Lutra.Cli.Output;
using Lutra.Keyspace.Snapshots.Etcd;
using Lutra.Node.Model.Options;
using Lutra.Storage.Files;

namespace Lutra.Cli.Commands.Snapshots;

/// <summary>Verifies a snapshot of etcd and prints its contents.</summary>
internal static class EtcdSnapshotReport
{
    public static ExitCode Show(string path, IFile file, bool skipHashCheck, ResultWriter writer)
    {
        var skipOption = OptionTable.SkipHashCheck.Flag;
        var contents = TransferProgress.Show("check", moved => EtcdSnapshotFile.Check(file, skipHashCheck, skipOption, moved));
        var keys = TransferProgress.Show("count", moved => EtcdKeyCount.Of(file, contents, moved));
        if (writer.IsJson)
        {
            ResultWriter.Json(new JsonObject
            {
                ["file"] = path,
                ["format"] = "etcd",
                ["revision"] = contents.Revision.Value,
                ["compact_revision"] = contents.CompactRevision.Value,
                ["index"] = contents.AppliedIndex,
                ["keys"] = keys,
                ["versions"] = contents.Versions,
                ["leases"] = contents.Leases,
                ["users"] = contents.Auth.Users.Count,
                ["roles"] = contents.Auth.Roles.Count,
                ["auth_enabled"] = contents.Auth.IsEnabled,
                ["bytes"] = contents.LengthBytes,
                ["sha256"] = Convert.ToHexStringLower(contents.Sha256.AsSpan()),
            });
            return ExitCode.Ok;
        }
        writer.Rows(
            writer.IsPipedTable ? ["", path] : ["property", "value"],
            [
                ["format", "etcd"],
                ["revision", contents.Revision.ToString()],
                ["compacted up to", contents.CompactRevision.ToString()],
                ["keys", Number(keys)],
                ["versions of keys", Number(contents.Versions)],
                ["leases", Number(contents.Leases)],
                ["users", $"{contents.Auth.Users.Count}{(contents.Auth.IsEnabled ? "" : " (authentication is off)")}"],
                ["roles", Number(contents.Auth.Roles.Count)],
                ["log position", $"index {contents.AppliedIndex}"],
                ["size", SnapshotFile.Size(contents.LengthBytes)],
                ["sha256", Convert.ToHexStringLower(contents.Sha256.AsSpan())],
            ]);
        return ExitCode.Ok;
    }

    private static string Number(long count) => count.ToString(CultureInfo.InvariantCulture);
}
