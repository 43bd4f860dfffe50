using Lutra.Recipes.Json;
using Microsoft.Extensions.DependencyInjection;

namespace Lutra.Extensions.Hosting;

/// <summary>Finds the store that a service was asked to use.</summary>
internal static class StoreLookup
{
    /// <param name="store">The service key of an <see cref="ILutraClient"/>; null: the one without a key.</param>
    public static ILutraClient GetStore(this IServiceProvider services, string? store) =>
        store is null ? services.GetRequiredService<ILutraClient>() : services.GetRequiredKeyedService<ILutraClient>(store);

    /// <summary>Gives a store the options of <c>AddLutraJson</c>, if the host has any.</summary>
    public static ILutraClient WithJson(this IServiceProvider services, ILutraClient store)
    {
        services.GetService<JsonContracts>()?.ChooseFor(store);
        return store;
    }

    public static TimeProvider GetTime(this IServiceProvider services) => services.GetService<TimeProvider>() ?? TimeProvider.System;

    /// <summary>Runs a check before the host starts any service. Its exception fails the start.</summary>
    public static IServiceCollection CheckAtStart(this IServiceCollection services, Action<IServiceProvider> check) =>
        services.AddOptions<StartCheck>().Configure<IServiceProvider>((_, provider) => check(provider)).ValidateOnStart().Services;

    private sealed class StartCheck;
}
