namespace Lutra.Acceptance.Jobs;

public sealed class RunFileTests(JobNode node) : IClassFixture<JobNode>, IDisposable
{
    // A pull request has neither the cluster's certificate nor a login.
    private const string Run = "env LUTRA_ENDPOINTS=, LUTRA_CACERT=missing LUTRA_TOKEN_COMMAND=false lutra run";

    private readonly JobSite site = new() { Endpoints = node.Address };

    public void Dispose() => site.Dispose();

    [Fact]
    public async Task Files_give_the_variables_that_their_prefixes_would()
    {
        const string Print = "env | grep -iE '^(db_|log.level|hosts|proxy|ld_preload|connectionstrings)' | sort";
        site.Script("base.yaml", """
            Db: {Pool: 010, Host: a}
            log-level: no
            Hosts: [x, y]
            Proxy: null
            LD_PRELOAD: none.so
            ConnectionStrings: {orders-db: z}
            """);
        site.Script("host.env", "DB__HOST=b");
        await site.RunAsync("lutra apply base.yaml --prefix base --yes");
        await site.RunAsync("lutra apply host.env --prefix host --yes");

        var stored = await site.RunAsync($"lutra run --prefix base --prefix host -- {Print}");
        Assert.Contains("\nDb__Host=b\n", $"\n{stored}", StringComparison.Ordinal);
        Assert.Equal(stored, await site.RunAsync($"lutra run --file base.yaml --file host.env -- {Print}"));
        await site.RunAsync($"{Run} --file base.yaml -- sh -c 'exit $Db__Pool'", 10);
    }

    [Fact]
    public async Task Without_a_private_key_secrets_get_a_placeholder_and_are_named()
    {
        site.Script("shop.yaml", "Db: {Password: hunter2, Pool: 1}");
        await site.RunAsync("lutra secret keygen shop");
        await site.RunAsync("lutra secret encrypt shop.yaml Db/Password --public-key-file shop.pub");

        var output = await site.RunAsync($"{Run} --file shop.yaml -- printenv Db__Password");
        Assert.Matches("^lutra-secret-placeholder\n.*: Db__Password$", output);
        Assert.Equal("hunter2", await site.RunAsync($"{Run} --file shop.yaml --secret-key-file shop.key -- printenv Db__Password"));
        Assert.Matches("^own\n", await site.RunAsync($"env Db__Password=own {Run} --file shop.yaml -- printenv Db__Password"));
    }

    [Theory]
    [InlineData("A: [", 2, "ine ")]
    [InlineData("A: lutra:jwe:cut", 2, "is damaged")]
    [InlineData("{a-b: 1, a_b: 2}", 2, "both the variable a_b")]
    [InlineData("{}", 3, "has no settings")]
    public async Task A_file_that_production_could_not_use_starts_nothing(string text, int code, string message)
    {
        site.Script("bad.yaml", text);
        Assert.Contains(message, await site.RunAsync($"{Run} --file bad.yaml -- sh -c 'echo ran >log'", code), StringComparison.Ordinal);
        Assert.Empty(site.Log);
    }
}
