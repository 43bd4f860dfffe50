using System.Collections.Concurrent;
using Lutra.Extensions.Tests.Support;
using Lutra.Recipes.StateMachines.Copy;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;

namespace Lutra.Extensions.Tests.StateMachines;

/// <summary>A host with one release of <see cref="Hall"/>. It takes no timed snapshots by default. Disposing it is like a kill.</summary>
internal abstract class HallHost(ILutraClient store) : IAsyncDisposable
{
    private readonly CuttableClient client = new(store);
    private IHost host = null!;

    public ConcurrentQueue<string> Problems { get; } = [];

    public ConcurrentQueue<string> Warnings { get; } = [];

    public CopyStatus Status { get; private set; } = null!;

    /// <summary>While set, the host cannot reach the store.</summary>
    public bool IsCut
    {
        get => client.IsCut;
        set => client.IsCut = value;
    }

    /// <summary>For a host that must wait for a running senior, however busy the machine is.</summary>
    public static void Patient(StateMachineOptions options) => options.ResponseTime = TimeSpan.FromMinutes(1);

    /// <summary>For a host that would wait for an earlier one in vain.</summary>
    public static void Hasty(StateMachineOptions options) => options.ResponseTime = TimeSpan.FromMilliseconds(30);

    public static void Timed(StateMachineOptions options) => options.SnapshotAfter = TimeSpan.FromMilliseconds(5);

    public static async Task<HallHost> StartAsync<T>(
        ILutraClient store, string prefix, Action<StateMachineOptions>[] settings, Action<IServiceCollection>? configure = null)
        where T : Hall, new()
    {
        var started = new Release<T>(store);
        var builder = Hosts.Create();
        builder.Services.AddSingleton<ILutraClient>(started.client).AddHealthChecks().AddLutra(timeout: TimeSpan.FromMinutes(1));
        builder.Services.Configure<HostOptions>(options => options.ShutdownTimeout = Timeout.InfiniteTimeSpan);
        builder.Services.AddStateMachine<T, Purchase, Ticket>(prefix, options =>
        {
            options.SnapshotAfter = Timeout.InfiniteTimeSpan;
            options.OnProblem = problem => started.Problems.Enqueue(problem.Message);
            options.OnWarning = warning => started.Warnings.Enqueue(warning.Message);
            Array.ForEach(settings, setting => setting(options));
        });
        configure?.Invoke(builder.Services);
        started.host = builder.Build();
        started.Status = started.host.Services.GetRequiredService<Replicated<T, Purchase, Ticket>>().Status;
        await started.host.StartAsync();
        await started.TicketsAsync();
        return started;
    }

    /// <returns>Null if <c>Apply</c> threw.</returns>
    public abstract Task<Ticket?> SellAsync(int customer);

    public abstract Task<Dictionary<int, Ticket>> TicketsAsync();

    public abstract Task EnableVersionAsync(int version);

    public async Task<HealthStatus> HealthAsync() =>
        (await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Status;

    public async Task StopAsync(CancellationToken timeout = default)
    {
        await host.StopAsync(timeout);
        await ((IAsyncDisposable)host).DisposeAsync();
    }

    public ValueTask DisposeAsync()
    {
        IsCut = true;
        Status.Close();
        return ((IAsyncDisposable)host).DisposeAsync();
    }

    private sealed class Release<T>(ILutraClient store) : HallHost(store)
        where T : Hall, new()
    {
        private Replicated<T, Purchase, Ticket> Copy => host.Services.GetRequiredService<Replicated<T, Purchase, Ticket>>();

        public override async Task<Ticket?> SellAsync(int customer)
        {
            try
            {
                return await Copy.SubmitAsync(new(customer, typeof(T) == typeof(NeedsEmailHall) ? "ann@example.org" : null));
            }
            catch (InvalidOperationException)
            {
                return null;
            }
        }

        public override Task<Dictionary<int, Ticket>> TicketsAsync() => Copy.ReadAsync(hall => hall.Tickets.ToDictionary()).AsTask();

        public override Task EnableVersionAsync(int version) => Copy.EnableVersionAsync(version).AsTask();
    }
}
