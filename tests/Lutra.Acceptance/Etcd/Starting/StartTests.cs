using System.Net;
using System.Text.Json.Nodes;
using Lutra.Acceptance.Processes;
using Lutra.Tls;

namespace Lutra.Acceptance.Etcd.Starting;

public sealed class StartTests : IDisposable
{
    private readonly EtcdSite site = new();
    private readonly Machine first = new("first", "127.0.0.1");

    public void Dispose() => site.Dispose();

    [Fact]
    public async Task The_default_addresses_need_no_IPv6()
    {
        const string Setup = "ip link set lo up; echo 1 >/proc/sys/net/ipv6/conf/all/disable_ipv6";
        if (Tool.Run("unshare", "--net", "sh", "-ec", Setup) is { ExitCode: not 0 } refused)
            Tools.NotRun($"no network namespace without IPv6 can be made here: {refused.Output.Trim()}");
        using var process = LutraProcess.Under(
            ["unshare", "--net", "sh", "-ec", $"{Setup}; exec \"$@\"", "sh"], ["etcd", $"--data-dir={site.PathOf("data")}"]);
        await EtcdSite.ReadyAsync(process);
    }

    [Fact]
    public async Task A_node_that_was_started_in_the_background_says_that_it_is_ready_and_stops_on_SIGINT()
    {
        // A script ignores SIGINT for a command with &.
        using var process = LutraProcess.Under(
            ["sh", "-c", "trap '' INT; exec \"$@\"", "sh"],
            ["etcd", .. Options(first).Append("log-outputs=stdout,stderr").Select(option => $"--{option}")]);
        await process.UntilAsync(() => process.Output.Split('\n').Count(IsReadyLine) == 2);
        Tool.Run("kill", "-INT", $"{process.Id}");
        await process.ExitedAsync(TimeSpan.FromMinutes(1));
        Assert.Equal(0, process.ExitCode);
        Assert.All(process.Output.Split('\n').Where(IsReadyLine).Select(line => JsonNode.Parse(line)!), line =>
        {
            Assert.Equal(("info", "Information", "Lutra.Node"), ($"{line["level"]}", $"{line["LogLevel"]}", $"{line["caller"]}"));
            Assert.Equal(($"{line["Timestamp"]}", $"{line["Message"]}"), ($"{line["ts"]}", $"{line["msg"]}"));
        });
        Assert.True(Directory.Exists(site.PathOf("first/member/wal")) && Directory.Exists(site.PathOf("first/member/snap")));
    }

    [Fact]
    public async Task On_a_terminal_the_log_has_no_escape_sequences()
    {
        Tools.Require("script");
        string[] line = [.. LutraProcess.Program, "etcd", .. Options(first).Select(option => $"--{option}")];
        using var process = LutraProcess.Run(["env", "TERM=xterm", "script", "-qec", $"exec '{string.Join("' '", line)}'", "/dev/null"]);
        await EtcdSite.ReadyAsync(process);
        Assert.DoesNotContain('\e', process.Output);
    }

    [Fact]
    public async Task A_node_with_the_former_name_of_a_member_is_told_to_take_another()
    {
        var before = site.Start(EtcdProgram.Lutra, SettingsForm.Flags, Options(first));
        await EtcdSite.ReadyAsync(before);
        await EtcdSite.StopAsync(before);
        site.Start(EtcdProgram.Lutra, SettingsForm.Flags, [.. Options(first), "name=renamed"]);
        await site.UntilAsync("the member is renamed", async () => await site.MembersAsync(ClientUrl(first)) is [{ Name: "renamed" }]);

        var second = new Machine("second", "127.0.0.1");
        var cluster = $"initial-cluster=renamed={PeerUrl(first)},first={PeerUrl(second)}";
        var joining = site.Start(
            EtcdProgram.Lutra, SettingsForm.Flags, [.. Options(second), "name=first", cluster, "initial-cluster-state=existing"]);
        await joining.ExitedAsync(TimeSpan.FromMinutes(3));
        Assert.Contains("now called renamed keeps the id first", joining.Output, StringComparison.Ordinal);
        Assert.DoesNotContain("member replace", joining.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_member_logs_in_the_words_of_etcd_that_it_is_connected_and_that_it_was_removed()
    {
        var second = new Machine("second", "127.0.0.1");
        var cluster = $"initial-cluster=first={PeerUrl(first)},second={PeerUrl(second)}";
        site.Start(EtcdProgram.Lutra, SettingsForm.Flags, [.. Options(first), cluster]);
        var leaving = site.Start(EtcdProgram.Lutra, SettingsForm.Flags, [.. Options(second), cluster]);
        await EtcdSite.LoggedAsync(leaving, "established TCP streaming connection with remote peer");
        await site.UntilAsync("the member has stopped", async () =>
        {
            if (await site.MembersAsync(ClientUrl(first)) is [_, var member])
                await site.CallAsync(ClientUrl(first), "cluster/member/remove", new() { ["ID"] = member.Id });
            return leaving.HasExited;
        });
        await leaving.ExitedAsync(TimeSpan.FromMinutes(1));
        Assert.Contains("the member has been permanently removed from the cluster", leaving.Output, StringComparison.Ordinal);
        Assert.Equal(0, leaving.ExitCode);
    }

    [Theory]
    [InlineData("unix", "http")]
    [InlineData("unixs", "https")]
    public async Task Clients_are_served_at_a_Unix_socket_also_after_a_kill(string scheme, string http)
    {
        var url = $"{scheme}://{site.PathOf("s")}";
        string[] options = [.. Options(first), $"listen-client-urls={url}", $"advertise-client-urls={url}", "auto-tls=true"];
        var killed = site.Start(EtcdProgram.Lutra, SettingsForm.Flags, options);
        await EtcdSite.ReadyAsync(killed);
        killed.Kill();
        var process = site.Start(EtcdProgram.Lutra, SettingsForm.Flags, options);
        await EtcdSite.ReadyAsync(process);

        using var client = EtcdSite.CreateClient(new TlsFiles(null, null, null), site.PathOf("s"));
        await site.UntilAsync("the member is listed with its socket", async () =>
            await site.CallAsync($"{http}://localhost", "cluster/member/list", [], client) is { } list
            && $"{list["members"]![0]!["clientURLs"]![0]}" == url);
        await EtcdSite.StopAsync(process);
        Assert.Equal((0, false), (process.ExitCode, File.Exists(site.PathOf("s"))));
    }

    [Fact]
    public async Task A_node_without_the_token_joins_only_once_it_was_added()
    {
        var second = new Machine("second", "127.0.0.1");
        site.Start(EtcdProgram.Lutra, SettingsForm.Flags, [.. Options(first), "initial-cluster-token=ours"]);
        var joining = site.Start(EtcdProgram.Lutra, SettingsForm.Flags,
            [.. Options(second), $"initial-cluster=first={PeerUrl(first)},second={PeerUrl(second)}", "initial-cluster-state=existing"]);
        await joining.UntilOutputAsync("No member was added");
        await site.UntilAsync("the node has joined", async () =>
        {
            await site.CallAsync(ClientUrl(first), "cluster/member/add", new() { ["peerURLs"] = new JsonArray(PeerUrl(second)) });
            return joining.Output.Split('\n').Any(IsReadyLine);
        });
    }

    [Fact]
    public async Task A_cleartext_address_beside_one_with_TLS_admits_no_peers()
    {
        var (certificate, key, authority) = (site.PathOf("node.crt"), site.PathOf("node.key"), site.PathOf("ca.crt"));
        var open = $"http://127.0.0.1:{first.HttpPort}";
        using var process = LutraProcess.Start(
            "serve", $"--dir={site.PathOf("data")}", $"--addr=127.0.0.1:{first.ClientPort}", $"--listen-more={open}",
            $"--cert-file={certificate}", $"--key-file={key}", $"--peer-cert-file={certificate}", $"--peer-key-file={key}",
            $"--peer-trusted-ca-file={authority}");
        await site.UntilAsync("the node is healthy", async () => await site.StatusAsync($"{open}/health") == HttpStatusCode.OK);
        using var peer = new HttpClient { DefaultRequestHeaders = { { "Connection", "Upgrade" }, { "Upgrade", "lutra-raft" } } };
        Assert.Equal(HttpStatusCode.Forbidden, await site.StatusAsync($"{open}/raft/stream", peer));
    }

    private static bool IsReadyLine(string line) => line.Contains("ready to serve client requests", StringComparison.Ordinal);

    private static string ClientUrl(Machine machine) => $"http://{machine.Ip}:{machine.ClientPort}";

    private static string PeerUrl(Machine machine) => $"http://{machine.Ip}:{machine.PeerPort}";

    private string[] Options(Machine machine) =>
    [
        $"name={machine.Name}", $"data-dir={site.PathOf(machine.Name)}", $"listen-client-urls={ClientUrl(machine)}",
        $"advertise-client-urls={ClientUrl(machine)}", $"listen-peer-urls={PeerUrl(machine)}",
        $"initial-advertise-peer-urls={PeerUrl(machine)}",
    ];
}
