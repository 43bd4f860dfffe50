using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Lutra.Hosting;
using Lutra.Protocol.Operators;
using Lutra.Server.Doctor;
using Lutra.Server.Logging;
using Microsoft.Extensions.Logging;

namespace Lutra.Extensions.Node;

/// <summary>Passes what a hosted node finds in itself to a gauge and to the health check. Runs the check unless a server does.</summary>
internal sealed class NodeFindings : IAsyncDisposable
{
    private readonly SelfCheck check;
    private readonly bool ownsCheck;
    private readonly Meter meter;

    // A finding that has cleared is reported as 0, because some exporters repeat the last value of a series that has ended.
    private readonly ConcurrentDictionary<(string Code, FindingLevel Level), bool> reported = new();

    /// <param name="host">Has started.</param>
    public NodeFindings(LutraHost host, ILoggerFactory logging)
    {
        var logger = new QueuedLogging(new PrintableLogging(logging), host.Node).CreateLogger("Lutra.Node");
        ownsCheck = host.ServerCheck is null;
        check = host.ServerCheck ?? new SelfCheck(host.Node, logger);
        meter = new Meter(new MeterOptions("Lutra.Node") { Tags = [new("lutra.node", host.Node.Options.Label)] });
        meter.CreateObservableGauge("lutra.node.findings", Measure, "{finding}", "The current findings of this node's own checks.");
    }

    /// <summary>The faults that the last check found, for the health check. Thread-safe.</summary>
    public IEnumerable<string> Warnings => check.Faults.Select(fault => $"{fault.Text} {fault.Advice} {fault.Command}".TrimEnd());

    public ValueTask DisposeAsync()
    {
        meter.Dispose();
        return ownsCheck ? check.DisposeAsync() : ValueTask.CompletedTask;
    }

    private IEnumerable<Measurement<int>> Measure()
    {
        var current = check.Findings.ToLookup(finding => (finding.Code, finding.Level));
        foreach (var kind in current)
            reported.TryAdd(kind.Key, true);
        return reported.Keys.Select(kind => new Measurement<int>(
            current[kind].Count(), new("code", kind.Code), new("level", kind.Level.ToString().ToLowerInvariant())));
    }
}
