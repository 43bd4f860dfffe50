using Lutra.Extensions.Tests.Support;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Lutra.Extensions.Tests.Nodes;

public sealed class NewStoreTests : IDisposable
{
    private readonly string folder = Directory.CreateTempSubdirectory("lutra-new-").FullName;

    private string Relative => Path.GetRelativePath(Environment.CurrentDirectory, folder);

    public void Dispose() => Directory.Delete(folder, recursive: true);

    [Fact]
    public async Task Outside_Development_a_store_is_created_only_on_request_and_then_found_as_before()
    {
        Assert.Contains("Lutra__Alone=true", await RefusalAsync(folder, isAlone: false));
        Assert.Contains("Lutra__Directory=/", await RefusalAsync(Relative, isAlone: true));
        Assert.Empty(Directory.EnumerateFileSystemEntries(folder));

        Assert.Equal(1, await CountAsync(Environments.Staging, folder, isAlone: true));
        Assert.Equal(2, await CountAsync(Environments.Staging, Relative, isAlone: false));
    }

    [Fact]
    public async Task In_Development_it_needs_no_request() =>
        Assert.Equal(1, await CountAsync(Environments.Development, Relative, isAlone: false));

    private static async Task<string> RefusalAsync(string directory, bool isAlone) =>
        (await Assert.ThrowsAsync<InvalidOperationException>(() => CountAsync(Environments.Staging, directory, isAlone))).Message;

    private static async Task<long> CountAsync(string environment, string directory, bool isAlone)
    {
        var builder = Hosts.Create(("Lutra:Directory", directory), ("Lutra:Alone", $"{isAlone}"), ("Lutra:SegmentSizeBytes", "4MiB"));
        builder.Environment.EnvironmentName = environment;
        builder.AddLutraNode();
        using var host = builder.Build();
        await host.StartAsync();
        var node = host.Services.GetRequiredService<LutraNode>();
        await node.WaitUntilReadyAsync();
        return await node.IncrementAsync("starts");
    }
}
