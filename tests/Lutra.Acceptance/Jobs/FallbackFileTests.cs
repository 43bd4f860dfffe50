namespace Lutra.Acceptance.Jobs;

public sealed class FallbackFileTests : IAsyncLifetime
{
    private const string Run = "lutra run --prefix app --fallback-file saved";

    private readonly string absent = $"localhost:{LoopbackPorts.Next()}";
    private RealCluster cluster = null!;
    private JobSite site = null!;

    /// <summary>The command retries until its timeout.</summary>
    private string Outage => $"-s {absent} --timeout 1";

    public async ValueTask InitializeAsync()
    {
        cluster = await RealCluster.StartAsync(1);
        site = new JobSite { Endpoints = cluster.Address(0) };
        await cluster.Client.PutAsync("app/V", "old");
    }

    public async ValueTask DisposeAsync()
    {
        site?.Dispose();
        await cluster.DisposeAsync();
    }

    [Fact]
    public async Task A_program_starts_from_its_last_good_settings_during_an_outage_and_catches_up()
    {
        const string WithKey = $"{Run} --secret-key-file k.key";
        await site.RunAsync("lutra secret keygen k");
        await cluster.Client.PutAsync("app/P", await site.RunAsync("sh -c 'echo hunter2 | lutra secret encrypt --public-key-file k.pub'"));
        await site.RunAsync($"{WithKey} -- true");
        await cluster.Client.PutAsync("app/V", "new");
        await site.RunAsync($"{WithKey} -- false", 1);
        Assert.Equal("600", await site.RunAsync("stat -c %a saved*"));
        Assert.DoesNotContain("hunter2", await site.RunAsync("cat saved"), StringComparison.Ordinal);

        cluster.Kill(0);
        var wrapper = site.Start($"{WithKey} --timeout 10 --restart -- sh -c 'echo $V $P >>log; exec sleep 300'");
        await site.LogsAsync(wrapper, "old hunter2");
        cluster.Start(0);
        await site.LogsAsync(wrapper, "new hunter2");
        Assert.Contains("\"V\":\"new\"", await site.RunAsync("cat saved"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Only_a_whole_file_for_the_same_prefixes_is_used()
    {
        const string Example = """{"version":1,"saved":"2020-01-01T00:00:00Z","layers":[{"prefix":"app/","keys":{"V":"kept"}}]}""";
        Assert.Matches("cannot be used", await site.RunAsync($"{Run} {Outage} -- true", 5));
        await site.RunAsync($"echo '{Example}' >saved");
        Assert.Matches(@"(?s)kept.*saved \d+ d \d+ h ago", await site.RunAsync($"{Run} {Outage} -- printenv V"));
        Assert.Equal(Example, await site.RunAsync("cat saved"));
        Assert.Matches("other prefixes", await site.RunAsync($"{Run} --overrides host {Outage} -- true", 5));
        await site.RunAsync("truncate -s 60 saved");
        Assert.Matches("damaged", await site.RunAsync($"{Run} {Outage} -- true", 5));
        Assert.Matches("cannot be saved", await site.RunAsync($"{Run}/missing/file -- true"));
    }

    [Theory]
    [InlineData("0.7.0")]
    [InlineData("0.8.0")]
    [InlineData("0.9.0")]
    [InlineData("0.10.0")]
    [InlineData("0.11.0")]
    public async Task The_file_of_a_release_is_used(string release)
    {
        var archive = $"{Repository.Root()}/tests/Lutra.Node.Tests/Upgrades/release-{release}.tar.gz";
        await site.RunAsync($"tar -xzf '{archive}' fallback fallback.key");
        const string Options = "--prefix app --overrides host --secret-key-file fallback.key --fallback-file fallback";
        Assert.Matches("^own\nhunter2\n", await site.RunAsync($"lutra run {Options} {Outage} -- printenv V Db__Password"));
    }

    [Fact]
    public async Task A_file_of_another_kind_is_not_overwritten()
    {
        await site.RunAsync("echo 'V: mine' >saved");
        Assert.Matches("not a fallback file", await site.RunAsync($"{Run} -- true"));
        Assert.Equal("V: mine", await site.RunAsync("cat saved"));
    }

    [Fact]
    public async Task A_refused_login_or_certificate_is_no_outage_even_if_another_server_is_down()
    {
        await site.RunAsync($"{Run} -- true");
        await site.RunAsync("sh -ec 'lutra user add root:pw; lutra user grant-role root root; lutra auth enable --user root:pw'");
        await site.RunAsync($"{Run} --user root:wrong -- true", 6);
        await site.RunAsync($"{Run} --user root:pw {Outage} -- true");

        await using var secured = await new RealCluster(new ClusterOptions(1) { Tls = MutualTls.Clients }).StartedAsync();
        foreach (var servers in (string[])[$"{secured.Endpoints},https://{absent}", $"https://{absent},{secured.Endpoints}"])
        {
            Assert.Matches("not trusted", await site.RunAsync($"{Run} -s {servers} --timeout 10 -- true", 5));
            Assert.Matches("certificate", await site.RunAsync($"{Run} -s {servers} --insecure-skip-tls-verify -- true", 6));
        }
    }
}
