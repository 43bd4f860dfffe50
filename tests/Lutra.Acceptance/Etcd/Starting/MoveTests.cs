using System.Text.Json.Nodes;

namespace Lutra.Acceptance.Etcd.Starting;

/// <summary>When <c>--initial-advertise-peer-urls</c> counts for a node that has data.</summary>
public sealed class MoveTests : IDisposable
{
    private readonly EtcdSite site = new();

    public void Dispose() => site.Dispose();

    [Fact]
    public async Task Members_that_all_restart_at_other_addresses_move_there()
    {
        Machine[] machines = [new("first", "127.0.0.1"), new("second", "127.0.0.1")];
        foreach (var ip in new[] { "127.0.0.1", "127.0.0.2" })
        {
            var urls = machines.Select(machine => $"http://{ip}:{machine.PeerPort}").ToArray();
            var cluster = $"initial-cluster=first={urls[0]},second={urls[1]}";
            var processes = machines.Zip(urls, (machine, url) => Start(machine, url, url, cluster)).ToArray();
            await Task.WhenAll(processes.Select(EtcdSite.ReadyAsync));
            await site.UntilAsync($"the members are at {ip}", async () =>
                (await site.MembersAsync(ClientUrl(machines[0]))).Select(member => member.PeerUrls).SequenceEqual(urls));
            await Task.WhenAll(processes.Select(EtcdSite.StopAsync));
        }
    }

    [Fact]
    public async Task The_option_neither_undoes_an_update_nor_moves_a_member_that_listens_where_it_is()
    {
        var machine = new Machine("first", "127.0.0.1");
        var (old, updated, other) = (UrlAt(1), UrlAt(2), UrlAt(3));
        var process = Start(machine, old, old);
        await EtcdSite.ReadyAsync(process);
        await RestartAsync(listen: old, advertise: other, expected: old);

        var update = new JsonObject { ["ID"] = (await ListedAsync()).Id, ["peerURLs"] = new JsonArray(updated) };
        await site.SucceedAsync(ClientUrl(machine), "cluster/member/update", update);
        await RestartAsync(listen: old, advertise: old, expected: updated);
        await RestartAsync(listen: updated, advertise: updated, expected: updated);
        await RestartAsync(listen: other, advertise: other, expected: other);

        string UrlAt(int last) => $"http://127.0.0.{last}:{machine.PeerPort}";

        async Task RestartAsync(string listen, string advertise, string expected)
        {
            await EtcdSite.StopAsync(process);
            await EtcdSite.ReadyAsync(process = Start(machine, listen, advertise));
            await site.UntilAsync($"the member is at {expected}", async () => (await ListedAsync()).PeerUrls == expected);
        }

        async Task<ListedMember> ListedAsync()
        {
            ListedMember[] members = [];
            await site.UntilAsync("the member is listed", async () => (members = await site.MembersAsync(ClientUrl(machine))).Length > 0);
            return members[0];
        }
    }

    private static string ClientUrl(Machine machine) => $"http://{machine.Ip}:{machine.ClientPort}";

    private LutraProcess Start(Machine machine, string listen, string advertise, params string[] more) =>
        site.Start(EtcdProgram.Lutra, SettingsForm.Flags,
        [
            $"name={machine.Name}", $"listen-client-urls={ClientUrl(machine)}", $"advertise-client-urls={ClientUrl(machine)}",
            $"listen-peer-urls={listen}", $"initial-advertise-peer-urls={advertise}", .. more,
        ]);
}
