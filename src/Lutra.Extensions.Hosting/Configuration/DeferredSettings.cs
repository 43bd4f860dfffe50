using Microsoft.Extensions.Configuration;

namespace Lutra.Extensions.Hosting.Configuration;

/// <summary>Settings of a store that exists only once the host is built. Until then, this keeps their place among the providers.</summary>
internal sealed class DeferredSettings : IDisposable
{
    private readonly ConfigurationManager place = new();
    private readonly string prefix;
    private readonly LutraConfigurationOptions options;

    public DeferredSettings(IConfigurationBuilder configuration, string prefix, LutraConfigurationOptions options)
    {
        (this.prefix, this.options) = (prefix, options);
        configuration.AddConfiguration(place);
    }

    public void ReadFrom(ILutraClient store) =>
        place.Sources.Add(new LutraConfigurationSource(_ => store, OwnsStore: false, prefix, options) { AwaitsHost = true });

    public void Dispose() => place.Dispose();
}
