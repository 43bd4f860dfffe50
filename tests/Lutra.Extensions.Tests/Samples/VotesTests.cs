using System.Diagnostics;
using System.Net.Http.Json;

namespace Lutra.Extensions.Tests.Samples;

/// <summary>The web app in samples/Votes: three replicas as real processes.</summary>
public sealed class VotesTests : IDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    private readonly string folder = Directory.CreateTempSubdirectory("lutra-votes-").FullName;
    private readonly List<Process> replicas = [];
    private readonly HttpClient http = new() { Timeout = Patience };

    public void Dispose()
    {
        foreach (var replica in replicas)
        {
            replica.Kill();
            replica.WaitForExit();
            replica.Dispose();
        }

        http.Dispose();
        Directory.Delete(folder, recursive: true);
    }

    [Fact]
    [CheckTier]
    public async Task Two_replicas_go_on_when_the_third_is_killed()
    {
        var peers = Enumerable.Range(0, 3).Select(_ => $"localhost:{LoopbackPorts.Next()}").ToArray();
        var urls = peers.Select(_ => $"http://localhost:{LoopbackPorts.Next()}").ToArray();
        for (var at = 0; at < 3; at++)
            replicas.Add(Start($"{at + 1}", urls[at], peers[at], string.Join(',', peers)));
        foreach (var url in urls)
            await EventuallyAsync($"{url}/health", "Healthy");

        await VoteAsync(urls[0], "ann", "otter");
        await VoteAsync(urls[1], "bob", "beaver");
        var result = await EventuallyAsync($"{urls[2]}/result", "2 votes");

        // The replica that counts is killed.
        var counting = int.Parse(result[^1..], System.Globalization.CultureInfo.InvariantCulture) - 1;
        replicas[counting].Kill();
        var (one, other) = ((counting + 1) % 3, (counting + 2) % 3);
        await VoteAsync(urls[one], "cid", "otter");
        var votes = await http.GetFromJsonAsync<Dictionary<string, string>>($"{urls[other]}/votes");
        Assert.Equal(new Dictionary<string, string> { ["ann"] = "otter", ["bob"] = "beaver", ["cid"] = "otter" }, votes);
        Assert.DoesNotContain($"replica {counting + 1}", await EventuallyAsync($"{urls[other]}/result", "3 votes"), StringComparison.Ordinal);
    }

    private Process Start(string label, string url, string address, string peers)
    {
        string[] arguments =
        [
            Path.Combine(AppContext.BaseDirectory, "Votes.dll"), "--urls", url, $"--Lutra:Label={label}", $"--Lutra:Address={address}", $"--Lutra:Peers={peers}",
            $"--Lutra:Directory={folder}", "--Logging:LogLevel:Default=Warning",
        ];
        return Process.Start(new ProcessStartInfo("dotnet", arguments) { WorkingDirectory = folder })!;
    }

    // A vote in flight to the killed replica has an unknown outcome. It can be repeated, because it only sets a key.
    private Task<string> VoteAsync(string url, string voter, string choice) =>
        EventuallyAsync($"{url}/votes/{voter}?choice={choice}", "revision", () => http.PutAsync($"{url}/votes/{voter}?choice={choice}", null));

    private Task<string> EventuallyAsync(string url, string start) => EventuallyAsync(url, start, () => http.GetAsync(url));

    // Only the response shows that a replica is ready.
    private static async Task<string> EventuallyAsync(string url, string start, Func<Task<HttpResponseMessage>> ask)
    {
        for (var waited = Stopwatch.StartNew(); ; await Task.Delay(TimeSpan.FromMilliseconds(50)))
        {
            string answer;
            try
            {
                using var response = await ask();
                answer = await response.Content.ReadAsStringAsync();
                if (answer.StartsWith(start, StringComparison.Ordinal))
                    return answer;
            }
            catch (HttpRequestException failure)
            {
                answer = failure.Message;
            }

            Assert.True(waited.Elapsed < Patience, $"{url} still answers '{answer}', not '{start}...'.");
        }
    }
}
