using System.Globalization;
using Cronos;
using Lutra.Extensions.Hosting.Scheduling;
using Lutra.Extensions.Tests.Support;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Lutra.Extensions.Tests.Leaders;

public sealed class DueTimeTests
{
    private static readonly DateTimeOffset NewYear = new(2027, 1, 1, 0, 0, 0, TimeSpan.Zero);

    [Theory]
    [InlineData("30 1 * * *")]
    [InlineData("30 2 * * *")]
    [InlineData("0 0 * * *")]
    public void A_daily_job_is_due_once_a_day_in_every_zone_however_late_it_is_asked(string cron)
    {
        string[] odd = ["Europe/Dublin", "Africa/Casablanca", "Europe/Berlin", "Australia/Lord_Howe", "America/Santiago"];
        var all = TimeZoneInfo.GetSystemTimeZones();
        foreach (var zone in Tier.Pick(0, 1, 1) == 0 ? odd.Select(TimeZoneInfo.FindSystemTimeZoneById) : all)
        {
            var schedule = new CronSchedule(cron, zone);
            for (var due = schedule.After(NewYear); due.Year == NewYear.Year; due = schedule.After(due))
            {
                var next = schedule.After(due);
                Assert.True((next - due).TotalHours is >= 22 and <= 26, $"In {zone.Id}, {due:u} is followed by {next:u}.");
                Assert.Equal(next, schedule.Latest(due, next.AddMinutes(20)));
                Assert.Equal(due, schedule.Latest(due, next.AddTicks(-1)));
            }
        }
    }

    [Theory]
    [InlineData("2027-03-27T12:00Z", "2027-03-28T01:00Z")]
    [InlineData("2027-10-30T12:00Z", "2027-10-31T00:30Z")]
    public void In_Dublin_a_skipped_time_is_due_at_the_change_and_a_repeated_one_at_its_first_turn(string from, string due) => Assert.Equal(
        DateTimeOffset.Parse(due, CultureInfo.InvariantCulture),
        new CronSchedule("30 1 * * *", TimeZoneInfo.FindSystemTimeZoneById("Europe/Dublin"))
            .After(DateTimeOffset.Parse(from, CultureInfo.InvariantCulture)));

    [Theory]
    [InlineData("30 2 * * *")]
    [InlineData("*/20 * * * *")]
    [InlineData("10 1-3 * * *")]
    [InlineData("0,30 2 * * *")]
    [InlineData("@hourly")]
    public void In_an_ordinary_zone_the_times_are_those_of_Cronos(string cron)
    {
        var zone = TimeZoneInfo.FindSystemTimeZoneById("Europe/Berlin");
        var (schedule, due) = (new CronSchedule(cron, zone), NewYear);
        foreach (var expected in CronExpression.Parse(cron).GetOccurrences(NewYear, NewYear.AddYears(1), zone, fromInclusive: false))
            Assert.Equal(expected, due = schedule.After(due));
    }

    [Fact]
    public async Task A_host_whose_start_fails_has_begun_no_job()
    {
        await using var store = await LutraNode.StartInMemoryAsync();
        var builder = Hosts.Create();
        builder.Services.AddSingleton<ILutraClient>(store).AddScheduledJob<Idle>("jobs/early", TimeSpan.FromHours(1));
        builder.Services.AddHostedService(_ => new FailingMigration(store));
        using var host = builder.Build();
        await Assert.ThrowsAsync<InvalidDataException>(() => host.StartAsync());
        Assert.Empty(await store.ListAsync("jobs/").ToArrayAsync());
    }

    private sealed class Idle : IScheduledJob
    {
        public Task RunAsync(ScheduledRun run, CancellationToken cancellationToken) => Task.CompletedTask;
    }

    // It lasts for many more commits than an election needs.
    private sealed class FailingMigration(ILutraClient store) : IHostedService
    {
        public async Task StartAsync(CancellationToken cancellationToken)
        {
            for (var row = 0; row < 200; row++)
                await store.PutAsync("row", $"{row}", cancellationToken);
            throw new InvalidDataException();
        }

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
