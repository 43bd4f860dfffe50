using Lutra.Storage.Tables.Manifests;

namespace Lutra.Simulation.Runs.Faults;

/// <summary>
/// Changes a byte of a table or of the manifest, of a running or a stopped node. The node must notice, fetch its data from another member
/// and go on, without help and without loss (pitfall D14).
/// </summary>
internal sealed class TableDamageFault(FaultContext context)
    : RecurringFault(context, Title, TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(20))
{
    public const string Title = "table-damage";

    public override void Strike()
    {
        var node = Context.AnyNode(Random);
        var paths = node.Disk.Paths.Where(path => path.StartsWith($"{ManifestFile.Folder}/", StringComparison.Ordinal)
            && path is not (ManifestFile.NewPath or ManifestFile.CopyPath)).ToArray();
        if (paths.Length == 0 || !Context.Supervisor.MayDamageTable(node))
            return;
        var path = paths[Random.Next(paths.Length)];

        // A second wrong bit could undo the first, and nobody would replace the file.
        if (Context.Supervisor.IsDamaged(node, path))
            return;
        var length = node.Disk.ReadAll(path).Length;
        if (length == 0)
            return;
        if (node.IsUp && Random.Next(4) == 0)
        {
            node.Kill();
            Context.Supervisor.StartLater(node);
        }

        var offset = Random.Next(length);
        Context.Note(node, $"byte {offset} of {path} changes, and must heal");
        node.Disk.Corrupt(path, offset, (byte)(1 << Random.Next(8)));
        if (Random.Next(3) == 0)
        {
            Context.Note(node, "its sector becomes unreadable");
            node.Disk.MarkBad(path, offset);
        }

        Context.Supervisor.TableDamaged(node, path);
    }
}
