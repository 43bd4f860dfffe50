using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Json.Serialization;
using Lutra;
using Lutra.Extensions.Hosting;
using Lutra.Extensions.Hosting.StateMachines;
using Lutra.Recipes.StateMachines.Json;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Registers replicated state machines.</summary>
public static class StateMachineServiceCollectionExtensions
{
    /// <summary>
    /// Registers a <see cref="Replicated{TState, TCommand, TResult}"/>, also with its prefix as the service key. It begins to load when the
    /// host starts, and calls wait for that. Its problems are logged as errors, and appear in the store's health check. It takes a
    /// snapshot when the host stops.
    /// </summary>
    /// <param name="prefix">Where its log and snapshots are stored, such as <c>seats/</c>. Nothing else may write there.</param>
    /// <param name="store">The service key of the <see cref="ILutraClient"/>; null: the one without a key.</param>
    [RequiresUnreferencedCode(JsonExtensions.NeedsReflection), RequiresDynamicCode(JsonExtensions.NeedsReflection)]
    public static IServiceCollection AddStateMachine<TState, TCommand, TResult>(
        this IServiceCollection services, string prefix, Action<StateMachineOptions>? configure = null, string? store = null)
        where TState : class, IStateMachine<TCommand, TResult>, new() =>
        Add<TState, TCommand, TResult>(services, prefix, StateJson.Reflected, configure, store);

    /// <param name="json">A source-generated context with the types of the state and the command, for trimming and Native AOT.</param>
    /// <inheritdoc cref="AddStateMachine{TState, TCommand, TResult}(IServiceCollection, string, Action{StateMachineOptions}, string)"/>
    public static IServiceCollection AddStateMachine<TState, TCommand, TResult>(
        this IServiceCollection services, string prefix, JsonSerializerContext json, Action<StateMachineOptions>? configure = null,
        string? store = null)
        where TState : class, IStateMachine<TCommand, TResult>, new() =>
        Add<TState, TCommand, TResult>(services, prefix, json.Options, configure, store);

    private static IServiceCollection Add<TState, TCommand, TResult>(
        IServiceCollection services, string prefix, JsonSerializerOptions json, Action<StateMachineOptions>? configure, string? store)
        where TState : class, IStateMachine<TCommand, TResult>, new()
    {
        ArgumentException.ThrowIfNullOrEmpty(prefix);
        services.AddKeyedSingleton(prefix, (provider, _) =>
            new Replicated<TState, TCommand, TResult>(provider.GetStore(store), prefix, json, OptionsOf<TState>(provider, configure)));
        services.TryAddSingleton(Resolve);
        services.AddSingleton(provider => new HostedStateMachine(store, Resolve(provider).Status, Resolve(provider).FinalSnapshot));
        services.TryAddEnumerable(ServiceDescriptor.Singleton<IHostedService, StateMachineStarter>());
        if (!services.Any(service => service.ServiceType == typeof(StateMachineStopper)))
        {
            // Hosted services stop in reverse order.
            services.AddSingleton<StateMachineStopper>()
                .Insert(0, ServiceDescriptor.Singleton<IHostedService>(provider => provider.GetRequiredService<StateMachineStopper>()));
        }

        return services;

        Replicated<TState, TCommand, TResult> Resolve(IServiceProvider provider) =>
            provider.GetRequiredKeyedService<Replicated<TState, TCommand, TResult>>(prefix);
    }

    private static StateMachineOptions OptionsOf<TState>(IServiceProvider provider, Action<StateMachineOptions>? configure)
    {
        var options = new StateMachineOptions { Time = provider.GetTime() };
        configure?.Invoke(options);
        if (provider.GetService<ILogger<TState>>() is { } sink)
        {
            var logger = provider.Isolate(sink);
            options.OnProblem = (problem => logger.StateMachineProblem(problem.InnerException, problem.Message)) + options.OnProblem;
            options.OnWarning = (warning => logger.StateMachineWarning(warning.InnerException, warning.Message)) + options.OnWarning;
        }

        return options;
    }
}
