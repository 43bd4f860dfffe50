using System.Diagnostics;
using System.Runtime.InteropServices;
using Lutra.Extensions.Tests.Support;
using Lutra.Recipes.Stores;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Lutra.Extensions.Tests.Nodes;

/// <summary>SIGTERM reaches a replica without a majority, which stays at one moment of its life until then.</summary>
public sealed class SignalTests : IDisposable
{
    private const string Reached = "The moment has come.";

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);

    private readonly string folder = Directory.CreateTempSubdirectory("lutra-signals-").FullName;

    public void Dispose() => Directory.Delete(folder, recursive: true);

    [Theory]
    [CheckTier]
    [InlineData("starting")]
    [InlineData("running")]
    public async Task The_node_stops_before_the_process_ends(string moment) =>
        Assert.Equal((0, "The node stops."), await SignalAsync(moment));

    [Fact]
    [CheckTier]
    public async Task Before_the_host_starts_the_signal_ends_the_process_without_an_error() =>
        Assert.Equal((143, null), await SignalAsync("seeding"));

    [Fact]
    [CheckTier]
    public async Task A_program_that_handles_the_signal_itself_keeps_its_node() =>
        Assert.Equal((0, "The program goes on."), await SignalAsync("handling"));

    private async Task<(int ExitCode, string? NextLine)> SignalAsync(string moment)
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "Windows has no SIGTERM.");
        string[] peers = [$"localhost:{LoopbackPorts.Next()}", $"localhost:{LoopbackPorts.Next()}"];
        string[] arguments =
        [
            typeof(SignalTests).Assembly.Location, nameof(SignalTests), moment, $"--urls=http://localhost:{LoopbackPorts.Next()}",
            "--Logging:LogLevel:Default=None", $"--Lutra:Directory={folder}", $"--Lutra:Address={peers[0]}",
            "--Lutra:Label=1", $"--Lutra:Peers={string.Join(',', peers)}", $"--Lutra:PeerSecret={Replicas.Secret}",
        ];
        using var app = Process.Start(
            new ProcessStartInfo("dotnet", arguments) { RedirectStandardOutput = true, RedirectStandardError = true })!;
        try
        {
            Assert.Equal(Reached, await app.StandardOutput.ReadLineAsync().WaitAsync(Limit));
            app.Signal(PosixSignal.SIGTERM);
            var errors = await app.StandardError.ReadToEndAsync().WaitAsync(Limit);
            await app.WaitForExitAsync();
            Assert.Equal("", errors);
            return (app.ExitCode, await app.StandardOutput.ReadLineAsync());
        }
        finally
        {
            app.Kill();
        }
    }

    internal static async Task<int> RunAppAsync(string moment, string[] args)
    {
        var signalled = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var handler = moment != "handling" ? null : PosixSignalRegistration.Create(PosixSignal.SIGTERM, received =>
        {
            received.Cancel = true;
            signalled.SetResult();
        });
        var builder = WebApplication.CreateSlimBuilder(args);
        builder.AddLutraNode();
        if (moment == "starting")
            builder.Services.AddHostedService<NeverStarts>();
        var app = builder.Build();
        var node = app.Services.GetRequiredService<LutraNode>();
        ((IEmbeddedStore)node).Ending.Register(() => Console.WriteLine("The node stops."));
        app.Lifetime.ApplicationStarted.Register(() => Console.WriteLine(Reached));
        if (moment is "starting" or "running")
        {
            await app.RunAsync();
            return 0;
        }

        Console.WriteLine(Reached);
        await (moment == "handling" ? signalled.Task : node.WaitUntilReadyAsync());
        Console.WriteLine("The program goes on.");
        await app.DisposeAsync();
        return 0;
    }

    private sealed class NeverStarts : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken)
        {
            Console.WriteLine(Reached);
            return Task.Delay(Timeout.Infinite, cancellationToken);
        }

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
