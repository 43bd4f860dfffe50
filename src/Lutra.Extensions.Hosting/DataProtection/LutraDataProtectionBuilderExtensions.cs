using Lutra;
using Lutra.Extensions.Hosting;
using Lutra.Extensions.Hosting.DataProtection;
using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Microsoft.AspNetCore.DataProtection;

/// <summary>Keeps data protection keys in a store.</summary>
public static class LutraDataProtectionBuilderExtensions
{
    /// <summary>
    /// Keeps the key ring in the store, so that all replicas can read each other's cookies and tokens. The keys are not encrypted unless
    /// one of the <c>ProtectKeysWith…</c> methods is called, too.
    /// </summary>
    /// <param name="store">The service key of the <see cref="ILutraClient"/>; null: the one without a key.</param>
    /// <param name="prefix">Programs that share keys use the same. Null: "data-protection/" below the application's prefix.</param>
    public static IDataProtectionBuilder PersistKeysToLutra(
        this IDataProtectionBuilder builder, string? store = null, string? prefix = null)
    {
        var preload = new KeyRingPreload();
        builder.Services.AddSingleton<IHostedService>(preload).CheckAtStart(provider => PrefixIn(provider));
        builder.Services.AddOptions<KeyManagementOptions>().Configure<IServiceProvider>((options, provider) =>
            options.XmlRepository = new LutraXmlRepository(provider.GetStore(store), PrefixIn(provider), preload, options));
        return builder;

        string PrefixIn(IServiceProvider provider) => provider.PrefixOf(store, prefix, "data-protection/");
    }
}
