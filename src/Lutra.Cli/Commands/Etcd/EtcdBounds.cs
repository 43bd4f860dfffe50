using Lutra.Node.Model.Options;

namespace Lutra.Cli.Commands.Etcd;

/// <summary>
/// Replaces numbers and durations that etcd starts with, but that are outside the bounds of <c>lutra serve</c>, by the default or the
/// nearest bound. Invalid values are left to the checks of <c>lutra serve</c>.
/// </summary>
internal sealed class EtcdBounds(EtcdSettings settings)
{
    public void Apply()
    {
        // Without both of these, etcd leaves both at the defaults of gRPC, which are also its own.
        DurationOption[] keepalive = [OptionTable.GrpcKeepaliveInterval, OptionTable.GrpcKeepaliveTimeout];
        if (keepalive.Any(option => DurationOf(option) <= TimeSpan.Zero))
            Array.ForEach(keepalive, option => settings.Texts.Remove(option));
        foreach (var option in keepalive.Append(OptionTable.WatchProgressInterval))
        {
            if (TakeDuration(option) is { } duration)
                settings.Set(option, duration);
        }

        BoundRetention();
        BoundBcryptCost();
        BoundTokenLifetime();
        Clamp(OptionTable.AuthTokenTtl);
        Clamp(OptionTable.SelfSignedCertValidity);
        foreach (var option in new[] { OptionTable.HeartbeatInterval, OptionTable.ElectionTimeout })
        {
            if (NumberOf(option) is > 0 and var millis && millis < option.Accepted.Min)
                Clamp(option);
        }

        BoundRequests(RequestLimitCost.Size);
        BoundRequests(RequestLimitCost.Operations);
    }

    private void BoundRetention()
    {
        var option = OptionTable.AutoCompactionRetention;
        DefaultIfZero(option);

        // etcd takes a duration as so many revisions as it has nanoseconds.
        if (settings.Texts.GetValueOrDefault(OptionTable.AutoCompactionMode) is { Text: "revision" }
            && DurationOf(option) is { Ticks: > 0 } duration)
        {
            settings.Node = settings.Node with { HistoryRetentionRevisions = duration.Ticks * TimeSpan.NanosecondsPerTick };
            Note(option, $"{settings.Node.HistoryRetentionRevisions} revisions.");
            settings.Texts.Remove(option);
        }

        settings.Node = settings.Node with { HistoryRetention = TakeDuration(option) };
    }

    private void BoundBcryptCost()
    {
        var option = OptionTable.BcryptCost;
        if (NumberOf(option) is >= 0 and var cost && !option.Bounds!.Contains(cost) && settings.Texts.Remove(option, out var given))
            settings.Note($"{given.Origin} is {cost}, but must be {option.Bounds}. The default is used, as in etcd.");
    }

    private void BoundTokenLifetime()
    {
        if (!settings.Texts.Remove(OptionTable.AuthToken, out var given))
            return;
        var parts = given.Text.Split(',')
            .Where(part => !(part.Split('=') is ["ttl", var ttl] && EtcdFlag.ParseDuration(ttl) == TimeSpan.Zero));
        settings.Set(OptionTable.AuthToken, string.Join(',', parts), given.Origin);
    }

    /// <summary>A limit that contradicts an explicit memory limit is left for the node to refuse.</summary>
    private void BoundRequests(RequestLimitCost cost)
    {
        var option = cost.Option;
        var isMemoryDerived = settings.Texts.GetValueOrDefault(OptionTable.MemoryLimit) is null or { Text: "0" };
        var possible = Math.Min(NumberOf(option) ?? 0, option.Bounds!.Max);
        if (isMemoryDerived && cost.MaxWithin(MemoryBudget.Of(settings.Node)) is var affordable && affordable < possible)
        {
            Note(option, $"{affordable}. {possible} needs {OptionTable.MemoryLimit.Flag} of at least {cost.MemoryFor(possible)}.");
            Set(option, affordable);
        }
        else
        {
            Clamp(option);
        }
    }

    /// <summary>Null for no time, which means the default, and for a text that is not a duration.</summary>
    private TimeSpan? TakeDuration(OptionInfo option)
    {
        if (DurationOf(option) is not { } duration)
            return null;
        if (duration > TimeSpan.Zero && !option.Bounds!.Contains(duration))
        {
            Note(option, $"{option.Bounds.Min}ms.");
            duration = TimeSpan.FromMilliseconds(option.Bounds.Min);
        }

        settings.Texts.Remove(option);
        return duration > TimeSpan.Zero ? duration : null;
    }

    private void DefaultIfZero(OptionInfo option)
    {
        if (NumberOf(option) == 0)
            settings.Texts.Remove(option);
    }

    private void Clamp(NumberOption<int> option)
    {
        DefaultIfZero(option);
        if (NumberOf(option) is not (> 0 and var number))
            return;
        var bounded = Math.Clamp(number, option.Accepted.Min, option.Accepted.Max);
        if (bounded != number)
            Note(option, $"{bounded}.");
        Set(option, bounded);
    }

    private void Note(OptionInfo option, string meaning) =>
        settings.Note($"{settings.Texts[option].Origin} is {settings.Texts[option].Text}, which counts as {meaning}");

    private void Set(NumberOption<int> option, long value)
    {
        settings.Set(option, (int)value, settings.Texts[option].Origin);
        settings.Texts.Remove(option);
    }

    private TimeSpan? DurationOf(OptionInfo option) =>
        settings.Texts.TryGetValue(option, out var given) ? EtcdFlag.ParseDuration(given.Text) : null;

    private long? NumberOf(OptionInfo option) =>
        settings.Texts.TryGetValue(option, out var given) ? EtcdFlag.ParseNumber(given.Text) : null;
}
