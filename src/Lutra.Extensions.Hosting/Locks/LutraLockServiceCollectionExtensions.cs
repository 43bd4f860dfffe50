using Lutra;
using Lutra.Extensions.Hosting;
using Medallion.Threading;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Registers locks for programs that use DistributedLock.</summary>
public static class LutraLockServiceCollectionExtensions
{
    /// <summary>Adds an <see cref="IDistributedLockProvider"/> with locks in the store, below the application's prefix.</summary>
    /// <param name="store">The service key of the <see cref="ILutraClient"/>; null: the one without a key.</param>
    /// <param name="options">How long a lock outlives a process that crashed.</param>
    public static IServiceCollection AddLutraDistributedLocks(this IServiceCollection services, string? store = null, HoldOptions? options = null) =>
        services.CheckAtStart(provider => provider.GetRequiredService<IDistributedLockProvider>())
            .AddSingleton<IDistributedLockProvider>(provider =>
            {
                provider.Qualify(store, "locks/");
                return new LutraDistributedLockProvider(provider.GetStore(store), options);
            });
}
