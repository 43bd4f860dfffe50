using System.Reflection;
using System.Runtime.Loader;
using Lutra.Extensions.Tests.Support;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Lutra.Extensions.Tests.Nodes;

/// <summary>A worker has no ASP.NET Core, although it gets the assembly of the server.</summary>
public sealed class BaseRuntimeTests(RunningStore source) : IClassFixture<RunningStore>, IDisposable
{
    private readonly string folder = Directory.CreateTempSubdirectory("lutra-worker-").FullName;

    public void Dispose() => Directory.Delete(folder, recursive: true);

    [Fact]
    [CheckTier]
    public async Task Only_a_client_address_needs_ASP_NET_Core()
    {
        await source.Node.PutAsync("name", "otter");
        var run = new BaseRuntime().LoadFromAssemblyName(typeof(Worker).Assembly.GetName()).GetType(typeof(Worker).FullName!)!
            .GetMethod(nameof(Worker.RunAsync))!.CreateDelegate<Func<string, string, string, Task>>();
        await run(folder, "Lutra:Follow:Endpoints", source.Address);
        var refused = await Assert.ThrowsAsync<InvalidOperationException>(
            () => run(folder, "Lutra:ClientAddress", $"localhost:{LoopbackPorts.Next()}"));
        Assert.StartsWith("ClientAddress needs ASP.NET Core", refused.Message, StringComparison.Ordinal);
    }

    private static class Worker
    {
        public static async Task RunAsync(string directory, string setting, string value)
        {
            var builder = Hosts.Create(("Lutra:Directory", directory), ("Lutra:KeepMajority", "true"), (setting, value));
            var log = new ListLoggerProvider();
            builder.Logging.AddProvider(log);
            builder.AddLutraNode(settings => settings.Backup.Destination = Path.Combine(typeof(Worker).Assembly.Location, "no-directory"));
            using var host = builder.Build();
            await host.StartAsync();
            await Poll.UntilAsync(() => host.Services.GetRequiredService<LutraNode>().Revision.Value > 1);
            await Poll.UntilAsync(
                () => log.Lines.Any(line => line.Contains("The backup is failing on node", StringComparison.Ordinal)),
                () => string.Join('\n', log.Lines));
            await host.StopAsync();
        }
    }

    private sealed class BaseRuntime : AssemblyLoadContext
    {
        protected override Assembly? Load(AssemblyName assemblyName) => assemblyName.Name!.Split('.') switch
        {
            ["Microsoft", "AspNetCore", ..] => throw new FileNotFoundException(assemblyName.Name),
            ["Lutra", ..] => LoadFromAssemblyPath(Path.Combine(AppContext.BaseDirectory, $"{assemblyName.Name}.dll")),
            _ => null,
        };
    }
}
