using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Lutra.Extensions.Tests.Support;

internal static class Hosts
{
    /// <summary>A host in Development that reads no files and writes no log, with these settings.</summary>
    public static HostApplicationBuilder Create(params (string Name, string? Value)[] settings)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new() { EnvironmentName = Environments.Development });
        builder.Configuration.AddInMemoryCollection(settings.ToDictionary(setting => setting.Name, setting => setting.Value));
        builder.Logging.SetMinimumLevel(LogLevel.Information);
        return builder;
    }
}
