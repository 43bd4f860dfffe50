using System.Net.Http.Headers;
using System.Text;
using System.Text.RegularExpressions;

namespace Lutra.Acceptance.Etcd.Following;

/// <summary>Real nodes of Lutra: a follower, or the source of one.</summary>
internal sealed class LutraStore(ClusterOptions options) : Store(options)
{
    public LutraStore(int nodes, params string[] more)
        : this(new ClusterOptions(nodes) { More = more })
    {
    }

    /// <summary>The store whose addresses the nodes bind after a takeover, one each.</summary>
    public Store? Replaces { get; init; }

    /// <summary>Starts the nodes, and waits until they have copied the source.</summary>
    public async Task FollowAsync()
    {
        StartAll();
        await ReadyAsync();
    }

    /// <summary>Runs a command of the program against this cluster.</summary>
    public Task<(int ExitCode, string Output)> RunAsync(params string[] arguments) => LutraProcess.RunAsync(With(arguments));

    /// <summary>Repeats a command until its exit code and output match, because a busy machine makes the source seem unavailable.</summary>
    public Task UntilPrintsAsync(string pattern, params string[] arguments) => this.UntilAsync(async () =>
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
        this.UntilAsync(async () => (await RequestAsync(HttpMethod.Get, path)).Contains(text, StringComparison.Ordinal));

    public Task UntilPhaseAsync(string phase) => UntilAsync("/follow", $"\"phase\":\"{phase}\"");

    /// <summary>Waits until every node shows what the source does.</summary>
    public async Task UntilEqualAsync(Store source, bool withHash = true)
    {
        for (var node = 0; node < Addresses.Count; node++)
        {
            await this.UntilAsync(async () =>
            {
                var (theirs, ours) = (await source.PortraitAsync(0, withHash), await PortraitAsync(node, withHash));
                return theirs == ours ? true : throw new LutraException(LutraError.Unavailable, $"Source:\n{theirs}\nFollower:\n{ours}");
            });
        }
    }

    protected override string[] CommandOf(int node) =>
    [
        .. base.CommandOf(node), .. Options is { Nodes: 1, HasEtcdFlags: false } ? ["--create-cluster"] : Array.Empty<string>(),
        .. Replaces is null ? Array.Empty<string>() : [$"--takeover-listen={Replaces.Address(node)}"],
    ];
}
