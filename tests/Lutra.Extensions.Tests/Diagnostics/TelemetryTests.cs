using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.Metrics;
using Lutra.Extensions.Tests.Manual;
using Lutra.Extensions.Tests.StateMachines;
using Lutra.Extensions.Tests.Support;
using Microsoft.Extensions.DependencyInjection;

namespace Lutra.Extensions.Tests.Diagnostics;

/// <summary>What OpenTelemetry receives from the client and the node.</summary>
public sealed class TelemetryTests(RunningStore store)
{
    [Fact]
    public async Task A_trace_goes_from_the_client_to_the_node()
    {
        var spans = new ConcurrentQueue<Activity>();
        using var test = new ActivitySource("test");
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name is "test" or "Lutra.Client" or "Lutra.Node" or "Microsoft.AspNetCore",
            Sample = static (ref _) => ActivitySamplingResult.AllData,
            ActivityStopped = spans.Enqueue,
        };
        ActivitySource.AddActivityListener(listener);
        await using var client = store.Connect();
        ActivityTraceId trace;
        using (var root = test.StartActivity("request")!)
        {
            trace = root.TraceId;
            await client.PutAsync("telemetry/trace", "otter");
            await store.Node.PutAsync("telemetry/expiring", "otter", TimeSpan.FromMinutes(1));
            await Assert.ThrowsAsync<LutraException>(async () => await client.RangeAsync(new RangeOperation(KeyRange.All, Revision: new Revision(long.MaxValue))));
        }

        var ours = spans.Where(span => span.TraceId == trace).ToArray();
        var put = Assert.Single(ours, span => span.Source.Name == "Lutra.Client" && span.OperationName == "Put");
        Assert.Equal(ActivityKind.Client, put.Kind);
        Assert.Equal("lutra", put.GetTagItem("db.system.name"));
        Assert.Equal("Put", put.GetTagItem("db.operation.name"));
        Assert.Equal($"localhost:{put.GetTagItem("server.port")}", store.Address);
        var applied = Assert.Single(ours, span => span.Source.Name == "Lutra.Node" && span.OperationName == "Put");
        Assert.Equal("1", applied.GetTagItem("lutra.leader"));
        Assert.Single(ours, span => span.Source.Name == "Lutra.Node" && span.OperationName == "PutExpiring");
        var refused = Assert.Single(ours, span => span.Source.Name == "Lutra.Client" && span.OperationName == "Range");
        Assert.Equal((ActivityStatusCode.Error, "FutureRevision"), (refused.Status, refused.GetTagItem("error.type")));
    }

    [Fact]
    public async Task A_command_is_in_the_trace_of_its_request_and_a_job_has_its_own()
    {
        var spans = new ConcurrentQueue<Activity>();
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == "Lutra.Client",
            Sample = static (ref _) => ActivitySamplingResult.AllData,
            ActivityStopped = spans.Enqueue,
        };
        ActivitySource.AddActivityListener(listener);
        await using var own = new RunningStore();
        await own.InitializeAsync();
        await using var client = own.Connect();
        using var request = new Activity("request").Start();
        await using (var journal = await client.ReplicateAsync<Journal, string, int>("traced/"))
            await journal.SubmitAsync("a");
        var command = Assert.Single(spans, span => span.GetTagItem("lutra.state_machine") is "traced/");
        Assert.Equal(("Submit", request.SpanId), (command.OperationName, command.ParentSpanId));
        Assert.DoesNotContain(spans, span => span.Parent is null && $"localhost:{span.GetTagItem("server.port")}" == own.Address);

        var builder = Hosts.Create();
        builder.Services.AddSingleton<ILutraClient>(client).AddScheduledJob<Cleanup>("jobs/traced", TimeSpan.FromDays(1));
        using var host = builder.Build();
        await host.StartAsync();
        await Poll.UntilAsync(() => spans.Any(span => span.Parent is { OperationName: "Job jobs/traced", Parent: null, IsStopped: true }));
        await host.StopAsync();
    }

    [Fact]
    public async Task The_reads_that_prove_a_view_fresh_leave_no_spans()
    {
        var spans = new ConcurrentQueue<Activity>();
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == "Lutra.Client",
            Sample = static (ref _) => ActivitySamplingResult.AllData,
            ActivityStopped = spans.Enqueue,
        };
        ActivitySource.AddActivityListener(listener);
        await using var own = new RunningStore();
        await own.InitializeAsync();
        await using var client = own.Connect();
        await using var view = await client.ViewAsync("telemetry/view/");
        var opened = Stopwatch.StartNew();
        await Poll.UntilAsync(() => opened.Elapsed > view.Staleness);

        // The only read with a span is the view's list.
        var ours = spans.Where(span => $"localhost:{span.GetTagItem("server.port")}" == own.Address);
        Assert.Single(ours, span => span.Status != ActivityStatusCode.Error);
    }

    [Fact]
    public async Task Calls_are_measured_and_the_node_tells_its_state()
    {
        var measured = new ConcurrentQueue<(string Instrument, double Value, string? Operation)>();
        using var listener = new MeterListener
        {
            InstrumentPublished = static (instrument, listener) =>
            {
                if (instrument.Meter.Name is "Lutra.Client" or "Lutra.Node")
                    listener.EnableMeasurementEvents(instrument);
            },
        };
        listener.SetMeasurementEventCallback<double>((instrument, value, tags, _) => measured.Enqueue((instrument.Name, value, Operation(tags))));
        listener.SetMeasurementEventCallback<long>((instrument, value, tags, _) => measured.Enqueue((instrument.Name, value, Operation(tags))));
        listener.SetMeasurementEventCallback<int>((instrument, value, tags, _) => measured.Enqueue((instrument.Name, value, Operation(tags))));
        listener.Start();
        await using var client = store.Connect();
        await client.DeleteAsync("telemetry/missing");
        listener.RecordObservableInstruments();

        Assert.Contains(measured, one => one is { Instrument: "db.client.operation.duration", Operation: "Delete", Value: > 0 and < 60 });
        Assert.Contains(measured, one => one is { Instrument: "lutra.node.leading", Value: 1 });
        Assert.Contains(measured, one => one is { Instrument: "lutra.node.revision", Value: > 0 });
    }

    private static string? Operation(ReadOnlySpan<KeyValuePair<string, object?>> tags)
    {
        foreach (var (name, value) in tags)
        {
            if (name == "db.operation.name")
                return (string?)value;
        }

        return null;
    }
}
