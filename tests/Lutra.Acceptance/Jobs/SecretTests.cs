using Lutra.Acceptance.Processes;
using static Lutra.Acceptance.Jobs.JobSite;

namespace Lutra.Acceptance.Jobs;

public sealed class SecretTests(JobNode node) : IClassFixture<JobNode>, IDisposable
{
    private readonly JobSite site = new() { Endpoints = node.Address };

    public void Dispose() => site.Dispose();

    [Theory]
    [InlineData("run", "--restart -- sh -c 'echo $P$V >>log; exec sleep 300'")]
    [InlineData("watch", "-- sh -c 'tr -dc a-z0-9\\\\n >>log'")]
    public async Task A_program_is_undisturbed_by_bad_secrets_and_by_rotation(string command, string rest)
    {
        var (first, second) = (await EncryptAsync("old"), await EncryptAsync("new"));
        await node.Client.PutAsync($"{command}/P", first);
        Assert.Contains($"'{command}/P'", await site.RunAsync($"lutra {command} --prefix {command} {rest}", 2), StringComparison.Ordinal);
        var wrapper = site.Start($"lutra {command} --prefix {command} --secret-key-file old.key {rest}");
        await site.LogsAsync(wrapper, "hunter2");
        await node.Client.PutAsync($"{command}/P", first[..^10]);
        await SaysAsync(wrapper, "damaged");
        await node.Client.PutAsync($"{command}/P", second);
        await SaysAsync(wrapper, "not in --secret-key-file");

        await site.RunAsync("cat new.key >>old.key");
        await site.RunAsync($"lutra lock {command}/job --cooldown 1h -- lutra put {command}/P {second}");
        await node.Client.PutAsync($"{command}/V", "x");
        await site.LogsAsync(wrapper, "hunter2x");
        Assert.Equal(["hunter2", "hunter2x"], site.Log);
        Assert.DoesNotContain("hunter2", wrapper.Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", "none")]
    [InlineData("--pass-user", "ann:hunter2")]
    public async Task A_program_gets_the_login_of_run_only_on_request(string option, string expected)
    {
        await node.Client.PutAsync("login/a", "1");
        var line = $"env LUTRA_USER=ann:hunter2 lutra run --prefix login/ {option} -- sh -c 'echo user=${{LUTRA_USER-none}}'";
        Assert.Contains($"user={expected}", await site.RunAsync(line), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Git_takes_neither_a_private_key_nor_a_data_directory()
    {
        Tools.Require("git");
        await site.RunAsync("git init -q");
        await site.RunAsync("lutra secret keygen shop");
        await site.RunAsync("lutra cert init --dir .");
        await site.RunAsync("lutra snapshot save /dev/stdout >.git/saved");
        await site.RunAsync("lutra snapshot restore .git/saved --dir restored");
        foreach (var options in (string[])["", "--auto-tls --dir secured"])
            await site.RunAsync($"sh -c 'echo put a b | lutra serve --port {LoopbackPorts.Next()} {options} --interactive'");
        await site.RunAsync("git add .");

        var added = await site.RunAsync("git ls-files");
        Assert.Contains("shop.pub", added, StringComparison.Ordinal);
        Assert.DoesNotMatch(@"\.key|lutra-data|restored|secured", added);
    }

    [Fact]
    public async Task Get_decrypts_only_with_its_flag()
    {
        var secret = await EncryptAsync("shop");
        await node.Client.PutAsync("get/P", secret);
        foreach (var form in (string[])["get/P", "--prefix get/", "--prefix get/ --format env"])
        {
            var line = $"env LUTRA_SECRET_KEY_FILE=shop.key lutra get {form}";
            Assert.Contains(secret, await site.RunAsync(line), StringComparison.Ordinal);
            Assert.Contains("hunter2", await site.RunAsync($"{line} --decrypt"), StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task A_file_is_decrypted_without_a_store()
    {
        const string Decrypt = "env LUTRA_ENDPOINTS=, lutra secret decrypt shop.yaml";
        await site.RunAsync($"echo 'Db: {{P: \"{await EncryptAsync("shop")}\"}} # c' >shop.yaml");
        Assert.Equal("Db: {P: \"hunter2\"} # c", await site.RunAsync($"{Decrypt} --secret-key-file shop.key"));
        Assert.Equal("hunter2", await site.RunAsync($"{Decrypt} DB__P --secret-key-file shop.key"));
        Assert.Contains("no setting", await site.RunAsync($"{Decrypt} typo --secret-key-file shop.key", 2), StringComparison.Ordinal);
        Assert.Contains("no private key", await site.RunAsync(Decrypt, 2), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Another_implementation_reads_and_writes_the_format()
    {
        if (!File.Exists("/usr/bin/python3") || Tool.Run("/usr/bin/python3", "-c", "import jwcrypto").ExitCode != 0)
            Tools.Missing("Python lacks jwcrypto", "jwcrypto");
        site.Script("peer", """
            exec /usr/bin/python3 -W ignore - "$1" <<END
            import sys
            from jwcrypto import jwe, jwk
            key, read = jwk.JWK.from_pem(open("shop.key", "rb").read()), jwe.JWE()
            read.deserialize(sys.argv[1].removeprefix("lutra:jwe:"), key)
            header = {"alg": "RSA-OAEP", "enc": "A256CBC-HS512", "kid": key.thumbprint()}
            print("lutra:jwe:" + jwe.JWE(read.payload.upper(), header, recipient=key).serialize(compact=True))
            END
            """);
        await node.Client.PutAsync("peer", await site.RunAsync($"peer {await EncryptAsync("shop")}"));
        Assert.Equal("HUNTER2", await site.RunAsync("lutra get peer --decrypt --secret-key-file shop.key"));
    }

    private Task<string> EncryptAsync(string newKey) => site.RunAsync(
        $"sh -ec 'lutra secret keygen {newKey} >/dev/null; echo hunter2 | lutra secret encrypt --public-key-file {newKey}.pub'");
}
