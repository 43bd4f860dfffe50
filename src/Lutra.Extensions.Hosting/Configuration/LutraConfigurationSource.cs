using Microsoft.Extensions.Configuration;

namespace Lutra.Extensions.Hosting.Configuration;

internal sealed record LutraConfigurationSource(Func<ILutraClient> Open, bool OwnsStore, string Prefix, LutraConfigurationOptions Options)
    : IConfigurationSource
{
    public IConfigurationProvider Build(IConfigurationBuilder builder) => new LutraConfigurationProvider(this);
}
