using System.Text.Json.Nodes;

namespace Lutra.Acceptance.Packages;

/// <summary>What the downloads say about the third-party code in them.</summary>
[FullTier]
public sealed class NoticeTests
{
    private const string Unzip = """
        python3 -c 'import sys, zipfile; sys.stdout.buffer.write(zipfile.ZipFile(sys.argv[1]).read("lutra-notices.txt"))' "$0"
        """;

    [Theory]
    [InlineData("lutra_*.deb", "dpkg-deb --fsys-tarfile \"$0\" | tar -xO ./usr/share/doc/lutra/copyright")]
    [InlineData("lutra-*-linux-arm64.tar.gz", "tar -xzOf \"$0\" lutra-notices.txt")]
    [InlineData("lutra-*-win-x64.tar.gz", "tar -xzOf \"$0\" lutra-notices.txt")]
    [InlineData("lutra.any.*.nupkg", Unzip)]
    [InlineData("lutra.linux-x64.*.nupkg", Unzip)]
    [InlineData("Lutra.Aspire.Hosting.*.nupkg", Unzip)]
    [InlineData("lutra-*-linux-x64-static-notices.txt", "cat \"$0\"")]
    public async Task A_download_with_the_program_has_the_notices(string download, string extract)
    {
        var notices = await LutraProcess.SucceedAsync("sh", "-c", extract, PackageFolder.File(download));
        foreach (var text in (string[])["Google Inc.", "Redistribution and use", "Permission is hereby granted", "Apache License"])
            Assert.Contains(text, notices, StringComparison.Ordinal);
        Assert.Contains("@codemirror/view", notices, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_site_has_the_notices_of_its_scripts_and_styles()
    {
        var notices = await LutraProcess.SucceedAsync("tar", "-xzOf", PackageFolder.File("lutra-*-site.tar.gz"), "./notices.txt");
        foreach (var text in (string[])["highlight.js", "Permission is hereby granted", "Apache License", "MOZILLA PUBLIC LICENSE"])
            Assert.Contains(text, notices, StringComparison.Ordinal);
    }

    [Fact]
    public void The_SBOM_names_the_packages_of_the_program_the_runtime_and_the_system_libraries()
    {
        var sbom = JsonNode.Parse(File.ReadAllText(PackageFolder.File("lutra-*.cdx.json")))!;
        string[] names = [.. sbom["components"]!.AsArray().Select(component => (string)component!["name"]!)];
        string[] expected =
        [
            "AWSSDK.Core", "Google.Protobuf", "YamlDotNet", "Microsoft.NETCore.App.Runtime.NativeAOT.linux-x64",
            "libc6-dev", "libssl-dev", "busybox-static", "@codemirror/view",
        ];
        Assert.Empty(expected.Except(names));
        Assert.DoesNotContain("esbuild", names);
        Assert.DoesNotContain("Grpc.Tools", names);
        Assert.DoesNotContain("Microsoft.Extensions.Logging.Abstractions", names); // The runtime has a newer one.
    }
}
