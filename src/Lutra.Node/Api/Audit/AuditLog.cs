using Lutra.Abstractions;

namespace Lutra.Node.Api.Audit;

/// <summary>
/// Who did what on this node. Administrative actions and refusals go to the node's log, and requests to the access log. Thread-safe.
/// </summary>
internal sealed class AuditLog
{
    /// <summary>The category of its events in Microsoft.Extensions.Logging.</summary>
    public const string Category = "Lutra.Audit";

    private readonly RepeatedEvents refusals;
    private readonly RepeatedEvents faults;

    public AuditLog(LutraNodeOptions options, Action<NodeEvent>? log)
    {
        Log = log;
        var time = options.Tuning.Time ?? TimeProvider.System;
        refusals = new RepeatedEvents(time, text => Write(NodeEventLevel.Warning, text));
        faults = new RepeatedEvents(time, text => Write(NodeEventLevel.Warning, text));
        if (options.AccessLog is { Length: > 0 } path)
        {
            var file = new RotatingFile(
                path, options.AccessLogMaxBytes, options.AccessLogMaxFiles, text => faults.Count($"{path}: {text}"));
            var append = options.Tuning.AccessLogWriter ?? file.Append;
            Access = new AccessLog(options.AccessLogPrefixes, append, time, text => faults.Count(text));
        }
    }

    public Action<NodeEvent>? Log { get; set; }

    /// <summary>Null unless it is enabled.</summary>
    public AccessLog? Access { get; }

    public void Action(string who, string action) => Write(NodeEventLevel.Information, $"{who}: {action}");

    public void Refusal(AccessRecord request, string outcome, string reason) => refusals.Count(
        $"refused {AuditText.Who(request.User, request.Credential, HostAndPort.Split(request.Address).Host)}: {outcome}",
        $" at {request.Call}: {reason}");

    /// <summary>Writes what is pending, because the process may end.</summary>
    public void Flush()
    {
        Access?.Flush();
        refusals.Flush();
        faults.Flush();
    }

    private void Write(NodeEventLevel level, string text) => Log?.Invoke(new NodeEvent(level, $"Audit: {text}") { IsAudit = true });
}
