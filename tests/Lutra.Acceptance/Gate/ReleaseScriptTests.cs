namespace Lutra.Acceptance.Gate;

/// <summary>The logic of <c>build/release</c>, with a fake <c>./pack</c>.</summary>
public sealed class ReleaseScriptTests : IDisposable
{
    private readonly FakeCheckout checkout = new("build/release");

    public ReleaseScriptTests()
    {
        checkout.Fake("bin/dotnet", "echo 1.1.0");
        checkout.Fake("bin/apt-get");
        checkout.Fake("build/system-packages", "echo libssl-dev libzstd-dev");
        checkout.Fake("bin/tar", ": >$2");
        checkout.Fake("pack", "mkdir -p $2/lutra-lab-1.1.0; : >$2/SHA256SUMS; : >$2/Lutra.nupkg");
        Tag("# Changes\n\n## 1.1.0\nNew.\n\n## 1.0.0\nOld.\n");
    }

    public void Dispose() => checkout.Dispose();

    [Fact]
    public async Task A_tag_gives_files_with_checksums_and_the_notes_of_its_version()
    {
        Assert.Equal((0, ""), await checkout.RunAsync("build/release", "v1.1.0"));
        Assert.Contains("apt-get install --simulate libssl-dev libzstd-dev", checkout.Calls);
        Assert.Contains("pack --strict artifacts/release", checkout.Calls);
        Assert.Equal("New.\n", File.ReadAllText(checkout.PathOf("artifacts/release-notes.md")));
        Assert.Equal(
            ["Lutra.nupkg", "lutra-lab-1.1.0.tar.gz"],
            File.ReadLines(checkout.PathOf("artifacts/release/SHA256SUMS")).Select(line => line.Split(' ')[^1]));
    }

    [Fact]
    public async Task What_is_not_ready_is_refused()
    {
        await AssertRefusedAsync("v1.2.0", "has version 1.1.0");
        checkout.Fake("bin/apt-get", "echo 'Inst libssl-dev [3.0.1] (3.0.2 Debian)'; echo 'Conf libssl-dev (3.0.2 Debian)'");
        Tag("## 1.1.0\nNew.\n");
        await AssertRefusedAsync("v1.1.0", "newest versions first: apt-get install libssl-dev");
        checkout.Write("new", "");
        await AssertRefusedAsync("v1.1.0", "not committed");
        Tag("## 1.1.0\nNot released yet.\n");
        await AssertRefusedAsync("v1.1.0", "not released yet");
        checkout.Git("tag", "--delete", "v1.1.0");
        await AssertRefusedAsync("v1.1.0", "does not have the tag");
    }

    [Fact]
    public async Task An_outdated_runtime_is_refused()
    {
        checkout.Fake("bin/dotnet", "case $* in *Bundled*) echo 11.0.0 ;; *Pkg*) echo packages/11.0.1 ;; *) echo 1.1.0 ;; esac");
        await AssertRefusedAsync("v1.1.0", "has the runtime 11.0.0, and 11.0.1 is out");
    }

    private async Task AssertRefusedAsync(string tag, string reason)
    {
        var (exitCode, output) = await checkout.RunAsync("build/release", tag);
        Assert.Equal(1, exitCode);
        Assert.Contains(reason, output, StringComparison.Ordinal);
    }

    private void Tag(string changelog)
    {
        checkout.Write("CHANGELOG.md", changelog);
        checkout.Git("add", "--all");
        checkout.Git("-c", "user.name=test", "-c", "user.email=test@example.org", "commit", "--no-gpg-sign", "--message=test");
        checkout.Git("tag", "--force", "--no-sign", "v1.1.0");
    }
}
