using System.Collections.Concurrent;

namespace Lutra.Extensions.Hosting.Leaders;

/// <summary>The leader services and scheduled jobs that keep failing in this process, for the health check. Thread-safe.</summary>
internal sealed class LeaderServiceFailures(TimeProvider time)
{
    // The replicas take turns at failing, so the next failure in this one may come several restart delays later.
    private const int DelaysKept = 10;

    private static readonly TimeSpan KeptMin = TimeSpan.FromMinutes(1);

    private readonly ConcurrentDictionary<string, Series> failures = new();
    private readonly ConcurrentDictionary<(string Name, string? Store), string?> jobs = new();

    public void Add(string name, LeaderServiceOptions options, Exception failure)
    {
        var count = failures.TryGetValue(name, out var earlier) && IsRecent(earlier) ? earlier.Count + 1 : 1;
        failures[name] = new Series(
            options.Store, count, failure.Message, time.GetTimestamp(), KeptMin + (DelaysKept * options.RestartDelay));
    }

    /// <summary>A run has ended without a failure.</summary>
    public void Clear(string name) => failures.TryRemove(name, out _);

    /// <summary>Replaces the warning about a scheduled job, and returns whether it has changed.</summary>
    public bool SetJobWarning(string name, string? store, string? warning)
    {
        var earlier = jobs.GetValueOrDefault((name, store));
        jobs[(name, store)] = warning;
        return warning != earlier;
    }

    /// <param name="store">The service key of the store whose services are asked for.</param>
    public IEnumerable<string> Warnings(string? store) =>
        ServiceWarnings(store).Concat(jobs.Where(each => each.Key.Store == store).Select(each => each.Value).OfType<string>());

    private IEnumerable<string> ServiceWarnings(string? store) =>
        from each in failures
        where each.Value.Store == store && each.Value.Count > 1 && IsRecent(each.Value)
        select $"The leader service '{each.Key}' has failed {each.Value.Count} times in a row: {each.Value.Message}";

    private bool IsRecent(Series series) => time.GetElapsedTime(series.LastAt) < series.Kept;

    private sealed record Series(string? Store, int Count, string Message, long LastAt, TimeSpan Kept);
}
