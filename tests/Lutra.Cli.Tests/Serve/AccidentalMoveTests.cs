using Lutra.Node.Backup.Tools;

namespace Lutra.Cli.Tests.Serve;

[CheckTier]
public sealed class AccidentalMoveTests
{
    /// <summary>The Debian package's node begins at localhost, and gets another address when it becomes part of a cluster.</summary>
    [Fact]
    public async Task A_member_that_has_moved_is_known_at_its_new_address_and_can_move_again_deliberately()
    {
        await using var cluster = await RealCluster.StartAsync(2);
        var later = cluster.SecondAddress(0);
        var file = Path.Combine(cluster.Folder, "lutra.conf");
        string[] serve = ["serve", $"--config={file}", $"--dir={cluster.Folder}", $"--listen={later}", "--until-input-ends"];
        File.WriteAllText(file, $"addr = {later}");
        var moved = cluster.StartCommand(0, [.. LutraProcess.Program, .. serve]);
        await moved.UntilOutputAsync("Listening on");
        await Poll.UntilAsync(async () => (await cluster.Client.MembersAsync()).Members.Any(member => member.PeerAddress == later));
        await cluster.Client.PutAsync("name", "otter"); // Now both logs have the move.
        moved.EndInput();
        await moved.ExitedAsync(TimeSpan.FromMinutes(3));
        cluster.KillAll();
        Assert.Equal(later, FolderTools.FindMemberElsewhere(cluster.DataDirectory(0), [cluster.Address(0)])?.PeerAddress);

        // Without a majority, none of these starts changes the stored address.
        File.WriteAllText(file, "addr = localhost:2379\n");
        Assert.Contains("add \"id = 1\" to the file", await LutraProcess.LineAsync(serve), StringComparison.Ordinal);
        Assert.Equal(0, (await LutraProcess.RunAsync([.. serve, "--addr=localhost:2379"])).ExitCode);
        File.AppendAllText(file, "id = 1\n");
        Assert.Equal(0, (await LutraProcess.RunAsync(serve)).ExitCode);
    }
}
