using Lutra.Cli.Commands.Programs.Rollouts;
using Lutra.Cli.Output;
using Lutra.Settings.Rollouts;
using Lutra.Settings.Rollouts.Turns;

namespace Lutra.Cli.Tests.Rollouts;

/// <summary>Replicas of the versions <c>a</c> and <c>b</c>, and the events that befall them.</summary>
internal sealed class FakeService(ILutraClient store, Random random) : IAsyncDisposable
{
    public static readonly RolloutOptions Options =
        new("roll", Grace: default, MinReady: default, "check", CheckTimeout: TimeSpan.FromSeconds(1), MinServing: TimeSpan.FromSeconds(1));

    private static readonly string[] Suits = ["ab", "ab", "a", "b", "none"];

    private readonly List<FakeHost> hosts = [];
    private int changes;

    public ILutraClient Store => store;

    public RuleChecker Rule { get; } = new();

    /// <summary>Whether a program that cannot work stays alive, as the master process of a server may.</summary>
    public bool ProgramsHang { get; } = random.Next(3) == 0;

    public bool IsDatabaseDown { get; private set; }

    public bool IsStoreDown { get; private set; }

    public bool AreRestartsDelayed { get; private set; }

    public async Task StartAsync()
    {
        var value = await ChangeAsync("ab");
        hosts.AddRange(Enumerable.Range(0, random.Next(2, 5)).Select(number => new FakeHost(this, number, 'a')));
        await CompletesAsync(value);
    }

    /// <summary>A second change arrives before the replica that the first one stopped is back, so only its hold protects others.</summary>
    public async Task ChangeWhileOneIsDownAsync()
    {
        Rule.Log("the database is down, and restarts are delayed");
        (IsDatabaseDown, AreRestartsDelayed) = (true, true);
        await ChangeAsync("ab");
        await Poll.UntilAsync(() => hosts.Exists(host => host.AwaitsRestart), Rule.ToString);
        await ChangeAsync("ab");
        await Poll.UntilAsync(
            async () => (await ReadAsync()).First(ReplicaReport.Waiting) is not null || Rule.Turns > 1, Rule.ToString);
        await PauseAsync();
        Rule.Log("the database is up, and restarts resume");
        (IsDatabaseDown, AreRestartsDelayed) = (false, false);
    }

    public async Task StepAsync()
    {
        var number = random.Next(hosts.Count);
        switch (random.Next(10))
        {
            case 0:
                await DeployAsync(number, hosts[number].Version == 'a' ? 'b' : 'a');
                break;
            case 1:
                Rule.Log($"{number} crashes");
                hosts[number].Job?.Kill();
                break;
            case 2 or 3:
                IsDatabaseDown = !IsDatabaseDown;
                Rule.Log($"the database is {(IsDatabaseDown ? "down" : "up")}");
                break;
            case 4:
                Rule.Log("the store is down");
                IsStoreDown = true;
                await PauseAsync();
                Rule.ForgetVerdicts();
                IsStoreDown = false;
                break;
            default:
                await ChangeAsync(Suits[random.Next(Suits.Length)]);
                break;
        }

        await PauseAsync();
    }

    /// <summary>Whatever came before, a good change reaches all replicas.</summary>
    public async Task RecoverAsync()
    {
        IsDatabaseDown = false;
        await CompletesAsync(await ChangeAsync("ab"));
    }

    public async ValueTask DisposeAsync() => await Task.WhenAll(hosts.Select(host => host.DisposeAsync().AsTask()));

    // It varies the moment of the next event. No assertion depends on it.
    private Task PauseAsync() => Task.Delay(random.Next(2000));

    private async Task DeployAsync(int number, char version)
    {
        Rule.Log($"{number} gets version {version}");
        Rule.Forget(number);
        await hosts[number].DisposeAsync();
        Rule.Forget(number);
        hosts[number] = new FakeHost(this, number, version);
    }

    private async Task<string> ChangeAsync(string suits)
    {
        var value = $"{suits}{++changes}";
        Rule.Log($"the setting becomes {value}");
        await store.PutAsync("app/SUITS", value);
        return value;
    }

    private Task CompletesAsync(string value) => Poll.UntilAsync(
        async () => hosts.All(host => host.Job is { Serves: true } job && job.Value == value) && (await ReadAsync()).Code == ExitCode.Ok,
        Rule.ToString);

    private async Task<RolloutProgress> ReadAsync()
    {
        var keys = new RolloutStore(store, Options.Prefix);
        return new(await keys.ReadReplicasAsync(exceptKey: null, default), await keys.ReadAsync(default), hosts.Count);
    }
}
