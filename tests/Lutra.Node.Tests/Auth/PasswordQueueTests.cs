using Lutra.Node.Admission;

namespace Lutra.Node.Tests.Auth;

public sealed class PasswordQueueTests
{
    private readonly ClientAccounts accounts = new(new LutraNodeOptions());
    private readonly PasswordQueue queue = new(runningMax: 1);

    /// <summary>In the flood's name and host, # stands for the number of each check.</summary>
    [Theory]
    [InlineData("shop", "host#", "pay", "other", 1100)]
    [InlineData("shop", "host", "pay", "host", 1100)]
    [InlineData("root", "host", "root", "other", 200)]
    [InlineData("user#", "host", "pay", "other", 200)]
    public async Task A_login_passes_a_flood_of_many_connections(string floodName, string floodHost, string name, string host, int count)
    {
        using var release = new ManualResetEventSlim();
        var started = 0;
        var flood = Enumerable.Range(0, count)
            .Select(at => RunAsync(floodName.Replace("#", $"{at}"), floodHost.Replace("#", $"{at}"))).ToArray();
        var login = RunAsync(name, host);
        release.Set();

        Assert.InRange(await login, 1, 5);
        await ((Task)Task.WhenAll(flood)).ConfigureAwait(
            ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        Assert.Equal(Math.Min(count, 512), flood.Count(check => check.IsCompletedSuccessfully));
        Assert.All(accounts.All, client => Assert.Equal(0, client.Turns));

        Task<int> RunAsync(string user, string from) => queue.RunAsync(user, accounts.Open($"{from}:1"), Check, default).AsTask();

        int Check()
        {
            release.Wait();
            return Interlocked.Increment(ref started);
        }
    }

    [Fact]
    public async Task A_check_does_not_occupy_the_thread_pool_that_serves_requests() =>
        Assert.False(await queue.RunAsync("shop", accounts.Embedded, () => Thread.CurrentThread.IsThreadPoolThread, default));

    [Fact]
    public void Many_wrong_passwords_are_reported_and_only_root_learns_whose()
    {
        var failed = new FailedLogins();
        for (var at = 0; at < 29; at++)
            failed.Add("shop", accounts.Open("10.0.0.7:1"));
        Assert.Null(failed.Describe(accounts.Time, isForRoot: true));
        failed.Add(null, accounts.Embedded);
        Assert.Equal("30 wrong passwords in the last minute", failed.Describe(accounts.Time, isForRoot: false));
        Assert.EndsWith(
            "29 of them for user shop from 10.0.0.7", failed.Describe(accounts.Time, isForRoot: true), StringComparison.Ordinal);
    }
}
