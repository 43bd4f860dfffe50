using Lutra.Cli.Input;

namespace Lutra.Cli.Tests.Input;

public sealed class PointInTimeTests
{
    [Theory]
    [InlineData("2026-03-14T13:02:00Z", "2026-03-14T13:02:00.000Z")]
    [InlineData("2026-03-14t13:02:03.123456789z", "2026-03-14T13:02:03.123Z")]
    [InlineData("2026-03-14 13:02:03 UTC", "2026-03-14T13:02:03.000Z")]
    [InlineData("2026-03-14T13:02:00.5-05:30", "2026-03-14T13:02:00.500-05:30")]
    [InlineData("2026-03-14 14:02", "2026-03-14T14:02:00.000+01:00")]
    [InlineData("2026-07-14T14:02:09", "2026-07-14T14:02:09.000+02:00")]
    [InlineData("2026-10-25T02:30:00+02:00", "2026-10-25T02:30:00.000+02:00")]
    [InlineData("10m ago", "2026-12-01T11:50:00.000Z")]
    [InlineData(" 1h30m ago ", "2026-12-01T10:30:00.000Z")]
    [InlineData("2 days 1.5s ago", "2026-11-29T11:59:58.500Z")]
    [InlineData("250ms ago", "2026-12-01T11:59:59.750Z")]
    [InlineData("1 week ago", "2026-11-24T12:00:00.000Z")]
    [InlineData("now", "2026-12-01T12:00:00.000Z")]
    [InlineData("yesterday 5pm", "2026-11-30T17:00:00.000+01:00")]
    [InlineData("today", "2026-12-01T00:00:00.000+01:00")]
    [InlineData("Yesterday 9:30", "2026-11-30T09:30:00.000+01:00")]
    [InlineData("2026-07-14", "2026-07-14T00:00:00.000+02:00")]
    [InlineData("12:02:31 AM", "2026-12-01T00:02:31.000+01:00")]
    [InlineData("00:30+13:00", "2026-12-02T00:30:00.000+13:00")]
    [InlineData("2026-03-14 13:02:03 +0000", "2026-03-14T13:02:03.000Z")]
    public void Reads_a_time(string text, string expected)
    {
        var time = PointInTime.Parse(text, new Clock());
        Assert.Equal(expected, PointInTime.Format(time));
        Assert.Equal(time.ToUnixTimeMilliseconds(), PointInTime.Parse(expected, new Clock()).ToUnixTimeMilliseconds());
    }

    [Theory]
    [InlineData("CET-1", true)]
    [InlineData("Europe/Nowhere", true)]
    [InlineData(":/etc/localtime", false)]
    [InlineData("UTC0", false)]
    public void Knows_which_values_of_TZ_would_be_taken_for_UTC(string zone, bool isUnknown) => Assert.Equal(isUnknown, PointInTime.IsUnknown(zone));

    [Theory]
    [InlineData("2026-10-25 02:30", "Use 2026-10-25T02:30:00.000+02:00 or 2026-10-25T02:30:00.000+01:00")]
    [InlineData("2026-03-29 02:30", "clocks were set forward")]
    [InlineData("2026-02-30 10:00", "does not exist")]
    [InlineData("2026-03-14 24:00", "does not exist")]
    [InlineData("2026-03-14T10:00+15:00", "does not exist")]
    [InlineData("0001-01-01 00:00", "does not exist")]
    [InlineData("1M ago", "unknown unit 'M'")]
    [InlineData("999999999999d ago", "100 years")]
    [InlineData("", "not a time")]
    [InlineData("10m", "not a time")]
    [InlineData("-10m ago", "not a time")]
    [InlineData("14:02 AM", "does not exist")]
    [InlineData("2026-03-14-14:00", "not a time")]
    [InlineData("03/04/2026 14:02", "not a time")]
    [InlineData("2026-03-14 14:02 CST", "not a time")]
    [InlineData("1773493320", "not a time")]
    public void Refuses_what_is_not_exactly_one_time(string text, string reason) =>
        Assert.Contains(reason, Assert.Throws<FormatException>(() => PointInTime.Parse(text, new Clock())).Message, StringComparison.Ordinal);

    private sealed class Clock : TimeProvider
    {
        public override TimeZoneInfo LocalTimeZone { get; } = TimeZoneInfo.CreateCustomTimeZone(
            "Central", TimeSpan.FromHours(1), "Central", "Winter", "Summer",
            [TimeZoneInfo.AdjustmentRule.CreateAdjustmentRule(DateTime.MinValue.Date, DateTime.MaxValue.Date, TimeSpan.FromHours(1), LastSunday(3, 2), LastSunday(10, 3))]);

        public override DateTimeOffset GetUtcNow() => new(2026, 12, 1, 12, 0, 0, TimeSpan.Zero);

        private static TimeZoneInfo.TransitionTime LastSunday(int month, int hour) =>
            TimeZoneInfo.TransitionTime.CreateFloatingDateRule(new DateTime(1, 1, 1, hour, 0, 0), month, 5, DayOfWeek.Sunday);
    }
}
