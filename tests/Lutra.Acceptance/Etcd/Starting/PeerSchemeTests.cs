using System.Net;
using System.Net.Sockets;
using System.Text.Json.Nodes;

namespace Lutra.Acceptance.Etcd.Starting;

/// <summary>A running cluster moves its peers to TLS, and one that has TLS keeps it.</summary>
public sealed class PeerSchemeTests : IDisposable
{
    private const byte TlsHandshake = 0x16;

    private readonly EtcdSite site = new();
    private readonly Machine[] machines = [new("0", "127.0.0.1"), new("1", "127.0.0.1")];

    public void Dispose() => site.Dispose();

    // With two members, the cluster works only if the one with TLS reaches the one without.
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Members_move_to_TLS_one_at_a_time(bool updatesFirst)
    {
        LutraProcess[] processes = [.. machines.Select(machine => Start(machine, "http", machines))];
        foreach (var (at, machine) in machines.Index())
        {
            var id = (await ListedAsync(machine, at))[at].Id;
            var update = new JsonObject { ["ID"] = id, ["peerURLs"] = new JsonArray(machine.PeerUrl) };
            if (updatesFirst)
                await site.SucceedAsync(ClientUrl(machine), "cluster/member/update", update);
            await EtcdSite.StopAsync(processes[at]);
            processes[at] = Start(machine, "https", machines);
            await ListedAsync(machine, at + 1);
        }
    }

    [Fact]
    public async Task A_member_that_is_added_with_http_is_still_dialled_with_TLS()
    {
        var process = Start(machines[0], "https", machines[..1]);
        await process.UntilOutputAsync("ready to serve client requests");
        using var listener = new TcpListener(IPAddress.Loopback, machines[1].PeerPort);
        listener.Start();
        var url = $"http://{listener.LocalEndpoint}";
        await site.UntilAsync("the member is added", async () =>
        {
            await site.CallAsync(ClientUrl(machines[0]), "cluster/member/add", new() { ["peerURLs"] = new JsonArray(url) });
            return (await site.MembersAsync(ClientUrl(machines[0]))).Any(member => member.PeerUrls == url);
        });

        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(3));
        var first = new byte[1];
        for (var received = 0; received == 0;)
        {
            using var dialled = await listener.AcceptSocketAsync(timeout.Token);
            received = await dialled.ReceiveAsync(first, timeout.Token);
        }

        Assert.Equal(TlsHandshake, first[0]);
    }

    private static string ClientUrl(Machine machine) => $"http://{machine.Ip}:{machine.ClientPort}";

    private static string PeerUrl(Machine machine, string scheme) => $"{scheme}://{machine.Ip}:{machine.PeerPort}";

    /// <summary>Waits until the cluster has a majority and lists the first machines with https.</summary>
    private async Task<ListedMember[]> ListedAsync(Machine asked, int secure)
    {
        var expected = machines.Select((machine, at) => (machine.Name, PeerUrl(machine, at < secure ? "https" : "http")));
        ListedMember[] members = [];
        await site.UntilAsync($"{secure} members have https", async () =>
            (members = await site.MembersAsync(ClientUrl(asked))).Select(member => (member.Name, member.PeerUrls)).SequenceEqual(expected));
        return members;
    }

    private LutraProcess Start(Machine machine, string scheme, Machine[] cluster) => site.Start(EtcdProgram.Lutra, SettingsForm.Flags,
    [
        $"name={machine.Name}", $"listen-client-urls={ClientUrl(machine)}", $"advertise-client-urls={ClientUrl(machine)}",
        $"listen-peer-urls={PeerUrl(machine, scheme)}", $"initial-advertise-peer-urls={PeerUrl(machine, scheme)}",
        $"initial-cluster={string.Join(',', cluster.Select(one => $"{one.Name}={PeerUrl(one, scheme)}"))}",
        .. scheme == "https" ? ["peer-cert-file=node.crt", "peer-key-file=node.key", "peer-trusted-ca-file=ca.crt"] : Array.Empty<string>(),
    ]);
}
