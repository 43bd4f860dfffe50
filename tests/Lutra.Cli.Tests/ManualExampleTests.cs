using System.Net.Http.Headers;
using System.Text;
using System.Text.RegularExpressions;
using Lutra.Cli.Client;
using Lutra.Cli.Commands.Serve;
using Lutra.Cli.Input;
using Lutra.Cli.Options;
using Lutra.Cli.Tests.BadInput;
using Lutra.Node.Backup.Tools;
using Lutra.Server.Port;

namespace Lutra.Cli.Tests;

/// <summary>
/// Runs the <c>lutra</c> and <c>curl</c> examples of a page in order, in a new directory and against a new node. The options of
/// <c>lutra serve</c> are validated without starting it. Examples that need other servers are only parsed, by <see cref="ManualTests"/>.
/// </summary>
[Collection(nameof(CommandSweepTests))]
public sealed partial class ManualExampleTests : IAsyncLifetime
{
    private readonly string previousDirectory = Environment.CurrentDirectory;
    private readonly string directory = Directory.CreateTempSubdirectory("lutra-examples-").FullName;
    private ServedNode node = null!;

    public async ValueTask InitializeAsync()
    {
        node = await ServedNode.StartAsync();
        Environment.CurrentDirectory = directory;
        await File.WriteAllTextAsync("peer.secret", new string('s', 32));
    }

    public async ValueTask DisposeAsync()
    {
        Environment.CurrentDirectory = previousDirectory;
        await node.DisposeAsync();
        Directory.Delete(directory, recursive: true);
    }

    [Theory]
    [InlineData("docs/operating/users.md")]
    [InlineData("docs/operating/recovery.md")]
    [InlineData("docs/operating/members.md")]
    [InlineData("docs/etcd/api.md")]
    [InlineData("docs/reference/guarantees.md")]
    [InlineData("docs/using/history.md")]
    [InlineData("docs/reference/rest.md")]
    [InlineData("docs/operating/tls.md")]
    [InlineData("docs/operating/troubleshooting.md")]
    public Task The_examples_work(string page) => RunExamplesAsync(page, line => line);

    [Fact]
    public async Task The_node_of_the_migration_guide_can_start()
    {
        await File.WriteAllTextAsync("etcd-root", "root:secret");
        var text = await File.ReadAllTextAsync(Path.Combine(Repository.Root(), "docs/etcd/migration.md"));
        var examples = Example().Matches(ManualTests.Continuation().Replace(text, ""));
        ValidateServe(examples.First(found => found.Value.Contains(" --follow ", StringComparison.Ordinal)).Value);
    }

    [Fact]
    public async Task The_examples_of_continuous_backup_work()
    {
        await File.WriteAllTextAsync("backup.key", new string('k', 32));
        await BackUpDeletionAsync(new BackupOptions("encrypted") { KeyFile = "backup.key" });
        var before = await BackUpDeletionAsync(new BackupOptions("plain"));
        await RunExamplesAsync("docs/operating/backup.md", line =>
            QuotedTime().Replace(line, before).Replace("/mnt/backup/lutra/prod", line.Contains("backup.key", StringComparison.Ordinal) ? "encrypted" : "plain", StringComparison.Ordinal));
        Assert.Equal("1"u8.ToArray(), (await node.Node.GetAsync("app/a"))?.Value.ToArray());
    }

    /// <summary>Returns a time at which the key still existed.</summary>
    private static async Task<string> BackUpDeletionAsync(BackupOptions backup)
    {
        await using var source = await LutraNode.StartAsync(new LutraNodeOptions { InMemory = true, Backup = backup });
        await source.PutAsync("app/a", "1");
        await Poll.UntilAsync(async () => (await source.ReportAsync(TimeSpan.FromMinutes(1))).Backup?.Oldest is not null);
        var before = DateTimeOffset.UtcNow;
        await Poll.UntilAsync(() => DateTimeOffset.UtcNow > before.AddMilliseconds(1));
        await source.DeleteAsync("app/a");
        await Poll.UntilAsync(() => new BackupTools(backup.Destination, null, default).List(null)[0].End?.Revision == source.Revision.Value);
        return PointInTime.Format(before);
    }

    private async Task RunExamplesAsync(string page, Func<string, string> adapt)
    {
        var text = await File.ReadAllTextAsync(Path.Combine(Repository.Root(), page), TestContext.Current.CancellationToken);
        text = ManualTests.Continuation().Replace(text, "");
        Match[] examples = [.. Example().Matches(text).Where(found => !NeedsOtherServers().IsMatch(found.Value))];
        Assert.True(examples.Length >= 2, $"Only {examples.Length} examples were found.");
        foreach (var example in examples)
        {
            var line = adapt(PasswordPrompt().Replace(example.Groups["command"].Value.Split(" #")[0].TrimEnd(), "$0:secret"));
            string[] words = [.. WordSplitter.Split(line)];
            if (words[0] == "curl")
                await CurlAsync(words, example.Groups["response"].Value);
            else if (words[1] == "serve")
                ValidateServe(line);
            else
                await LutraAsync([.. words[1..], .. example.Groups["user"].Captures.Select(user => $"--user={user.Value}")]);
        }
    }

    private static void ValidateServe(string line)
    {
        var flags = Flag().Matches(line).ToDictionary(flag => flag.Groups[1].Value, flag => flag.Groups[2].Success ? flag.Groups[2].Value : "true");
        var errors = new List<string>();
        var file = flags.Remove("config", out var path) ? OptionFile.Read(path, ServeOptions.Names, errors) : null;
        var options = ServeOptions.From(new OptionSource(flags, _ => null, file, errors), errors);
        Assert.True(errors.Count == 0, $"{line}: {string.Join(' ', errors)}");
        Assert.True(
            ListenAddress.Parse(options.Api.Address).IsLoopback || options.Tls.Server is not null || options.Api.InsecureListen, line);
    }

    private async Task LutraAsync(string[] words)
    {
        if (CommandLine.Root().Parse(words).CommandResult.Command is ClientCommand)
            words = [.. words.TakeWhile(word => word != "--endpoints"), "--endpoints", node.Address, "--timeout", "60"];
        var run = await CommandRun.OfAsync(words);
        Assert.True(run.Exit == 0, $"lutra {string.Join(' ', words)}: {run}");
    }

    private async Task CurlAsync(string[] words, string expected)
    {
        var url = words.Single(word => word.StartsWith("localhost:", StringComparison.Ordinal));
        using var http = new HttpClient { BaseAddress = new Uri($"http://{node.Address}") };
        using var request = new HttpRequestMessage(
            new HttpMethod(After("-X") ?? (After("-d") is null ? "GET" : "POST")), url[url.IndexOf('/', StringComparison.Ordinal)..]);
        if (After("-d") is { } body)
            request.Content = new StringContent(body, new MediaTypeHeaderValue("application/x-www-form-urlencoded"));
        if (After("-u") is { } user)
            request.Headers.Authorization = new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes(user)));
        using var response = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        Assert.True(response.IsSuccessStatusCode, $"{string.Join(' ', words)}: {response.StatusCode}");
        if (expected.Length > 0)
            Assert.Equal(expected, (await response.Content.ReadAsStringAsync()).TrimEnd());

        string? After(string flag) => words.SkipWhile(word => word != flag).ElementAtOrDefault(1);
    }

    [GeneratedRegex(@"^(?: {4}|\$ )(?:LUTRA_USER=(?<user>\S+) )?(?:\./)?(?<command>(?:lutra|curl) .+)(?:\n(?<response>\{.+))?", RegexOptions.Multiline)]
    private static partial Regex Example();

    [GeneratedRegex("lutra (dev|etcd|init|member (add|remove|replace))|/members |https://|sha256sum")]
    private static partial Regex NeedsOtherServers();

    [GeneratedRegex("(?<=--at )'.+'")]
    private static partial Regex QuotedTime();

    [GeneratedRegex(@"(?:user add|--user) \w+$")]
    private static partial Regex PasswordPrompt();

    [GeneratedRegex(@"--([a-z-]+)(?:[= ](?!--)(\S+))?")]
    private static partial Regex Flag();
}
