using Lutra.Node.Model;
using Lutra.Node.Model.Options;
using Lutra.Storage.Tables;

namespace Lutra.Node.Replica.Maintenance;

/// <summary>
/// Lets the scrubbers read the tables and the log at a gentle rate, and pauses ten times as long as a round took, so that it costs little.
/// Loop only.
/// </summary>
internal sealed class Scrubbing(TableStore tables, LogScrubber log, NodeClock clock, NodeTuning tuning, int tickMillis)
{
    private const int PausePerRound = 10;

    private readonly long bytesPerTick = Math.Max(1, (long)tuning.ScrubBytesPerSecond * tickMillis / 1000);
    private long beginsMillis = clock.NowMillis + tuning.ScrubPauseMillisMin;
    private long rounds;

    // A round is timed in ticks, so that time in which the process was suspended does not lengthen the pause.
    private long roundTicks;
    private long lastWallMillis;

    /// <summary>When the last full round ended, as the wall clock says; 0: none since the start. Thread-safe.</summary>
    public long LastWallMillis => Volatile.Read(ref lastWallMillis);

    public void Tick()
    {
        var nowMillis = clock.NowMillis;
        // The log may take longer than the tables.
        log.Allow(bytesPerTick);
        if (nowMillis < beginsMillis)
            return;
        if (tables.ScrubProgress.Rounds == rounds)
        {
            if (roundTicks++ == 0)
                log.BeginRound();
            tables.Scrub(bytesPerTick);
            return;
        }

        rounds = tables.ScrubProgress.Rounds;
        Volatile.Write(ref lastWallMillis, clock.WallMillis);
        beginsMillis = nowMillis + Math.Max(tuning.ScrubPauseMillisMin, PausePerRound * roundTicks * tickMillis);
        roundTicks = 0;
    }
}
