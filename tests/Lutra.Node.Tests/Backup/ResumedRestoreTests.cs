using Lutra.Node.Backup;
using Lutra.Node.Backup.Reading;
using Lutra.Node.Backup.Restore;
using Lutra.Node.Backup.Tools;

namespace Lutra.Node.Tests.Backup;

public sealed class ResumedRestoreTests : IDisposable
{
    private readonly string root = Directory.CreateTempSubdirectory("lutra-resume-").FullName;
    private readonly BackedUpCluster backup = new();
    private readonly List<string> warnings = [];

    public ResumedRestoreTests() => backup.Count(1, 40);

    private string Downloads => Path.Combine(root, "1", "backup-downloads");

    public void Dispose() => Directory.Delete(root, recursive: true);

    [Fact]
    public void A_restore_downloads_only_what_an_interrupted_one_lacked_or_had_not_written_completely()
    {
        var destination = backup.Destination;
        destination.Fails = name => name.Contains("-00001-36-", StringComparison.Ordinal);
        Assert.EndsWith("to resume.", Assert.Throws<BackupUnreadableException>(Restore).Message, StringComparison.Ordinal);
        Assert.SkipWhen(warnings.Count > 0, "The disk is nearly full.");
        var torn = Directory.GetFiles(Downloads)[0];
        File.WriteAllBytes(torn, File.ReadAllBytes(torn)[..^1]);

        var before = destination.Requests.Gets;
        destination.Fails = _ => false;
        Restore();
        // The object that failed and the torn one. Those after them had been requested ahead.
        Assert.Equal(2, destination.Requests.Gets - before);
        Assert.StartsWith("Resuming", warnings[0], StringComparison.Ordinal);
        Assert.False(Directory.Exists(Downloads));
    }

    [Fact]
    public void An_object_that_was_repaired_is_downloaded_again()
    {
        var (name, content) = backup.Destination.Objects.Single(each => each.Key.Contains("-00001-36-", StringComparison.Ordinal));
        backup.Destination.Objects[name] = content[..^1];
        Assert.Throws<BackupDamageException>(Restore);
        backup.Destination.Objects[name] = content;
        Restore();
    }

    private void Restore()
    {
        var tools = new BackupTools(backup.Destination, keyFile: null, default) { Warn = warnings.Add };
        Assert.Equal(41, tools.Restore(new RestoreRequest(), new RestoreOptions { Directory = root }).Point.Revision);
    }
}
