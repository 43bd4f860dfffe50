using Lutra.Client.Connections;
using Lutra.Client.Rest;
using Lutra.Client.Retry;

namespace Lutra.Client.Tests.Retry;

/// <summary>Servers that answer, but report themselves as degraded.</summary>
public sealed class DetourTests : IDisposable
{
    private readonly Servers servers = new();
    private readonly SkippingTime time = new();
    private readonly HttpClient http;
    private readonly ILutraClient[] endpoints;
    private readonly CallLoop calls;

    public DetourTests()
    {
        var options = new LutraClientOptions
        {
            Endpoints = Endpoints.ParseList("a:1,b:2,c:3"),
            Time = time,
            Timeout = TimeSpan.FromMinutes(4),
            AttemptTimeout = TimeSpan.FromMinutes(4),
        };
        http = new HttpClient(servers);
        endpoints = [.. options.Endpoints.Select(url => new RestEndpoint(http, url))];
        calls = new CallLoop(endpoints, options, new EndpointHealth(endpoints, options), new ClientLifetime());
    }

    public void Dispose()
    {
        http.Dispose();
        servers.Dispose();
    }

    [Theory]
    [InlineData("a", "", 'b')]
    [InlineData("ab", "", 'c')]
    [InlineData("a", "b", 'c')]
    [InlineData("abc", "", 'a')]
    [InlineData("a", "bc", 'a')]
    public async Task The_first_call_goes_to_a_healthy_server_if_there_is_one(string degraded, string down, char expected)
    {
        (servers.Degraded, servers.Down) = (degraded, down);
        Assert.Equal(expected, await CallAsync());
        Assert.Equal(expected, await CallAsync());
        servers.Degraded = "";
        await UntilAsync('a');
    }

    [Fact]
    public async Task Calls_leave_a_server_that_becomes_degraded_and_return_when_it_recovers_or_the_others_fail()
    {
        Assert.Equal('a', await CallAsync());
        servers.Degraded = "a";
        await UntilAsync('b');
        servers.Degraded = "";
        await UntilAsync('a');
        servers.Degraded = "a";
        await UntilAsync('b');
        servers.Down = "bc";
        Assert.Equal('a', await CallAsync());
    }

    [Fact]
    public async Task A_call_that_outlasts_its_detour_does_not_keep_later_calls_from_returning()
    {
        servers.Degraded = "ab";
        await UntilAsync('c');
        var answer = new TaskCompletionSource<bool>();
        var slow = calls.RunAsync(CallSafety.Read, (_, _) => new ValueTask<bool>(answer.Task), CancellationToken.None);
        servers.Degraded = "a";
        await UntilAsync('b');
        answer.SetResult(true);
        await slow;
        Assert.Equal('b', await CallAsync());
        servers.Degraded = "";
        await UntilAsync('a');
    }

    private async Task UntilAsync(char server)
    {
        using var patience = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        while (await CallAsync() != server)
        {
            time.Seconds++;
            await Task.Delay(1, patience.Token);
        }
    }

    private ValueTask<char> CallAsync() => calls.RunAsync(
        CallSafety.Read,
        async (server, stop) =>
        {
            await ((IPingable)server).PingAsync(stop);
            return (char)('a' + Array.IndexOf(endpoints, server));
        },
        CancellationToken.None);

    private sealed class SkippingTime : TimeProvider
    {
        public int Seconds { get; set; } = 1;

        public override long GetTimestamp() => Seconds * TimestampFrequency;
    }

    private sealed class Servers : HttpMessageHandler
    {
        public string Degraded { get; set; } = "";

        public string Down { get; set; } = "";

        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            if (Down.Contains(request.RequestUri!.Host, StringComparison.Ordinal))
                throw new HttpRequestException(HttpRequestError.ConnectionError);
            var response = new HttpResponseMessage();
            if (Degraded.Contains(request.RequestUri.Host, StringComparison.Ordinal))
                response.Headers.Add("Lutra-Degraded", "1");
            return Task.FromResult(response);
        }
    }
}
