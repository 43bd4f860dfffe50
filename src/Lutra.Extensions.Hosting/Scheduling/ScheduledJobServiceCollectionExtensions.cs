using System.Diagnostics.CodeAnalysis;
using Lutra;
using Lutra.Extensions.Hosting;
using Lutra.Extensions.Hosting.Leaders;
using Lutra.Extensions.Hosting.Scheduling;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Registers jobs that run on a schedule, once for all processes of a cluster.</summary>
public static class ScheduledJobServiceCollectionExtensions
{
    private const DynamicallyAccessedMemberTypes Constructors = DynamicallyAccessedMemberTypes.PublicConstructors;

    /// <summary>
    /// Runs <typeparamref name="TJob"/> in one process whenever a cron expression is due, by the host's <see cref="TimeProvider"/>. The
    /// store remembers the runs, so a restart neither repeats nor loses one. Each attempt has a new instance and its own scope.
    /// </summary>
    /// <param name="name">Such as <c>jobs/cleanup</c>. It begins the job's keys, and is the same in all processes.</param>
    /// <param name="cron">Five fields, such as <c>0 3 * * *</c>; six, beginning with the seconds; or a macro such as <c>@daily</c>.</param>
    /// <exception cref="ArgumentException">The name is empty or taken, the schedule is invalid, or an option is out of range.</exception>
    public static IServiceCollection AddScheduledJob<[DynamicallyAccessedMembers(Constructors)] TJob>(
        this IServiceCollection services, string name, string cron, Action<ScheduledJobOptions>? configure = null)
        where TJob : class, IScheduledJob
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(cron);
        var options = OptionsOf(name, configure);
        try
        {
            return Add<TJob>(services, name, new CronSchedule(cron, options.TimeZone), options);
        }
        catch (Exception invalid) when (invalid is FormatException or Cronos.MissingSeedException)
        {
            var reason = invalid is FormatException ? invalid.Message : "H, for a random time, is not supported.";
            throw new ArgumentException($"The job '{name}' cannot use the cron expression '{cron}'. {reason}", nameof(cron), invalid);
        }
    }

    /// <summary>
    /// Runs <typeparamref name="TJob"/> in one process when it is first deployed, and from then on at an interval, by the host's
    /// <see cref="TimeProvider"/>. The store remembers the runs, so a restart neither repeats nor loses one.
    /// </summary>
    /// <param name="name">Such as <c>jobs/cleanup</c>. It begins the job's keys, and is the same in all processes.</param>
    /// <param name="interval">From one due time to the next; from a second to ten years.</param>
    /// <exception cref="ArgumentException">The name is empty or taken, or the interval or an option is out of range.</exception>
    public static IServiceCollection AddScheduledJob<[DynamicallyAccessedMembers(Constructors)] TJob>(
        this IServiceCollection services, string name, TimeSpan interval, Action<ScheduledJobOptions>? configure = null)
        where TJob : class, IScheduledJob
    {
        var options = OptionsOf(name, configure);
        if (interval is { TotalSeconds: < 1 } or { TotalDays: > 3653 })
            throw new ArgumentException($"The job '{name}' needs an interval from a second to ten years.", nameof(interval));
        if (!options.TimeZone.Equals(TimeZoneInfo.Utc))
            throw new ArgumentException($"The job '{name}' has an interval, but a time zone needs a cron expression.", nameof(configure));
        return Add<TJob>(services, name, new IntervalSchedule(interval), options);
    }

    private static ScheduledJobOptions OptionsOf(string name, Action<ScheduledJobOptions>? configure)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        var options = new ScheduledJobOptions();
        configure?.Invoke(options);
        return options.Fault is { } fault ? throw new ArgumentException($"The job '{name}' needs {fault}.", nameof(configure)) : options;
    }

    private static IServiceCollection Add<[DynamicallyAccessedMembers(Constructors)] TJob>(
        IServiceCollection services, string name, Schedule schedule, ScheduledJobOptions options)
        where TJob : class, IScheduledJob
    {
        // Two jobs with one name would be candidates in one election, and only one of them would ever run.
        var registration = new Registration(name, options.Store);
        if (services.Any(each => each.ServiceType == typeof(Registration) && registration.Equals(each.ImplementationInstance)))
            throw new ArgumentException($"There is already a job named '{name}'.", nameof(name));
        services.AddSingleton(registration).TryAddScoped<TJob>();
        services.TryAddSingleton(provider => new LeaderServiceFailures(provider.GetTime()));
        return services.AddSingleton<IHostedService>(provider =>
        {
            var logger = provider.Isolate(provider.GetRequiredService<ILogger<TJob>>());
            var key = provider.Qualify(options.Store, name);
            var scheduler = new JobScheduler(provider, typeof(TJob), key, schedule, options, logger);
            var election = new LeaderServiceOptions { Store = options.Store, TimeToLive = options.TimeToLive };
            return new LeaderServiceHost(provider, key, election, _ => scheduler, logger);
        });
    }

    private sealed record Registration(string Name, string? Store);
}
