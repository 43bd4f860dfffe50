using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using Lutra.Cli.Output;
using static Lutra.Cli.Commands.Bench.BenchNumbers;

namespace Lutra.Cli.Commands.Bench.Kubernetes.Results;

/// <param name="ValueBytes">The size of all values but those of events.</param>
internal sealed record FillResult(long Reused, long Written, long ValueBytes, TimeSpan Elapsed);

/// <summary>Writes the results as text or JSON.</summary>
internal static class KubernetesReport
{
    public static string Line(FillResult fill) => string.Create(
        CultureInfo.InvariantCulture,
        $"Wrote {Plural.Of(fill.Written, "object")} and reused {fill.Reused} in {fill.Elapsed.TotalSeconds:0.0} s. Their values have {fill.ValueBytes / 1e6:0.0} MB without events.");

    public static string Line(Interval interval) => $"{Whole((long)Math.Round(interval.End.TotalSeconds))} s: " + (interval.Writes == 0
        ? "no write was acknowledged"
        : $"{Plural.Of(interval.Writes, "write")}, p99 {Millis(interval.P99Micros)}, max {Millis(interval.MaxMicros)}");

    public static void Write(ResultWriter writer, KubernetesResult result)
    {
        var measured = result.Measured;
        writer.Rows(
            ["request", "count", "p50", "p99", "p99.9", "max"],
            Timed(measured).Select(each => (IReadOnlyList<string>)
                [each.Name.Replace('_', ' '), Whole(each.Times.Count), .. ((double[])[0.5, 0.99, 0.999]).Select(share => Millis(each.Times.Percentile(share))), Millis(each.Times.MaxMicros)]));
        writer.Rows(
            ["objective", "result", "limit", "met"],
            result.Objectives.Select(each => (IReadOnlyList<string>)
                [each.Name, each.Value is { } value ? Amount(each, value) : "-", Amount(each, each.Limit), each.IsMet is { } isMet ? (isMet ? "yes" : "no") : "not measured"]));
        foreach (var line in Summary(result))
            Console.Out.WriteLine(line);
    }

    /// <param name="result">Null if the store was only filled.</param>
    public static JsonObject Json(KubernetesPlan plan, FillResult fill, KubernetesResult? result)
    {
        var json = new JsonObject
        {
            ["workload"] = "kubernetes",
            ["profile"] = plan.IsBusy ? "busy" : "idle",
            ["nodes"] = plan.Nodes,
            ["pods"] = plan.Pods,
            ["api_servers"] = plan.ApiServers,
            ["round_seconds"] = plan.Round.TotalSeconds,
            ["fill"] = new JsonObject { ["written"] = fill.Written, ["reused"] = fill.Reused, ["value_bytes"] = fill.ValueBytes, ["seconds"] = Seconds(fill.Elapsed) },
        };
        if (result is null)
            return json;
        var measured = result.Measured;
        json["met"] = result.IsMet;
        json["ended_by"] = result.EndedBy;
        json["seconds"] = Seconds(result.Elapsed);
        json["objectives"] = Members(result.Objectives, each => each.Id, each => new JsonObject
        {
            [each.IsTime ? "micros" : "count"] = each.Value,
            ["limit"] = each.Limit,
            ["met"] = each.IsMet,
        });
        json["requests"] = Members(Timed(measured), each => each.Name, each => Json(each.Times));
        json["counts"] = Members(Enum.GetValues<Tally>(), NameOf, tally => measured[tally]);
        json["events_expired"] = result.EventsExpired;
        json["longest_stall_micros"] = (long)measured.LongestStall.TotalMicroseconds;
        json["last_retry"] = measured.LastRetry;
        json["faults"] = new JsonArray([.. measured.Faults.Select(fault => (JsonNode)fault)]);
        json["intervals"] = new JsonArray([.. result.Intervals.Select(each =>
            new JsonObject { ["end_seconds"] = Seconds(each.End), ["writes"] = each.Writes, ["p99_micros"] = each.P99Micros, ["max_micros"] = each.MaxMicros })]);
        json["store"] = new JsonObject { ["version"] = result.Version.Text, ["bytes"] = result.StoreBytes };
        json["generator"] = new JsonObject { ["cpu_seconds"] = Seconds(result.Cpu), ["lag"] = Json(result.Lag) };
        return json;
    }

    public static IEnumerable<string> Summary(KubernetesResult result)
    {
        var (measured, seconds) = (result.Measured, Math.Max(result.Elapsed.TotalSeconds, 0.001));
        yield return string.Create(
            CultureInfo.InvariantCulture,
            $"{measured[Tally.Writes] / seconds:0} writes/s ({measured[Tally.BytesWritten] / seconds / 1e6:0.0} MB/s) for {seconds:0.0} s; {Plural.Of(measured[Tally.WatchEvents], "watch event")} and {measured[Tally.BytesListed] / 1e6:0} MB of lists were checked.");
        if (result.EventsExpired > 0)
            yield return $"{Plural.Of(result.EventsExpired.Value, "event")} expired.";
        yield return $"{Plural.Of(measured[Tally.LeaderChanges], "change")} of leader, {Plural.Of(measured[Tally.Retries], "retry", "retries")}, "
            + $"{Plural.Of(measured[Tally.WatchesResumed], "watch", "watches")} resumed; writes stalled for at most {Millis((long)measured.LongestStall.TotalMicroseconds)}.";
        if (measured.LastRetry is { } reason)
            yield return $"The last retry: {reason}";
        if (measured[RequestKind.Compaction].Count == 0)
            yield return "The run included no compaction, so it says little about a longer one.";
        if (!result.Version.HasProgress)
            yield return $"Kubernetes requests no progress notifications from etcd {result.Version.Text}, so the wait for a fresh cache was not measured.";
        yield return string.Create(
            CultureInfo.InvariantCulture, $"The generator used {result.Cpu.TotalSeconds / seconds:0.00} cores and started 99 % of the requests within {Millis(result.Lag.Percentile(0.99))}.");
        if (result.HasGeneratorLagged)
            yield return "The generator fell behind its schedule, and the times include its delay. Run it on a machine of its own.";
        foreach (var fault in measured.Faults)
            yield return $"Wrong: {fault}.";
        if (result.EndedBy is { } cause)
            yield return $"The run ended early: {cause}";
        yield return result.IsMet ? "The objectives were met." : "The objectives were not met.";
    }

    private static IEnumerable<(string Name, LatencyHistogram Times)> Timed(Measurements measured) =>
        Enum.GetValues<RequestKind>().Where(kind => measured[kind].Count > 0).Select(kind => (NameOf(kind), measured[kind]));

    private static string NameOf<T>(T value)
        where T : struct, Enum => JsonNamingPolicy.SnakeCaseLower.ConvertName(value.ToString());

    private static string Amount(Objective objective, long amount) => objective.IsTime ? Millis(amount) : Whole(amount);

    private static double Seconds(TimeSpan time) => Math.Round(time.TotalSeconds, 3);

    private static JsonObject Members<T>(IEnumerable<T> items, Func<T, string> name, Func<T, JsonNode?> value) => new(items.Select(item => KeyValuePair.Create(name(item), value(item))));

    private static JsonObject Json(LatencyHistogram times) => new()
    {
        ["count"] = times.Count,
        ["p50_micros"] = times.Percentile(0.5),
        ["p90_micros"] = times.Percentile(0.9),
        ["p99_micros"] = times.Percentile(0.99),
        ["p999_micros"] = times.Percentile(0.999),
        ["max_micros"] = times.MaxMicros,
    };
}
