using System.Diagnostics;
using System.Diagnostics.Metrics;
using Lutra.Recipes.Stores;

namespace Lutra.Recipes.Diagnostics;

/// <summary>
/// Spans and durations of calls, named as OpenTelemetry's conventions for database clients say. Costs nothing while nobody listens.
/// </summary>
/// <param name="source">Its name is also that of the meter.</param>
/// <param name="kind">Client, or internal for a store inside the process.</param>
internal sealed class StoreDiagnostics(ActivitySource source, ActivityKind kind)
{
    private const string SystemName = "lutra";
    private const string MethodSuffix = "Async";
    private const string Suppressed = "Lutra.Suppressed";

    private static readonly InstrumentAdvice<double> Buckets = new() { HistogramBucketBoundaries = [0.001, 0.005, 0.01, 0.05, 0.1, 0.5, 1, 5, 10] };

    private readonly Histogram<double> duration = new Meter(source.Name).CreateHistogram("db.client.operation.duration", "s", "Duration of database client operations.", null, Buckets);

    public static StoreDiagnostics Client { get; } = new(new ActivitySource("Lutra.Client"), ActivityKind.Client);

    public static StoreDiagnostics Node { get; } = new(new ActivitySource("Lutra.Node"), ActivityKind.Internal);

    public ActivitySource Source => source;

    public bool IsEnabled => (source.HasListeners() || duration.Enabled) && Activity.Current?.OperationName != Suppressed;

    public static StoreDiagnostics Of(ILutraClient store) => store is IEmbeddedStore ? Node : Client;

    /// <summary>
    /// Leaves the calls of a background loop out of traces and metrics until the result is disposed. It is a span that is not sampled, so
    /// HTTP clients and servers that follow their parent's decision record nothing either.
    /// </summary>
    public static Activity Suppress() =>
        new Activity(Suppressed).SetParentId(ActivityTraceId.CreateRandom(), ActivitySpanId.CreateRandom()).Start();

    /// <summary>Runs a call in a span of its own and measures it.</summary>
    /// <param name="method">The called method, such as "PutAsync", which names the operation.</param>
    /// <param name="call">Gets a place to note who served it.</param>
    public async ValueTask<T> RunAsync<T>(string method, Func<CallTarget, ValueTask<T>> call)
    {
        var operation = method.EndsWith(MethodSuffix, StringComparison.Ordinal) ? method[..^MethodSuffix.Length] : method;
        using var span = source.StartActivity(operation, kind);
        var target = new CallTarget { Span = span };
        var began = Stopwatch.GetTimestamp();
        string? error = null;
        try
        {
            return await call(target).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            error = failure is LutraException refused ? refused.Error.ToString() : failure.GetType().FullName!;
            span?.SetStatus(ActivityStatusCode.Error, failure.Message);
            throw;
        }
        finally
        {
            var tags = new TagList { { "db.system.name", SystemName }, { "db.operation.name", operation } };
            if (target.Server is { } address)
            {
                tags.Add("server.address", address.Host);
                tags.Add("server.port", address.Port);
            }

            if (error is not null)
                tags.Add("error.type", error);
            foreach (var tag in tags)
                span?.SetTag(tag.Key, tag.Value);
            span?.SetTag("lutra.leader", target.Leader);
            duration.Record(Stopwatch.GetElapsedTime(began).TotalSeconds, tags);
        }
    }
}

/// <summary>Who served a call.</summary>
internal sealed class CallTarget
{
    /// <summary>The span of the call, if it is traced.</summary>
    public Activity? Span { get; init; }

    /// <summary>The server that was called last.</summary>
    public Uri? Server { get; set; }

    /// <summary>The label of the node that led the cluster.</summary>
    public string? Leader { get; set; }
}
