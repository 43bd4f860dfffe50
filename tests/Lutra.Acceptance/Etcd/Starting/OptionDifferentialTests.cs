using System.Globalization;
using System.Net;
using Lutra.Tls;

namespace Lutra.Acceptance.Etcd.Starting;

/// <summary>
/// Starts etcd and then Lutra with the same random options, twice each, and compares whether they start, whom they serve at
/// which URL, and what their member list shows. LUTRA_OPTION_SEEDS=FIRST-LAST chooses other sets.
/// </summary>
public sealed class OptionDifferentialTests : IDisposable
{
    private const int ProbesMax = 10;

    private readonly EtcdSite site = new();
    private readonly HttpClient anonymous = EtcdSite.CreateClient(new TlsFiles(null, null, null));

    public static TheoryData<int> Rounds()
    {
        var range = (Environment.GetEnvironmentVariable("LUTRA_OPTION_SEEDS") ?? Tier.Pick("20-22", full: "1-120")).Split('-');
        var (first, last) = (int.Parse(range[0], CultureInfo.InvariantCulture), int.Parse(range[^1], CultureInfo.InvariantCulture));
        return [.. Enumerable.Range(first, last - first + 1)];
    }

    public void Dispose()
    {
        anonymous.Dispose();
        site.Dispose();
    }

    [Theory]
    [MemberData(nameof(Rounds))]
    public async Task Options_mean_the_same_as_in_etcd(int round)
    {
        var seed = Seeded.Seed(round);
        var draw = new OptionDraw(seed);
        foreach (var options in new[] { draw.First, draw.Restart })
        {
            var (expected, etcdLog) = await ObserveAsync(EtcdProgram.Etcd, draw, options, expected: null);
            var (actual, lutraLog) = await ObserveAsync(EtcdProgram.Lutra, draw, options, expected?.Listeners);
            var logs = $"{lutraLog}\n{etcdLog[^Math.Min(etcdLog.Length, 1500)..]}";
            Assert.True(expected == actual, $"{draw.Form}: {string.Join(' ', options)}\netcd: {expected}\nLutra: {actual}\n{logs}");
            if (expected is null)
                return;
        }
    }

    /// <returns>Null if the program does not start, and its output.</returns>
    private async Task<(Effect? Effect, string Log)> ObserveAsync(EtcdProgram program, OptionDraw draw, string[] options, string? expected)
    {
        var process = site.Start(program, draw.Form, [.. options, $"data-dir={program}"]);
        var name = options.Single(option => option.StartsWith("name=", StringComparison.Ordinal))["name=".Length..];
        ListedMember[] members = [];

        // A new name reaches the list a moment after the start.
        await site.UntilAsync($"{program} has started or ended", async () =>
            process.HasExited || ((members = await site.MembersAsync(draw.Clients[0])) is [var only] && only.Name == name));
        var effect = process.HasExited ? null : new Effect(members[0] with { Id = "" }, await SettledListenersAsync(draw, expected));
        await (process.HasExited ? process.ExitedAsync(TimeSpan.FromMinutes(1)) : EtcdSite.StopAsync(process));
        return (effect, process.Output);
    }

    /// <summary>A handshake may time out on a busy machine, so probes are repeated until two agree, or one is as expected.</summary>
    private async Task<string> SettledListenersAsync(OptionDraw draw, string? expected)
    {
        var (previous, latest) = ("", await ListenersAsync(draw));
        for (var probes = 1; probes < ProbesMax && latest != (expected ?? previous); probes++)
            (previous, latest) = (latest, await ListenersAsync(draw));
        return latest;
    }

    private async Task<string> ListenersAsync(OptionDraw draw)
    {
        List<string> served = [];
        foreach (var url in draw.Clients.Concat(draw.Metrics))
        {
            var servesKeys = await site.CallAsync(url, "kv/range", new() { ["key"] = "aw==" }) is not null;
            var (trusted, anybody) = (await site.StatusAsync($"{url}/metrics"), await site.StatusAsync($"{url}/metrics", anonymous));
            served.Add($"{url} keys:{servesKeys} metrics:{trusted == HttpStatusCode.OK} anonymous:{anybody == HttpStatusCode.OK}");
        }

        // The peer protocols differ, so any response counts.
        foreach (var url in draw.Peers)
        {
            var (trusted, anybody) = (await site.StatusAsync(url), await site.StatusAsync(url, anonymous));
            served.Add($"{url} peer:{trusted is not null} anonymous:{anybody is not null}");
        }

        foreach (var url in draw.Clients.Concat(draw.Metrics).Concat(draw.Peers))
        {
            var status = await site.StatusAsync($"http://{new Uri(url).Authority}/metrics");
            served.Add($"{url} cleartext:{status is HttpStatusCode.OK or HttpStatusCode.NotFound}");
        }

        return string.Join("; ", served);
    }

    private sealed record Effect(ListedMember Member, string Listeners);
}
