using System.Diagnostics;
using System.Net;

namespace Lutra.Extensions.Tests.Samples;

/// <summary>samples/Seats as a process.</summary>
public sealed class SeatsTests : IDisposable
{
    private readonly string folder = Directory.CreateTempSubdirectory("lutra-seats-").FullName;
    private readonly HttpClient http = new() { BaseAddress = new Uri($"http://localhost:{LoopbackPorts.Next()}") };

    public void Dispose()
    {
        http.Dispose();
        Directory.Delete(folder, recursive: true);
    }

    [Fact]
    [CheckTier]
    public Task Reservations_survive_a_kill() => ReserveAndKillAsync("dotnet", Path.Combine(AppContext.BaseDirectory, "Seats.dll"));

    [Fact]
    [FullTier]
    public async Task The_app_is_published_with_NativeAOT_without_a_warning_and_works() =>
        await ReserveAndKillAsync(await NativeSample.PublishAsync("Seats", folder));

    private async Task ReserveAndKillAsync(params string[] command)
    {
        await RunAsync(command, async () =>
        {
            Assert.Equal(("seat 1", "seat 2", "seat 1"), (await ReserveAsync("ann"), await ReserveAsync("bob"), await ReserveAsync("ann")));
            Assert.Equal(HttpStatusCode.NoContent, (await http.DeleteAsync("seats/ann")).StatusCode);
        });
        await RunAsync(command, async () =>
            Assert.Equal(("1 taken, 99 free", "seat 1"), (await http.GetStringAsync("seats"), await ReserveAsync("cid"))));

        async Task<string> ReserveAsync(string customer) =>
            await (await http.PutAsync($"seats/{customer}", null)).Content.ReadAsStringAsync();
    }

    private async Task RunAsync(string[] command, Func<Task> use)
    {
        string[] arguments =
            [.. command[1..], $"--urls={http.BaseAddress}", $"--Lutra:Directory={folder}", "--Lutra:Alone=true", "--Lutra:HistoryRetention=1h"];
        var start = new ProcessStartInfo(command[0], arguments) { WorkingDirectory = folder, RedirectStandardOutput = true };
        using var app = Process.Start(start)!;
        try
        {
            while (await app.StandardOutput.ReadLineAsync().WaitAsync(TimeSpan.FromMinutes(2)) is { } line
                && !line.Contains("Application started"))
            {
            }

            _ = app.StandardOutput.ReadToEndAsync();
            await use();
        }
        finally
        {
            app.Kill();
            await app.WaitForExitAsync();
        }
    }
}
