using System.Buffers.Text;
using System.Text;
using System.Threading.Channels;
using Lutra.Client.Tokens;
using Microsoft.Extensions.Time.Testing;

namespace Lutra.Client.Tests.Login;

public sealed class TokenCallbackTests
{
    private readonly FakeTimeProvider time = new(DateTimeOffset.UnixEpoch);
    private readonly Channel<TaskCompletionSource<string>> runs = Channel.CreateUnbounded<TaskCompletionSource<string>>();
    private readonly TokenCallback source;

    public TokenCallbackTests() => source = new TokenCallback("callback", RunAsync, time);

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Calls_share_one_renewal_and_wait_for_it_only_after_the_expiry()
    {
        var first = await ObtainAsync("""{"exp":100}""");
        time.Advance(TimeSpan.FromSeconds(50));
        Assert.Equal(first, await GetAsync());
        var renewal = await NextRunAsync();
        Assert.Equal(first, await GetAsync());
        Assert.Null(source.Fault);

        time.Advance(TimeSpan.FromSeconds(50));
        var waiting = Task.WhenAll(GetAsync(), GetAsync());
        Assert.Contains("has not finished", source.Fault, StringComparison.Ordinal);
        renewal.SetResult("second\n");
        Assert.Equal(["second", "second"], await waiting);
        Assert.False(runs.Reader.TryRead(out _));
    }

    [Fact]
    public async Task The_refusal_of_an_older_token_keeps_the_current_one()
    {
        var ofWatch = source.Generation;
        await ObtainAsync("""{"exp":100}""");
        source.Invalidate(ofWatch);
        var second = await ObtainAsync("""{"exp":200}""");
        source.Invalidate(ofWatch);
        Assert.Equal(second, await GetAsync());
    }

    [Fact]
    public async Task A_callback_that_hangs_is_cancelled_and_runs_again()
    {
        var waiting = GetAsync();
        await NextRunAsync();
        time.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal(LutraError.Unavailable, (await Assert.ThrowsAsync<LutraException>(() => waiting)).Error);
        Assert.Equal("The callback failed: It took longer than a minute.", source.Fault);
        await ObtainAsync("{}");
        Assert.Null(source.Fault);
    }

    [Theory]
    [InlineData("{")]
    [InlineData("[]")]
    [InlineData("{}")]
    [InlineData("""{"exp":"soon"}""")]
    [InlineData("""{"exp":1e300}""")]
    [InlineData("""{"exp":0}""")]
    public async Task A_token_without_a_credible_expiry_is_kept(string claims)
    {
        var token = await ObtainAsync(claims);
        time.Advance(TimeSpan.FromDays(365));
        Assert.Equal(token, await GetAsync());
    }

    private Task<string> RunAsync(CancellationToken timeout)
    {
        var run = new TaskCompletionSource<string>();
        runs.Writer.TryWrite(run);
        return run.Task.WaitAsync(timeout);
    }

    private Task<string> GetAsync() => source.GetAsync(Stop).AsTask().WaitAsync(TimeSpan.FromMinutes(1), Stop);

    private Task<TaskCompletionSource<string>> NextRunAsync() =>
        runs.Reader.ReadAsync(Stop).AsTask().WaitAsync(TimeSpan.FromMinutes(1), Stop);

    private async Task<string> ObtainAsync(string claims)
    {
        time.Advance(TimeSpan.FromSeconds(1));
        var waiting = GetAsync();
        (await NextRunAsync()).SetResult($"header.{Base64Url.EncodeToString(Encoding.UTF8.GetBytes(claims))}.signature");
        return await waiting;
    }
}
