using System.Text;
using Lutra.Protocol.Cluster;
using Lutra.Protocol.Json;
using Lutra.Server.Calls;
using Lutra.Server.Calls.Auth;
using Lutra.Server.Calls.Errors;
using Lutra.Server.Rest.Replies;
using Microsoft.AspNetCore.Http;

namespace Lutra.Server.Rest.Health;

/// <summary>Health checks with the paths, parameters and answers of etcd's.</summary>
internal static class HealthRoutes
{
    public static RestRoute[] All =>
    [
        RestRoute.Get("/health", RequiredAccess.None, GetHealthAsync) with { Audience = Audience.Monitoring },
        RestRoute.Get("/livez", RequiredAccess.None, GetLivenessAsync) with { Audience = Audience.Monitoring },
        RestRoute.Get("/livez/{check}", RequiredAccess.None, GetLivenessAsync) with { Audience = Audience.Monitoring },
        RestRoute.Get("/readyz", RequiredAccess.None, GetReadinessAsync) with { Audience = Audience.Monitoring },
        RestRoute.Get("/readyz/{check}", RequiredAccess.None, GetReadinessAsync) with { Audience = Audience.Monitoring },
    ];

    /// <summary>
    /// <c>?serializable=true</c> is a liveness check; <c>?exclude=NOSPACE</c> ignores a full disk and alarms of that name.
    /// </summary>
    private static async Task GetHealthAsync(RestCall call)
    {
        var query = call.ParseQuery(["serializable", "exclude"], repeatable: "exclude", ignoresUnknown: true);
        var local = query.Flag("serializable");
        var excluded = query.Texts("exclude").ToHashSet(StringComparer.Ordinal);
        var check = new ReadinessCheck("health", stop => FindFaultAsync(call, local, excluded, stop));
        var fault = await call.Api.Health.RunAsync(local ? call.Api.Health.AsLiveness(check) : check, call.Aborted);
        if (fault is not null)
            call.Http.Response.StatusCode = StatusCodes.Status503ServiceUnavailable;
        call.Reply(new HealthReply(fault is null ? "true" : "false", fault ?? ""), LutraJson.Lenient.HealthReply);
    }

    private static async ValueTask<string?> FindFaultAsync(RestCall call, bool local, HashSet<string> excluded, CancellationToken stop)
    {
        if (!local && call.Api.Health.IsDraining)
            return "STOPPING";
        var status = await call.Api.Health.Store.StatusAsync(stop);
        if (status.OutOfSpace && !excluded.Contains(AlarmNames.NoSpace))
            return $"ALARM {AlarmNames.NoSpace}";
        foreach (var alarm in status.Alarms)
        {
            if (AlarmKindNames.Of(alarm.Kind) is var name && !excluded.Contains(name))
                return $"ALARM {name}";
        }

        if (!local && status.IsDiskStalled)
            return "DISK STALLED";
        if (!local && status.LeaderLabel is null)
            return "RAFT NO LEADER";
        try
        {
            return await call.Api.Health.LookAsync(local ? Consistency.Local : Consistency.Linearizable, stop);
        }
        catch (LutraException refused) when (!local || !call.Api.Health.IsNodeRunning)
        {
            return $"RANGE ERROR:{refused.Message.ReplaceLineEndings(" ")}";
        }
    }

    private static Task GetLivenessAsync(RestCall call) => ProbeAsync(call, "livez", call.Api.Health.Live);

    private static Task GetReadinessAsync(RestCall call) => ProbeAsync(call, "readyz", call.Api.Health.Ready);

    /// <summary>Runs all checks, or the one in the path. <c>?verbose</c> lists them all; a failure always does.</summary>
    private static async Task ProbeAsync(RestCall call, string name, IReadOnlyList<ReadinessCheck> checks)
    {
        var query = call.ParseQuery(["verbose", "exclude"], repeatable: "exclude", ignoresUnknown: true);
        var verbose = query.Flag("verbose");
        var excluded = query.Texts("exclude").Where(one => one.Length > 0).ToHashSet(StringComparer.Ordinal);
        if (call.Path.First is { IsEmpty: false } path)
        {
            checks = checks.Where(check => path.Span.SequenceEqual(check.Name)).ToArray();
            if (checks.Count == 0)
                throw new RefusedException(Problem.NoSuchPath);
        }

        var lines = new StringBuilder();
        var failed = false;
        foreach (var check in checks)
        {
            if (excluded.Remove(check.Name))
            {
                lines.Append($"[+]{check.Name} excluded: ok\n");
                continue;
            }

            var fault = await call.Api.Health.RunAsync(check, call.Aborted);
            failed |= fault is not null;
            lines.Append(fault is null ? $"[+]{check.Name} ok\n" : $"[-]{check.Name} failed: {fault}\n");
        }

        foreach (var unknown in excluded.Order(StringComparer.Ordinal))
            lines.Append($"warn: there is no check {unknown} to exclude\n");
        var text = failed ? $"{lines}{name} check failed\n" : verbose ? $"{lines}ok\n" : "ok\n";
        call.Http.Response.StatusCode = failed ? StatusCodes.Status503ServiceUnavailable : StatusCodes.Status200OK;
        RestOutput.Send(call.Http.Response, "text/plain; charset=utf-8", Encoding.UTF8.GetBytes(text));
    }
}
