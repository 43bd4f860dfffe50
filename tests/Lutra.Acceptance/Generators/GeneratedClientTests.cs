using Lutra.Acceptance.Processes;

namespace Lutra.Acceptance.Generators;

/// <summary>
/// Generates clients from a node's openapi.json, and runs the programs in Apps with them. The generators are restored from NuGet and npm.
/// </summary>
[FullTier]
public sealed class GeneratedClientTests
{
    private const string Password = "secret";

    private static readonly string[] Expected =
    [
        "401 without a token", "app/a=1", "app/b c=2", "app/mail/host=3", "transaction: succeeded", "transaction: failed",
        "folder: app/mail/", "404 Key not found", "node: otter",
    ];

    [Theory]
    [InlineData("NSwag", "nswag openapi2csclient /input:openapi.json /output:Client.cs /namespace:Generated")]
    [InlineData("Kiota", "kiota generate --language CSharp --openapi openapi.json --output Generated --namespace-name Generated")]
    public Task A_generated_CSharp_client_works(string app, string generate) =>
        CheckAsync(app, $"dotnet tool restore; dotnet {generate}; dotnet build --disable-build-servers -o out", "dotnet", $"out/{app}.dll");

    [Fact]
    public Task A_generated_TypeScript_client_works()
    {
        Tools.Require("npm");
        return CheckAsync("HeyApi", "npm ci --ignore-scripts --no-audit --no-fund; npm run build", "node", "out/main.js");
    }

    private static async Task CheckAsync(string app, string build, params string[] program)
    {
        using var folder = new ProcessFolder();
        FolderCopy.Make(Path.Combine(Repository.Root(), "tests/Lutra.Acceptance/Generators/Apps", app), folder.Path);

        // The label is text, because a generator may take a field that is a number or a string for a number.
        await using var cluster = await new RealCluster(new ClusterOptions(1) { NameOf = _ => "otter" }).StartedAsync();
        foreach (var change in (AuthChange[])[new AddUser("root", Password), new GrantRole("root", "root"), new EnableAuth()])
            await cluster.Client.Users.ChangeAsync(change);
        using var http = new HttpClient { BaseAddress = cluster.Url(0) };
        await File.WriteAllTextAsync(Path.Combine(folder.Path, "openapi.json"), await http.GetStringAsync("/openapi.json"));

        string[] inFolder =
        [
            "env", "-C", folder.Path, "NuGetAudit=false", "DOTNET_CLI_TELEMETRY_OPTOUT=1", "KIOTA_CLI_TELEMETRY_OPTOUT=true",
            "KIOTA_OFFLINE_ENABLED=true",
        ];
        Assert.DoesNotMatch("OpenAPI (warning|error)", await LutraProcess.SucceedAsync([.. inFolder, "sh", "-ec", build]));
        var output = await LutraProcess.SucceedAsync([.. inFolder, .. program, cluster.Endpoints, Password]);
        Assert.Equal(Expected, output.Trim().Split('\n'));
    }
}
