using Lutra.Extensions.Tests.Support;
using static Lutra.Extensions.Tests.StateMachines.HallHost;

namespace Lutra.Extensions.Tests.StateMachines;

public sealed class RandomDeploymentTests(RunningStore running)
{
    [Fact]
    public async Task Callers_keep_their_tickets_through_canaries_kills_hotfixes_and_rollbacks()
    {
        foreach (var seed in Search.Rounds(Tier.Pick(3, full: 300)))
        {
            await using var service = new Service(running, new Random(seed));
            var failure = await Record.ExceptionAsync(service.RunAsync);
            Assert.True(failure is null, $"Seed {seed}, after {string.Join(", ", service.Steps)}: {failure}");
        }
    }

    /// <summary>A fleet of hosts with one release, which serves all callers. Other releases come and go beside it, or replace it.</summary>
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
        }

        public List<string> Steps { get; } = [];

        public async Task RunAsync()
        {
            Func<Task>[] steps = [RollBackCanaryAsync, RunReaderAsync, DeployAsync, ReplaceHostAsync, RestartWithThrowingCodeAsync];
            fleet = await StartFleetAsync(code);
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
            var canary = await StartAsync(AnyCode(), random.Next(2) == 0 ? [Patient] : [Patient, Timed]);
            await ServeAsync();
            await EndAsync(canary);
        }

        // Its timer is the only one, and must lead to a snapshot.
        private async Task RunReaderAsync()
        {
            var reader = await StartAsync(AnyCode(), [Patient, Timed, options => options.PostponedTime = TimeSpan.FromMilliseconds(5)]);
            await Poll.UntilAsync(() => !fleet[0].Status.Current.HasChanged);
            await EndAsync(reader);
        }

        // Depending on the two releases, this is a deployment of faulty code, its rollback, or a hotfix.
        private async Task DeployAsync()
        {
            var next = AnyCode();
            var early = random.Next(2) == 0 ? await StartFleetAsync(next) : null;
            await ServeAsync();
            foreach (var together in fleet.Chunk(random.Next(1, 4)))
                await Task.WhenAll(together.Select(host => host.StopAsync()));
            code = next;
            fleet = early ?? await StartFleetAsync(code);
        }

        private async Task ReplaceHostAsync()
        {
            var index = random.Next(fleet.Count);
            await EndAsync(fleet[index]);
            fleet[index] = await StartMemberAsync(code);
        }

        private async Task RestartWithThrowingCodeAsync()
        {
            foreach (var host in fleet)
                await host.DisposeAsync();
            await EndAsync(await StartAsync(Code.NeedsEmail, [Hasty, Timed]));
            fleet = await StartFleetAsync(code);
        }

        private async Task ServeAsync()
        {
            await Task.WhenAll(Enumerable.Range(0, 3).Select(_ => SellAsync(Pick(fleet), random.Next(1, 4))));
            if (random.Next(3) == 0)
                Assert.Null(await Pick(fleet).SellAsync(Told.Keys.Min()));

            // A kill before an exception is reported leaves all copies in doubt, and a change of code may then lose results.
            await using var witness = await StartAsync(code, [Patient]);
            await Poll.UntilAsync(() => witness.Status.Current.Standing.Suspect is null);
        }

        private Task EndAsync(HallHost host) => random.Next(3) == 0 ? host.DisposeAsync().AsTask() : host.StopAsync();

        private async Task<List<HallHost>> StartFleetAsync(Code release) =>
            [.. await Task.WhenAll(Enumerable.Range(0, random.Next(1, 4)).Select(_ => StartMemberAsync(release)))];

        private Task<HallHost> StartMemberAsync(Code release) =>
            StartAsync(release, [Hasty, options => options.SnapshotAfterBytes = snapshotAfterBytes]);

        private Task<HallHost> StartAsync(Code release, Action<StateMachineOptions>[] settings) => release switch
        {
            Code.Correct => StartAsync<Hall>(settings),
            Code.Dear => StartAsync<DearHall>(settings),
            Code.NeedsEmail => StartAsync<NeedsEmailHall>(settings),
            _ => StartAsync<BrokenHall>(settings),
        };

        private Code AnyCode() => Pick(Enum.GetValues<Code>());

        private T Pick<T>(IReadOnlyList<T> choices) => choices[random.Next(choices.Count)];
    }
}
