namespace Lutra.Settings.Rollouts.Turns;

internal sealed record RolloutOptions(
    string Prefix, TimeSpan Grace, TimeSpan MinReady, string? Check, TimeSpan CheckTimeout, TimeSpan MinServing)
{
    public TimeSpan ReadyTimeout => MinReady + CheckTimeout;
}
