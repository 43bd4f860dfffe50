namespace Lutra.Hosting.Following;

/// <summary>
/// Delays a comparison whose last attempts ended with their session, because each stalls a member of the source and may be what ended it.
/// For one session at a time.
/// </summary>
internal sealed class ComparisonBackoff(TimeSpan max)
{
    private static readonly TimeSpan First = TimeSpan.FromSeconds(5);

    private TimeSpan delay;
    private ulong request;

    /// <summary>How long a new session waits. An operator's new request does not wait.</summary>
    public TimeSpan DelayOf(ulong lastRequest) => lastRequest == request ? delay : TimeSpan.Zero;

    public void Began(ulong lastRequest) =>
        (delay, request) = (TimeSpan.FromTicks(Math.Min(Math.Max(First.Ticks, 2 * DelayOf(lastRequest).Ticks), max.Ticks)), lastRequest);

    public void Ended() => delay = TimeSpan.Zero;
}
