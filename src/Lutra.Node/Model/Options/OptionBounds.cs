using System.Globalization;

namespace Lutra.Node.Model.Options;

internal enum OptionUnit
{
    None,
    Bytes,
    Characters,
    Milliseconds,
    Seconds,

    /// <summary>A <see cref="TimeSpan"/>, with bounds in milliseconds.</summary>
    Duration,
}

/// <summary>The valid values of an option; both bounds are inclusive.</summary>
internal sealed record OptionBounds(long Min, long Max = long.MaxValue, OptionUnit Unit = OptionUnit.None)
{
    public long MultipleOf { get; init; } = 1;

    /// <summary>What 0 stands for, if it is valid although it is below <see cref="Min"/>.</summary>
    public string? ZeroMeans { get; init; }

    /// <summary>The command line's minimum, if .NET also accepts smaller values, which only tests have a use for.</summary>
    public long? CommandLineMin { get; init; }

    public OptionBounds OnCommandLine => this with { Min = CommandLineMin ?? Min };

    public bool Contains(long value) => (value >= Min && value <= Max && value % MultipleOf == 0) || (value == 0 && ZeroMeans is not null);

    public bool Contains(TimeSpan value) => Contains(value.Ticks / TimeSpan.TicksPerMillisecond);

    /// <summary>Such as "from 10 to 10000 milliseconds" or "at least 256MiB".</summary>
    public override string ToString()
    {
        var range = Max == long.MaxValue ? $"at least {Text(Min)}" : $"from {Text(Min)} to {Text(Max)}";
        var last = Max == long.MaxValue ? Min : Max;
        var unit = Unit switch
        {
            OptionUnit.Characters => " character",
            OptionUnit.Milliseconds => " millisecond",
            OptionUnit.Seconds => " second",
            _ => "",
        };
        return range + unit + (unit.Length > 0 && last != 1 ? "s" : "")
            + (MultipleOf > 1 ? $" and a multiple of {MultipleOf}" : "")
            + (ZeroMeans is null ? "" : $", or 0 {ZeroMeans}");
    }

    /// <summary>A value as the command line takes it.</summary>
    public string Text(long bound) => Unit switch
    {
        OptionUnit.Bytes when bound > 0 && bound % (1 << 20) == 0 => $"{bound >> 20}MiB",
        OptionUnit.Bytes when bound > 0 && bound % (1 << 10) == 0 => $"{bound >> 10}KiB",
        OptionUnit.Bytes => bound == 1 ? "1 byte" : $"{bound} bytes",
        OptionUnit.Duration when bound > 0 && bound % TimeSpan.MillisecondsPerDay == 0 => $"{bound / TimeSpan.MillisecondsPerDay}d",
        OptionUnit.Duration when bound > 0 && bound % TimeSpan.MillisecondsPerHour == 0 => $"{bound / TimeSpan.MillisecondsPerHour}h",
        OptionUnit.Duration when bound > 0 && bound % TimeSpan.MillisecondsPerMinute == 0 => $"{bound / TimeSpan.MillisecondsPerMinute}m",
        OptionUnit.Duration => bound % 1000 == 0 ? $"{bound / 1000}s" : $"{bound}ms",
        _ => bound.ToString(CultureInfo.InvariantCulture),
    };
}
