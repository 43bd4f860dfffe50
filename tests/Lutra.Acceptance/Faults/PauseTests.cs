using Lutra.Acceptance.Faults.Histories;
using Lutra.Acceptance.Links;

namespace Lutra.Acceptance.Faults;

/// <summary>
/// SIGSTOP and SIGCONT: a process that pauses without knowing it (LUTRA_PAUSES for more, each up to LUTRA_PAUSE_SECONDS).
/// </summary>
public sealed class PauseTests
{
    [Fact]
    public async Task Who_stood_still_serves_nothing_old_and_no_lease_ends_early()
    {
        var search = new Search(Amount.Of("LUTRA_PAUSES", Tier.Pick(3, full: 40)));
        var secondsMax = Amount.Of("LUTRA_PAUSE_SECONDS", Tier.Pick(3, full: 30));
        var figures = new Figures("pauses");
        await using var cluster = await LinkedCluster.StartAsync(3);
        await using var work = await Work.BeginAsync(cluster, Amount.Seed);
        var random = new Random(Amount.Seed);
        for (var pause = 0; search.ContinuesAfter(pause); pause++)
        {
            await work.ProgressAsync(random.Next(5, 60));
            var leader = await cluster.LeaderAsync();
            int[] still = (pause % 4) switch
            {
                0 => [leader],
                1 => [(leader + 1) % 3],
                2 => [leader, (leader + 2) % 3],
                _ => [0, 1, 2],
            };
            foreach (var node in still)
                cluster.Process(node).Pause();

            // The duration is the fault: from far below to far above an election timeout.
            await Task.Delay(TimeSpan.FromSeconds(0.1 * Math.Pow(secondsMax / 0.1, random.NextDouble())));
            if (still.Length == 1)
                figures.Waited(await cluster.WritableAsync([.. Enumerable.Range(0, 3).Except(still)]));
            foreach (var node in still)
                cluster.Process(node).Continue();
            if (still.Length > 1)
                figures.Waited(await cluster.WritableAsync());
        }

        figures.Tell($"{search.Done} pauses of up to {secondsMax} s. {await work.JudgeAsync()}");
    }
}
