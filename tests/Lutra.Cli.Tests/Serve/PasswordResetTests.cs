using Lutra.Hosting;

namespace Lutra.Cli.Tests.Serve;

public sealed class PasswordResetTests : IDisposable
{
    private readonly string folder = Directory.CreateTempSubdirectory("lutra-reset-").FullName;

    public void Dispose() => Directory.Delete(folder, recursive: true);

    [Fact]
    public async Task The_file_resets_the_password_once()
    {
        await using var node = await LutraNode.StartAsync(new() { Directory = folder, ListenForPeers = false, BcryptCost = 4 });
        await new AuthBootstrap(node, "forgotten", _ => { }).RunAsync(CancellationToken.None);
        var reset = new PasswordReset(node, _ => { });
        await File.WriteAllTextAsync(Path.Combine(folder, PasswordReset.FileName), "");
        Assert.True(reset.IsRequested);

        await new AuthBootstrap(node, "new", _ => { }, reset).RunAsync(CancellationToken.None);

        Assert.NotEmpty(await node.Users.LoginAsync("root", "new"));
        Assert.False(reset.IsRequested);
    }
}
