using System.Xml.Linq;
using Lutra.Acceptance.Issuers;
using Lutra.Acceptance.S3;

namespace Lutra.Acceptance.Processes;

/// <summary>Runs the tests with <see cref="LoopbackOnlyFactAttribute"/> in a second process.</summary>
public sealed class LoopbackOnlyTests
{
    private static readonly string[] Isolate = ["unshare", "--net", "sh", "-ec", "ip link set lo up; exec \"$@\"", "sh"];

    [Fact]
    public Task The_tests_of_S3_pass_in_a_network_namespace_with_only_loopback() => RunNamespaceOfAsync(typeof(S3CredentialsTests));

    [Fact]
    [FullTier]
    public Task The_tests_of_issuers_pass_in_a_network_namespace_with_only_loopback() => RunNamespaceOfAsync(typeof(RealIssuerTests));

    private static async Task RunNamespaceOfAsync(Type tests)
    {
        Assert.SkipWhen(LoopbackOnlyFactAttribute.IsIsolated, "This process has only loopback, and runs them itself.");
        Tools.Require("ip");
        if (Tool.Run(Isolate[0], [.. Isolate[1..], "true"]) is { ExitCode: not 0 } refused)
            Tools.NotRun($"no network namespaces can be made here: {refused.Output.Trim()}");
        using var folder = new ProcessFolder();
        var report = Path.Combine(folder.Path, "report.xml");

        await LutraProcess.SucceedAsync(
        [
            .. Isolate, .. AwsVariables.Only(), "dotnet", tests.Assembly.Location,
            "-namespace", tests.Namespace!, "-maxThreads", "unlimited", "-result-xml", report,
        ]);

        var results = XDocument.Load(report);
        Assert.Contains(results.Descendants("test"), test => (string?)test.Attribute("type") == tests.FullName);
        var skipped = results.Descendants("reason").Select(reason => reason.Value).Distinct().ToList();
        Assert.SkipWhen(skipped.Count > 0, $"The others passed. {string.Join(' ', skipped)}");
    }
}
