namespace Lutra.Cli.Commands.Programs.Rollouts;

internal sealed record RolloutOptions(
    string Prefix, TimeSpan Grace, TimeSpan MinReady, string? Check, TimeSpan CheckTimeout, TimeSpan MinServing)
{
    public TimeSpan ReadyTimeout => MinReady + CheckTimeout;
}
