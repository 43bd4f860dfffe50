using System.Numerics;
using Lutra.Abstractions.Text;

namespace Lutra.Node.Model.Options;

internal sealed class TextOption(string key, string valueName, string description) : OptionInfo<string?>(key, valueName, description, null)
{
    /// <summary>The valid values; empty: any.</summary>
    public IReadOnlyList<string> Choices { get; init; } = [];

    /// <summary>This option names a file that contains the value of that one, which is a secret.</summary>
    public TextOption? FileOf { get; init; }

    /// <summary>The node is less protected without this option, so an empty value is a mistake and does not count as none.</summary>
    public bool IsSecret { get; init; }

    public override string Expected => string.Join(" or ", Choices);

    public override object? Parse(string text) => Choices.Count == 0 || Choices.Contains(text) ? text : null;

    public override string? ErrorIn(OptionValues values, OptionNames names) =>
        Bounds is { Unit: OptionUnit.Characters } ? ErrorOf(values.Get(this)!, names) : null;

    protected override string Format(string? value) => value ?? "";
}

/// <summary>Entries that are separated by commas.</summary>
internal sealed class ListOption(string key, string description) : OptionInfo<IReadOnlyList<string>>(key, "LIST", description, [])
{
    public static string[] Split(string text) => text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);

    public override object? Parse(string text) => Split(text);

    protected override string Format(IReadOnlyList<string> value) => string.Join(',', value);
}

/// <summary>True or false. A flag without a value is true.</summary>
internal sealed class SwitchOption(string key, string description) : OptionInfo<bool>(key, "true|false", description, false)
{
    public override string Expected => "true or false";

    public override object? Parse(string text) => text.ToLowerInvariant() switch
    {
        "true" or "yes" or "on" or "1" or "" => true,
        "false" or "no" or "off" or "0" => false,
        _ => null,
    };

    protected override string Format(bool value) => value ? "true" : "false";
}

/// <summary>An integer, or a size if its bounds are in bytes. Without bounds it must not be negative.</summary>
internal sealed class NumberOption<T> : OptionInfo<T>
    where T : struct, IBinaryInteger<T>, IMinMaxValue<T>
{
    public NumberOption(string key, string valueName, string description)
        : base(key, valueName, description, T.Zero) => Bounds = new(0);

    /// <summary>What the command line accepts, and the type can hold.</summary>
    public OptionBounds Accepted => Bounds!.OnCommandLine with { Max = Math.Min(Bounds.Max, long.CreateChecked(T.MaxValue)) };

    public override string Expected => Bounds!.Unit switch
    {
        OptionUnit.Bytes => $"a number of bytes, with or without a unit such as MiB, {Accepted}",
        OptionUnit.Milliseconds or OptionUnit.Seconds => $"an integer {Accepted}, or such a duration with a unit, as in 3s",
        _ => $"an integer {Accepted}",
    };

    public override object? Parse(string text) =>
        NumberIn(text) is { } number && Accepted.Contains(number) ? T.CreateChecked(number) : null;

    public override string? ErrorIn(OptionValues values, OptionNames names) => ErrorOf(long.CreateChecked(values.Get(this)), names);

    protected override string Format(T value) => Bounds!.Text(long.CreateChecked(value));

    private static long? CountOf(TimeSpan time, long unitTicks) => time.Ticks % unitTicks == 0 ? time.Ticks / unitTicks : null;

    private long? NumberIn(string text) => Bounds!.Unit switch
    {
        OptionUnit.Bytes => ByteSize.TryParse(text, out var bytes) ? bytes : null,
        OptionUnit.Milliseconds when DurationText.TryParse(text, out var time) => CountOf(time, TimeSpan.TicksPerMillisecond),
        OptionUnit.Seconds when DurationText.TryParse(text, out var time) => CountOf(time, TimeSpan.TicksPerSecond),
        _ => SettingNumber.TryParse(text, out var number) ? number : null,
    };
}

/// <summary>A time with a unit, such as 5s or 7d.</summary>
internal sealed class DurationOption : OptionInfo<TimeSpan>
{
    public DurationOption(string key, string description)
        : base(key, "DURATION", description, TimeSpan.Zero) => Bounds = new(0, Unit: OptionUnit.Duration);

    public override string Expected =>
        $"a duration of {Bounds}{(Bounds!.Max == long.MaxValue ? $" and at most {DurationText.DaysMax}d" : "")} "
        + "with a unit, such as 5s, 90m or 7d";

    public override object? Parse(string text) => DurationText.TryParse(text, out var value) && Bounds!.Contains(value) ? value : null;

    public override string? ErrorIn(OptionValues values, OptionNames names) => ErrorOf(values.Get(this), names);

    protected override string Format(TimeSpan value) => Bounds!.Text((long)value.TotalMilliseconds);
}
