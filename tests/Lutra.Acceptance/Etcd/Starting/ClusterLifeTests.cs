using System.Text.Json.Nodes;

namespace Lutra.Acceptance.Etcd.Starting;

/// <summary>The life of a cluster as the tools that install Kubernetes drive it. The full tier also runs the steps with etcd.</summary>
public sealed class ClusterLifeTests : IDisposable
{
    private static readonly string[] tools = ["RKE2", "k3s", "kubeadm", "kubespray", "Talos", "OpenShift", "kubeasz"];

    private readonly EtcdSite site = new();
    private readonly Dictionary<Machine, LutraProcess> running = [];
    private Installer installer = null!;
    private EtcdProgram program;
    private int machines;
    private int writes;

    public static TheoryData<string, EtcdProgram> Runs() => new(
        from tool in Tier.Pick(tools[..1], full: tools)
        from program in Tier.Pick([EtcdProgram.Lutra], full: Enum.GetValues<EtcdProgram>())
        select (tool, program));

    public static TheoryData<string> Restores() => new(Tier.Pick(["kubeadm"], full: tools));

    private string Gateway => installer.Gateway(running.Keys.First());

    public void Dispose() => site.Dispose();

    [Theory]
    [MemberData(nameof(Runs))]
    public async Task A_cluster_is_created_grown_restarted_moved_and_repaired(string tool, EtcdProgram driven)
    {
        (installer, program) = (Installers.Named(tool), driven);
        Machine[] founders = [.. Enumerable.Range(0, installer.Founders).Select(_ => NewMachine())];
        foreach (var founder in founders)
            Start(founder, StartKind.Create, founders);
        await CheckAsync();
        do
        {
            await JoinAsync(NewMachine());
        }
        while (running.Count < 3);

        await RestartAllAsync();
        await MoveAsync(running.Keys.Last());
        await ReplaceAsync(founders[0]);
    }

    [Theory]
    [MemberData(nameof(Restores))]
    public async Task Members_that_are_restored_with_their_list_form_one_cluster_with_the_options_that_they_had(string tool)
    {
        (installer, program) = (Installers.Named(tool), EtcdProgram.Lutra);
        Machine[] all = [NewMachine(), NewMachine(), NewMachine()];
        Start(all[0], StartKind.Create, all[..1]);
        await CheckAsync();
        await LutraProcess.SucceedAsync(
        [
            .. LutraProcess.Program, "snapshot", "save", site.PathOf("saved"), $"--endpoints={all[0].ClientUrl}",
            $"--cacert={site.PathOf("ca.crt")}", $"--cert={site.PathOf("node.crt")}", $"--key={site.PathOf("node.key")}",
        ]);
        await EtcdSite.StopAsync(running[all[0]]);
        Directory.Delete(site.PathOf(all[0].Name), recursive: true);
        foreach (var machine in all)
        {
            await LutraProcess.SucceedAsync(
            [
                .. LutraProcess.Program, "snapshot", "restore", site.PathOf("saved"), $"--name={machine.Name}",
                $"--data-dir={site.PathOf(machine.Name)}", $"--initial-cluster={ListOf(all)}", "--initial-cluster-token=restored",
                $"--initial-advertise-peer-urls={machine.PeerUrl}",
            ]);
        }

        // The options of a founder, of a member that has joined it, and of one that was restarted since.
        Start(all[0], StartKind.Create, all[..1]);
        Start(all[1], StartKind.Join, all[..2]);
        Start(all[2], StartKind.Restart, all);
        await CheckAsync();
    }

    private async Task JoinAsync(Machine machine)
    {
        // etcd refuses changes during the first seconds of a connection, and a call that failed may have been applied.
        await site.UntilAsync($"{machine.Name} is added", async () =>
        {
            var request = new JsonObject { ["peerURLs"] = UrlsOf(machine), ["isLearner"] = installer.AddsLearners };
            await site.CallAsync(Gateway, "cluster/member/add", request);
            return await FindAsync(machine) is not null;
        });
        var gateway = Gateway;
        Start(machine, StartKind.Join, [.. running.Keys, machine]);
        await site.UntilAsync($"{machine.Name} votes", async () =>
        {
            var member = await FindAsync(machine, gateway);
            if (member is { IsLearner: true })
                await site.CallAsync(gateway, "cluster/member/promote", new() { ["ID"] = member.Id });
            return member is { IsLearner: false };
        });
        await CheckAsync();
    }

    private async Task RestartAllAsync()
    {
        Machine[] all = [.. running.Keys];
        await Task.WhenAll(running.Values.Select(EtcdSite.StopAsync));
        foreach (var machine in all)
            Start(machine, StartKind.Restart, all);
        await CheckAsync();
    }

    private async Task MoveAsync(Machine from)
    {
        var to = NewMachine() with { Name = from.Name };
        await site.SucceedAsync(Gateway, "cluster/member/update", new() { ["ID"] = await IdOfAsync(from), ["peerURLs"] = UrlsOf(to) });
        await EtcdSite.StopAsync(running[from]);
        running.Remove(from);
        Start(to, StartKind.Restart, [.. running.Keys, to]);
        await CheckAsync();
    }

    private async Task ReplaceAsync(Machine lost)
    {
        var id = await IdOfAsync(lost);
        running[lost].Kill();
        running.Remove(lost);
        Directory.Delete(site.PathOf(lost.Name), recursive: true);
        await site.UntilAsync($"{lost.Name} is removed", async () =>
        {
            await site.CallAsync(Gateway, "cluster/member/remove", new() { ["ID"] = id });
            return (await site.MembersAsync(Gateway)).Length == running.Count;
        });
        await JoinAsync(lost);
    }

    /// <summary>Every machine lists all of them as they were configured, and has all writes.</summary>
    private async Task CheckAsync()
    {
        var expected = running.Keys.OrderBy(machine => machine.Name, StringComparer.Ordinal)
            .Select(machine => new ListedMember("", machine.Name, machine.PeerUrl, machine.ClientUrl, IsLearner: false)).ToArray();
        await site.SucceedAsync(Gateway, "kv/put", new() { ["key"] = Convert.ToBase64String([(byte)++writes]) });
        foreach (var (machine, process) in running)
        {
            var gateway = installer.Gateway(machine);
            await site.UntilAsync($"{machine.Name} lists {string.Join(", ", expected.AsEnumerable())} and has {writes} keys", async () =>
            {
                Assert.False(process.HasExited, process.Output);
                var keys = await site.CallAsync(gateway, "kv/range", new() { ["key"] = "AA==", ["range_end"] = "AA==" });
                return $"{keys?["count"]}" == $"{writes}"
                    && (await site.MembersAsync(gateway)).Select(member => member with { Id = "" }).SequenceEqual(expected);
            });
        }
    }

    private async Task<string> IdOfAsync(Machine machine)
    {
        ListedMember? member = null;
        await site.UntilAsync($"{machine.Name} is listed", async () => (member = await FindAsync(machine)) is not null);
        return member!.Id;
    }

    // The tools find their member by its peer URL.
    private async Task<ListedMember?> FindAsync(Machine machine, string? gateway = null) =>
        (await site.MembersAsync(gateway ?? Gateway)).SingleOrDefault(member => member.PeerUrls == machine.PeerUrl);

    private void Start(Machine machine, StartKind kind, Machine[] cluster) =>
        running[machine] = site.Start(program, installer.Form, installer.Options(machine, kind, ListOf(cluster)));

    private Machine NewMachine() => new($"node{++machines}", $"127.0.0.{1 + machines}");

    private static string ListOf(Machine[] cluster) => string.Join(',', cluster.Select(one => $"{one.Name}={one.PeerUrl}"));

    private static JsonArray UrlsOf(Machine machine) => new(machine.PeerUrl);
}
