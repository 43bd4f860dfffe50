using System.Text.RegularExpressions;
using Lutra.Acceptance.Links;
using Lutra.Acceptance.Processes;

namespace Lutra.Acceptance.Packages;

/// <summary>The native programs in roots that have nothing else, as a user without a passwd entry.</summary>
[FullTier]
[Collection(NamespaceNetwork.Collection)]
public sealed class NativeProgramTests : IDisposable
{
    private readonly NamespaceNetwork network = NamespaceNetwork.Create(1);
    private readonly ProcessFolder folder = new();
    private readonly BareRoot root;

    public NativeProgramTests() => root = new(folder.Path, network.EnterOf(0));

    public void Dispose()
    {
        folder.Dispose();
        network.Dispose();
    }

    [Theory]
    [InlineData("linux-x64")]
    [InlineData("linux-arm64")]
    public async Task The_static_program_serves_with_TLS_and_resolves_names(string system)
    {
        Tools.Require("dnsmasq");
        string[] lutra = ["/lutra"];
        if (system == "linux-arm64")
        {
            Tools.Require("qemu-aarch64-static");
            root.Copy(Tools.Find("qemu-aarch64-static")!, "qemu");
            lutra = ["/qemu", "-cpu", "neoverse-n1", .. lutra];
        }

        root.Copy(PackageFolder.File($"lutra-*-{system}-static"), "lutra");
        root.Write("etc/hosts", "127.0.0.1 localhost from-hosts.test\n");
        root.Write("etc/resolv.conf", "nameserver 127.0.0.1\n");
        await root.PrepareAsync();
        var dns = folder.Add(LutraProcess.Run(
        [
            .. root.Network, "dnsmasq", "--no-daemon", "--conf-file=/dev/null", "--no-resolv", "--no-hosts", "--local=/test/",
            "--host-record=from-dns.test,127.0.0.1",
        ]));
        await dns.UntilOutputAsync("started");

        await root.RunAsync([.. lutra, "cert", "init", "1=localhost,from-hosts.test,from-dns.test"]);
        var node = folder.Add(root.Start([.. lutra, "serve", "--config=lutra-certs/1.conf", "--addr=localhost:2379"]));
        await node.UntilOutputAsync("is the leader in term");
        string[] client = [.. lutra, "--cert=lutra-certs/client.crt", "--key=lutra-certs/client.key"];
        string[] trusting = [.. client, "--cacert=lutra-certs/ca.crt", "--timeout=60"];
        Assert.Equal("OK", await root.RunAsync([.. trusting, "put", "name", "otter", "--endpoints=https://from-hosts.test:2379"]));
        Assert.Equal("otter", await root.RunAsync([.. trusting, "get", "name", "--endpoints=https://from-dns.test:2379"]));

        // Another distribution has its CAs elsewhere, and names modules that this glibc cannot load.
        string[] get = [.. client, "get", "name", "--endpoints=https://from-dns.test:2379"];
        var untrusted = await root.TryAsync(get);
        Assert.NotEqual(0, untrusted.ExitCode);
        Assert.Contains("certificate", untrusted.Output, StringComparison.Ordinal);
        root.Copy($"{root.Volume}/lutra-certs/ca.crt", "etc/pki/tls/certs/ca-bundle.crt");
        root.Write("etc/nsswitch.conf", "hosts: myhostname resolve\n");
        await root.PrepareAsync();
        Assert.Equal("otter", await root.RunAsync([.. get, "--timeout=60"]));
    }

    [Fact]
    public async Task The_static_program_runs_programs_under_a_lock_and_with_settings()
    {
        await ServeStaticAsync();

        await root.RunAsync("/lutra", "lock", "job", "--", "/lutra", "put", "app/Name", "otter");
        Assert.Equal(3, (await root.TryAsync("/lutra", "lock", "job", "--", "/lutra", "get", "missing")).ExitCode);

        root.Copy("/bin/busybox", "env");
        Assert.Contains("Name=otter", (await root.RunAsync("/lutra", "run", "--prefix=app/", "--", "/env")).Split('\n'));
    }

    [Fact]
    public async Task Errors_name_the_missing_shell_and_the_user_id()
    {
        await ServeStaticAsync();

        var withToken = await root.TryAsync("/lutra", "get", "name", "--token-command=true");
        Assert.Contains("There is no /bin/sh", withToken.Output, StringComparison.Ordinal);
        var edited = await (root with { Variables = ["EDITOR=vi", "TMPDIR=/data"] }).TryAsync("/lutra", "edit", "name");
        Assert.Matches("The editor needs a shell.*/bin/sh", edited.Output);

        await LutraProcess.SucceedAsync("install", "-d", "-m", "755", $"{root.Volume}/foreign");
        var refused = await root.TryAsync("/lutra", "serve", "--addr=localhost:2479", "--dir=foreign");
        Assert.Contains("permission denied for user 54321,", refused.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_other_program_says_that_OpenSSL_is_missing_when_it_needs_it()
    {
        var program = PackageFolder.File("lutra-*-linux-x64");
        root.Copy(program, "lutra");
        foreach (var library in Regex.Matches(await LutraProcess.SucceedAsync("ldd", program), @"/\S+").Select(path => path.Value))
            root.Copy(library, library);
        root.Write("etc/hosts", "127.0.0.1 localhost\n");
        await root.PrepareAsync();

        Assert.Contains(LutraVersion.Text, await root.RunAsync("/lutra", "version"), StringComparison.Ordinal);
        foreach (var command in (string[])["cert init 1=localhost", "cert secret", "serve"])
        {
            var (exitCode, output) = await root.TryAsync(["/lutra", .. command.Split(' ')]);
            Assert.Equal(1, exitCode);
            Assert.Matches(@"lutra: OpenSSL .* is not installed.*-static\.$", output);
        }
    }

    private async Task ServeStaticAsync()
    {
        root.Copy(PackageFolder.File("lutra-*-linux-x64-static"), "lutra");
        root.Write("etc/hosts", "127.0.0.1 localhost\n");
        await root.PrepareAsync();
        await folder.Add(root.Start("/lutra", "serve")).UntilOutputAsync("is the leader in term");
    }
}
