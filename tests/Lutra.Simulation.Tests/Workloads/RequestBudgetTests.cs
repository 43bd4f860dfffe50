using Lutra.Simulation.Machine.Scheduling;
using Lutra.Simulation.Workloads;

namespace Lutra.Simulation.Tests.Workloads;

/// <summary>Twenty clients that would make 2,000 requests a second.</summary>
public sealed class RequestBudgetTests
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(10);

    private readonly SimulatedScheduler scheduler = new(1);
    private readonly RequestBudget budget;
    private readonly int[] requests = new int[20];

    public RequestBudgetTests()
    {
        budget = new RequestBudget(scheduler);
        budget.Limit(requestsPerSecond: 50);
        for (var client = 0; client < requests.Length; client++)
            Repeat(client);
    }

    [Fact]
    public void Clients_share_the_budget_evenly_until_it_is_lifted()
    {
        scheduler.RunFor(TimeSpan.FromSeconds(10));
        Assert.All(requests, count => Assert.InRange(count, 24, 27));
        budget.Lift();
        scheduler.RunFor(TimeSpan.FromSeconds(1));
        Assert.All(requests, count => Assert.InRange(count, 120, 130));
    }

    [Fact]
    public void A_rush_releases_clients_at_once_and_is_paid_for_later()
    {
        scheduler.RunFor(TimeSpan.FromMilliseconds(100));
        var before = requests.Sum();
        budget.Rush();
        scheduler.RunFor(TimeSpan.FromMilliseconds(1));
        Assert.Equal(before + 8, requests.Sum());
        for (var rush = 0; rush < 500; rush++)
        {
            budget.Rush();
            scheduler.RunFor(2 * Pause);
        }

        Assert.InRange(requests.Sum(), 500, 580);
    }

    private void Repeat(int client) => budget.After(Pause, () =>
    {
        requests[client]++;
        Repeat(client);
    });
}
