namespace Lutra.Settings.Copies;

/// <summary>Each lease needs a request of its own. Work on many of them makes these calls in parallel, to share round trips.</summary>
internal static class LeaseCalls
{
    public const int AtOnce = 128;

    public static ParallelOptions Parallel(CancellationToken cancellationToken) =>
        new() { MaxDegreeOfParallelism = AtOnce, CancellationToken = cancellationToken };
}
