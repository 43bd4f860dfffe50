using Lutra.Abstractions.Keys;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Hosting;

namespace Lutra.Extensions.Hosting.Configuration;

/// <param name="Open">Gets the log for the reports of a new client.</param>
internal sealed record LutraConfigurationSource(
    Func<Action<LutraFailureReport>, ILutraClient> Open, bool OwnsStore, string Prefix, LutraConfigurationOptions Options)
    : IConfigurationSource
{
    /// <summary>Whether a host is certain to come, so that reports can wait for its log.</summary>
    public bool AwaitsHost { get; init; }

    /// <summary>The prefix with a separator at its end, so that <c>shop</c> excludes <c>shop2/</c>.</summary>
    public string Folder => Prefix is [.., var last] && char.IsLetterOrDigit(last) ? $"{Prefix}/" : Prefix;

    public IConfigurationProvider Build(IConfigurationBuilder builder)
    {
        if (Options.Rollout is { } given && KeyFolder.Of(given) is var rollout
            && (rollout.StartsWith(Folder, StringComparison.Ordinal) || Folder.StartsWith(rollout, StringComparison.Ordinal)))
            throw new ArgumentException($"The rollout needs a prefix apart from the settings, as in Rollout = \"rollouts/{Folder}\".");
        SettingsGuard.AddToComingHosts();
        var isDevelopment = Environments.Development.Equals(EnvironmentOf(builder), StringComparison.OrdinalIgnoreCase);
        return new LutraConfigurationProvider(this, isDevelopment);
    }

    // A host puts the name of its environment into the configuration that it builds, or into one that this begins with.
    private static string? EnvironmentOf(IConfigurationBuilder builder) =>
        builder.Sources.OfType<ChainedConfigurationSource>().Select(chained => chained.Configuration).Prepend(builder as IConfiguration)
            .Select(configuration => configuration?[HostDefaults.EnvironmentKey]).FirstOrDefault(name => name is not null)
        ?? Environment.GetEnvironmentVariable("DOTNET_ENVIRONMENT") ?? Environment.GetEnvironmentVariable("ASPNETCORE_ENVIRONMENT");
}
