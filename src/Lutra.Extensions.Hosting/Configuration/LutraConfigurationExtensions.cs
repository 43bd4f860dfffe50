using Lutra;
using Lutra.Client;
using Lutra.Extensions.Hosting.Configuration;

namespace Microsoft.Extensions.Configuration;

/// <summary>Adds keys of a store to the configuration.</summary>
public static class LutraConfigurationExtensions
{
    /// <summary>
    /// Adds all keys with a prefix: <c>shop/Mail/Host</c> becomes <c>Mail:Host</c> for the prefix <c>shop/</c> or <c>shop</c>. Reads them at
    /// once.
    /// </summary>
    /// <param name="endpoints">The servers, such as <c>db1:2379,db2:2379</c>.</param>
    /// <param name="optional">Start without these keys if there are none, or no server answers.</param>
    /// <param name="reloadOnChange">Follow changes, for <c>IOptionsMonitor</c> and other readers of the configuration.</param>
    /// <exception cref="LutraException">The keys are not optional, and are missing or cannot be read.</exception>
    public static IConfigurationBuilder AddLutra(
        this IConfigurationBuilder builder, string endpoints, string prefix, bool optional = false, bool reloadOnChange = false) =>
        builder.AddLutra(endpoints, prefix, new LutraConfigurationOptions { Optional = optional, ReloadOnChange = reloadOnChange });

    /// <summary>
    /// Adds keys of a store that the caller owns, such as a client with TLS and credentials. See <see cref="AddLutra(IConfigurationBuilder,
    /// string, string, bool, bool)"/>.
    /// </summary>
    /// <exception cref="LutraException">The keys are not optional, and are missing or cannot be read.</exception>
    public static IConfigurationBuilder AddLutra(
        this IConfigurationBuilder builder, ILutraClient store, string prefix, bool optional = false, bool reloadOnChange = false) =>
        builder.AddLutra(store, prefix, new LutraConfigurationOptions { Optional = optional, ReloadOnChange = reloadOnChange });

    /// <summary>Adds all keys with a prefix, and decrypts the secrets among them with the private keys of the options.</summary>
    /// <exception cref="LutraException">The keys are not optional and cannot be read, or a secret cannot be decrypted.</exception>
    public static IConfigurationBuilder AddLutra(
        this IConfigurationBuilder builder, string endpoints, string prefix, LutraConfigurationOptions options) =>
        builder.Add(new LutraConfigurationSource(
            log => new LutraClient(new() { Endpoints = Endpoints.ParseList(endpoints), OnFailureReport = log }),
            OwnsStore: true, prefix, options));

    /// <summary>Adds keys of a store that the caller owns, and decrypts the secrets among them.</summary>
    /// <exception cref="LutraException">The keys are not optional and cannot be read, or a secret cannot be decrypted.</exception>
    public static IConfigurationBuilder AddLutra(
        this IConfigurationBuilder builder, ILutraClient store, string prefix, LutraConfigurationOptions options) =>
        builder.Add(new LutraConfigurationSource(_ => store, OwnsStore: false, prefix, options));
}
