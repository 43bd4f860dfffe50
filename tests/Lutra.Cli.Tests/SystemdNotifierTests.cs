using System.Net.Sockets;
using System.Text;
using Lutra.Cli.Commands.Serve;

namespace Lutra.Cli.Tests;

public sealed class SystemdNotifierTests : IDisposable
{
    private readonly string folder = SocketFolder.Create("lutra-notify-");

    public void Dispose() => Directory.Delete(folder, recursive: true);

    [Theory]
    [InlineData("socket")]
    [InlineData("@socket")]
    public async Task The_start_timeout_is_extended_until_the_node_is_ready(string name)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "systemd is Linux's.");
        var stop = TestContext.Current.CancellationToken;
        var path = name[0] == '@' ? $"@{folder}" : Path.Combine(folder, name);
        using var manager = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
        manager.Bind(new UnixDomainSocketEndPoint(path[0] == '@' ? $"\0{path[1..]}" : path));
        await using var node = LutraNode.Create(new LutraNodeOptions { InMemory = true });
        var troubles = new List<string>();
        var notifying = RunAsync(path);
        for (var count = 0; count < 3; count++)
            Assert.Equal("EXTEND_TIMEOUT_USEC=90000000", await ReceiveAsync());

        await node.StartAsync(stop);
        await Poll.UntilAsync(async () => await ReceiveAsync() == "READY=1");
        await notifying;
        Assert.Empty(troubles);

        await RunAsync(null);
        await RunAsync(Path.Combine(folder, "nobody"));
        Assert.Contains("could not be notified", Assert.Single(troubles), StringComparison.Ordinal);

        Task RunAsync(string? socket) =>
            SystemdNotifier.RunAsync(node.WaitUntilReadyAsync(stop), socket, TimeSpan.FromMilliseconds(50), troubles.Add, stop);

        async Task<string> ReceiveAsync()
        {
            var message = new byte[256];
            var length = await manager.ReceiveAsync(message, stop).AsTask().WaitAsync(TimeSpan.FromMinutes(1), stop);
            return Encoding.UTF8.GetString(message, 0, length).Split('\n')[0];
        }
    }
}
