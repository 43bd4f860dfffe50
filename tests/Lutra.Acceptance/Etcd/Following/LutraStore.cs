using System.Net.Http.Headers;
using System.Text;
using System.Text.RegularExpressions;
using Lutra.Acceptance.Processes;

namespace Lutra.Acceptance.Etcd.Following;

/// <summary>Real nodes of Lutra: a follower, or the source of one.</summary>
internal sealed class LutraStore(int nodes, params string[] options) : Store(nodes)
{
    /// <summary>The options of the nodes that start next.</summary>
    public string[] Options { get; set; } = options;

    /// <summary>The store whose addresses the nodes bind after a takeover, one each.</summary>
    public Store? Replaces { get; init; }

    /// <summary>Whether the only node runs <c>lutra etcd</c>.</summary>
    public bool RunsAsEtcd { get; init; }

    /// <summary>Starts the nodes, and waits until they have copied the source.</summary>
    public async Task FollowAsync()
    {
        StartAll();
        await ReadyAsync();
    }

    /// <summary>Runs a command of the program against this cluster.</summary>
    public Task<(int ExitCode, string Output)> RunAsync(params string[] arguments) => LutraProcess.RunAsync(With(arguments));

    /// <summary>Repeats a command until its exit code and output match, because a busy machine makes the source seem unavailable.</summary>
    public Task UntilPrintsAsync(string pattern, params string[] arguments) => UntilAsync(async () =>
        FollowTests.Line(await RunAsync(arguments)) is var line && Regex.IsMatch(line, pattern)
            ? true
            : throw new LutraException(LutraError.Unavailable, $"Expected {pattern}, but got: {line}"));

    public string[] With(params string[] arguments) =>
        [.. arguments, $"--endpoints={Endpoints}", .. HasAuth ? [$"--user=root:{RootPassword}"] : Array.Empty<string>()];

    public async Task<string> RequestAsync(HttpMethod method, string path, int node = 0)
    {
        using var http = new HttpClient { BaseAddress = Urls[node], Timeout = TimeSpan.FromMinutes(2) };
        using var request = new HttpRequestMessage(method, path);
        if (HasAuth)
        {
            request.Headers.Authorization = new AuthenticationHeaderValue(
                "Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"root:{RootPassword}")));
        }
        using var response = await http.SendAsync(request);
        return await response.EnsureSuccessStatusCode().Content.ReadAsStringAsync();
    }

    public Task UntilAsync(string path, string text) =>
        UntilAsync(async () => (await RequestAsync(HttpMethod.Get, path)).Contains(text, StringComparison.Ordinal));

    public Task UntilPhaseAsync(string phase) => UntilAsync("/follow", $"\"phase\":\"{phase}\"");

    /// <summary>Waits until every node shows what the source does.</summary>
    public async Task UntilEqualAsync(Store source, bool withHash = true)
    {
        for (var node = 0; node < Addresses.Count; node++)
        {
            await UntilAsync(async () =>
            {
                var (theirs, ours) = (await source.PortraitAsync(0, withHash), await PortraitAsync(node, withHash));
                return theirs == ours ? true : throw new LutraException(LutraError.Unavailable, $"Source:\n{theirs}\nFollower:\n{ours}");
            });
        }
    }

    protected override string[] CommandOf(int member) => RunsAsEtcd
        ?
        [
            .. LutraProcess.Program, "etcd", $"--data-dir={Folder}", $"--listen-client-urls={Endpoints}",
            $"--advertise-client-urls={Endpoints}",
            $"--listen-peer-urls={PeerUrl}", $"--initial-advertise-peer-urls={PeerUrl}", $"--initial-cluster=default={PeerUrl}", .. Options,
        ]
        :
        [
            .. LutraProcess.Program, "serve", $"--id={member + 1}", $"--addr={Addresses[member]}", $"--dir={Folder}",
            Addresses.Count == 1
                ? "--create-cluster"
                : $"--peers={string.Join(',', Addresses.Select((address, at) => $"{at + 1}={address}"))}",
            .. Replaces is null ? Array.Empty<string>() : [$"--takeover-listen={Replaces.Addresses[member]}"], .. Options,
        ];

    private string PeerUrl => field ??= $"http://127.0.0.1:{LoopbackPorts.Next()}";
}
