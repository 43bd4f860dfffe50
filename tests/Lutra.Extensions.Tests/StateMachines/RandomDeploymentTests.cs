using Lutra.Extensions.Tests.Support;
using static Lutra.Extensions.Tests.StateMachines.HallHost;

namespace Lutra.Extensions.Tests.StateMachines;

public sealed class RandomDeploymentTests(RunningStore running)
{
    [Fact]
    public async Task The_callers_of_the_older_hosts_keep_their_tickets_through_canaries_kills_hotfixes_and_rollbacks()
    {
        foreach (var seed in Search.Rounds(Tier.Pick(3, full: 300)))
        {
            await using var service = new Service(running, new Random(seed));
            var failure = await Record.ExceptionAsync(service.RunAsync);
            Assert.True(failure is null, $"Seed {seed}, after {string.Join(", ", service.Steps)}: {failure}");
        }
    }

    /// <summary>
    /// A fleet of hosts with one release. Other releases come and go beside it, with any share of the traffic, or replace it. A host is
    /// patient while an earlier one with other code runs.
    /// </summary>
    private sealed class Service(RunningStore running, Random random) : HallTest(running)
    {
        private readonly int snapshotAfterBytes = random.Next(2) == 0 ? Never : 3000;
        private List<HallHost> fleet = [];
        private Code code;

        private enum Code
        {
            Correct,
            Dear,
            NeedsEmail,
            Broken,
            Lax,
        }

        public List<string> Steps { get; } = [];

        public async Task RunAsync()
        {
            Func<Task>[] steps = [RollBackCanaryAsync, RunReaderAsync, DeployAsync, ReplaceHostAsync, RestartWithThrowingCodeAsync];
            fleet = await StartFleetAsync(code, Hasty);
            for (var count = 0; count < 12; count++)
            {
                var step = Pick(steps);
                Steps.Add($"{step.Method.Name} from {code}");
                await ServeAsync();
                await step();
                foreach (var host in fleet)
                    await AssertNothingLostAsync(host);
            }
        }

        private async Task RollBackCanaryAsync()
        {
            await SellAsync(fleet[0], 1);
            var mayLoseOne = fleet.Count > 1 && random.Next(2) == 0;
            if (mayLoseOne)
                await SellAsync(fleet[1], 1);

            var canary = await StartAsync(Pick(Enum.GetValues<Code>()), random.Next(2) == 0 ? [Patient, BySize] : [Patient, Timed]);
            for (var round = random.Next(3); round > 0; round--)
            {
                // The fleet is quiet in some rounds.
                await Task.WhenAll(SellToStrangersAsync(canary, random.Next(20)), random.Next(2) == 0 ? ServeAsync() : Task.CompletedTask);
                if (random.Next(2) == 0)
                    await Record.ExceptionAsync(() => RetryAsync(canary));
            }

            if (mayLoseOne)
                await ReplaceAsync(random.Next(2));
            await EndAsync(canary);

            // A later fleet would be in doubt about the commands of a killed canary, and store no final snapshot.
            await RunReaderAsync();
        }

        // Its timer is the only one, and must lead to a snapshot.
        private async Task RunReaderAsync()
        {
            var reader = await StartAsync(AnyCode(), [Patient, Timed, options => options.PostponedTime = TimeSpan.FromMilliseconds(5)]);
            var position = (await Store.Node.GetAsync(Prefix + "log/tail"))!.Version;
            await Poll.UntilAsync(async () =>
            {
                await SellAsync(fleet[0], 1);
                return (await HeadAsync()).Position >= position;
            });
            await EndAsync(reader);
        }

        // Depending on the two releases, this is a deployment of faulty code, its rollback, or a hotfix.
        private async Task DeployAsync()
        {
            var next = AnyCode();
            var early = random.Next(2) == 0 ? await StartFleetAsync(next, Patient) : null;
            await Task.WhenAll(early is null ? Task.CompletedTask : SellToStrangersAsync(Pick(early), random.Next(10)), ServeAsync());
            foreach (var together in fleet.Chunk(random.Next(1, 4)))
                await Task.WhenAll(together.Select(host => host.StopAsync()));
            code = next;
            fleet = early ?? await StartFleetAsync(code, Hasty);
            fleet.ForEach(host => Hasty(host.Status.Options));
        }

        private Task ReplaceHostAsync() => ReplaceAsync(random.Next(fleet.Count));

        private async Task ReplaceAsync(int index)
        {
            await EndAsync(fleet[index]);
            fleet[index] = await StartAsync(code, [Hasty, BySize]);
        }

        private async Task RestartWithThrowingCodeAsync()
        {
            // Only a host's next batch shows that the callers of its last one got results.
            foreach (var host in fleet)
                await RetryAsync(host);
            foreach (var host in fleet)
                await host.DisposeAsync();
            await EndAsync(await StartAsync(Code.NeedsEmail, [Hasty, Timed]));
            fleet = await StartFleetAsync(code, Hasty);
        }

        private async Task ServeAsync()
        {
            var shares = Enumerable.Range(0, 3).Select(_ => (Host: Pick(fleet), Sales: random.Next(1, 4))).ToList();
            var retrying = random.Next(3) == 0 ? Pick(fleet) : null;
            await Task.WhenAll(shares.Select(share => SellAsync(share.Host, share.Sales)));
            if (retrying is not null)
                Assert.Null(await RetryAsync(retrying));
        }

        private Task<Ticket?> RetryAsync(HallHost host) => host.SellAsync(Told.Keys.Min());

        private Task EndAsync(HallHost host) => random.Next(3) == 0 ? host.DisposeAsync().AsTask() : host.StopAsync();

        private async Task<List<HallHost>> StartFleetAsync(Code release, Action<StateMachineOptions> patience) =>
            [.. await Task.WhenAll(Enumerable.Range(0, random.Next(1, 4)).Select(_ => StartAsync(release, [patience, BySize])))];

        private void BySize(StateMachineOptions options) => options.SnapshotAfterBytes = snapshotAfterBytes;

        private Task<HallHost> StartAsync(Code release, Action<StateMachineOptions>[] settings) => release switch
        {
            Code.Correct => StartAsync<Hall>(settings),
            Code.Dear => StartAsync<DearHall>(settings),
            Code.NeedsEmail => StartAsync<NeedsEmailHall>(settings),
            Code.Broken => StartAsync<BrokenHall>(settings),
            _ => StartAsync<LaxHall>(settings),
        };

        // Lax code would replace the tickets of its own callers.
        private Code AnyCode() => Pick([Code.Correct, Code.Dear, Code.NeedsEmail, Code.Broken]);

        private T Pick<T>(IReadOnlyList<T> choices) => choices[random.Next(choices.Count)];
    }
}
