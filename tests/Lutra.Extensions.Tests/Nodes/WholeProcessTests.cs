using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Lutra.Extensions.Tests.Support;
using Microsoft.Extensions.DependencyInjection;

namespace Lutra.Extensions.Tests.Nodes;

/// <summary>How a node gets along with the variables, listeners and events of the application's process.</summary>
[Collection(nameof(RunsAlone))]
public sealed class WholeProcessTests
{
    [Fact]
    public async Task The_addresses_of_the_application_cause_no_warning()
    {
        using var replicas = new Replicas(1);
        var before = Environment.GetEnvironmentVariable("ASPNETCORE_URLS");
        Environment.SetEnvironmentVariable("ASPNETCORE_URLS", $"http://localhost:{LoopbackPorts.Next()}");
        try
        {
            await replicas.StartAsync((_, builder) => builder.Configuration["Lutra:ClientAddress"] = $"localhost:{LoopbackPorts.Next()}");
        }
        finally
        {
            Environment.SetEnvironmentVariable("ASPNETCORE_URLS", before);
        }

        await Poll.UntilAsync(() => replicas.Log.Lines.Any(line => line.Contains("Listening on", StringComparison.Ordinal)));
        Assert.DoesNotContain(replicas.Log.Lines, line => line.Contains("Overriding", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_listener_gets_the_number_of_syncs_only_when_it_asks()
    {
        ConcurrentQueue<long> counts = [];
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, self) =>
        {
            if (instrument.Name == "lutra.disk.syncs")
                self.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<long>((_, count, _, _) => counts.Enqueue(count));
        listener.Start();
        using var replicas = new Replicas(1);
        await (await replicas.StartAsync())[0].Services.GetRequiredService<LutraNode>().PutAsync("name", "otter");
        Assert.Empty(counts);
        listener.RecordObservableInstruments();
        Assert.Contains(counts, count => count > 0);
    }

    [Fact]
    public async Task A_disposed_view_leaves_no_unobserved_exception()
    {
        ConcurrentQueue<string> unobserved = [];
        await using var node = await LutraNode.StartInMemoryAsync();
        TaskScheduler.UnobservedTaskException += Record;
        try
        {
            // A view ends in the background, so it is collected in a later round.
            for (var round = 0; round < 10; round++)
            {
                await (await node.ViewAsync("shop/")).DisposeAsync();
                await node.PutAsync("shop/name", "otter");
                GC.Collect();
                GC.WaitForPendingFinalizers();
            }
        }
        finally
        {
            TaskScheduler.UnobservedTaskException -= Record;
        }

        Assert.DoesNotContain(unobserved, message => message.Contains("The view has ended", StringComparison.Ordinal));

        void Record(object? sender, UnobservedTaskExceptionEventArgs raised) => unobserved.Enqueue(raised.Exception.Message);
    }
}
