namespace Lutra.Cli.Supervision;

/// <summary>What a job gets, and when it has to end.</summary>
/// <param name="Variables">Added to the environment. They replace inherited ones.</param>
/// <param name="Grace">The time between SIGTERM and SIGKILL.</param>
internal sealed record JobOptions(IReadOnlyDictionary<string, string> Variables, TimeSpan Grace)
{
    /// <summary>A time that never comes, and that does not overflow in sums.</summary>
    public const long Never = long.MaxValue / 2;

    public static readonly TimeSpan DefaultGrace = TimeSpan.FromSeconds(10);

    /// <summary>
    /// If set, the job stops gracefully: a request to stop goes to the command alone, its other processes get SIGTERM when it has exited,
    /// and all are killed after this time. <see cref="TimeLeft"/> and <see cref="Revoked"/> still end them all together.
    /// </summary>
    public TimeSpan? DrainTime { get; init; }

    /// <summary>Receives the job before <see cref="Supervisor.RunAsync"/> returns its task.</summary>
    public Action<IJob>? Started { get; init; }

    /// <summary>
    /// Is awaited before the job is asked to end by a signal or by <see cref="Replaced"/>. It may be called twice, and must not fail.
    /// A second signal does not wait for it.
    /// </summary>
    public Func<Task>? BeforeStop { get; init; }

    /// <summary>Replaces standard input.</summary>
    public ReadOnlyMemory<byte>? Input { get; init; }

    /// <summary>The time until the job must be gone. It is asked again and again, and may grow.</summary>
    public Func<TimeSpan>? TimeLeft { get; init; }

    /// <summary>Ends the job, with the full grace period.</summary>
    public CancellationToken Replaced { get; init; }

    /// <summary>Ends the job within a second.</summary>
    public CancellationToken Revoked { get; init; }

    public long GraceMillis => (long)Grace.TotalMilliseconds;

    /// <summary>The <see cref="Environment.TickCount64"/> at which SIGTERM is due.</summary>
    public long Deadline() => TimeLeft is null ? Never : Environment.TickCount64 + (long)TimeLeft().TotalMilliseconds - GraceMillis;

    /// <summary>Writes the input and closes the pipe.</summary>
    public async Task WriteInputAsync(Stream pipe)
    {
        try
        {
            await using (pipe)
                await pipe.WriteAsync(Input.GetValueOrDefault());
        }
        catch (Exception failure) when (failure is IOException or ObjectDisposedException or OperationCanceledException)
        {
            // A command need not read its input.
        }
    }
}
