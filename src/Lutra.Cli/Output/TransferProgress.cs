using System.Diagnostics;
using System.Globalization;

namespace Lutra.Cli.Output;

/// <summary>Shows the progress of a transfer: a bar if standard error is a terminal, otherwise optional lines for each tenth.</summary>
internal sealed class TransferProgress
{
    private const int BarCells = 30;
    private static readonly TimeSpan BetweenDrawings = TimeSpan.FromMilliseconds(100);

    private readonly string what;
    private readonly double total;
    private readonly Action<string> write;
    private readonly Func<TimeSpan> elapsed;
    private TimeSpan nextDrawing = BetweenDrawings;

    /// <param name="elapsed">Time since the start.</param>
    internal TransferProgress(string what, double total, Action<string> write, Func<TimeSpan> elapsed)
    {
        this.what = what;
        this.total = total;
        this.write = write;
        this.elapsed = elapsed;
    }

    /// <param name="total">The amount at the end. The work reports the amount so far.</param>
    /// <param name="log">Receives lines if there is no terminal; may be null.</param>
    public static async Task<T> ShowAsync<T>(string what, double total, Func<Action<double>, Task<T>> work, Action<string>? log = null)
    {
        if (total > 0 && Console.IsErrorRedirected && log is not null)
            return await work(Tenths(what, total, log));
        if (Console.IsErrorRedirected || total <= 0)
            return await work(_ => { });
        var started = Stopwatch.GetTimestamp();
        var progress = new TransferProgress(what, total, StandardStreams.RawError.Write, () => Stopwatch.GetElapsedTime(started));
        try
        {
            return await work(progress.Moved);
        }
        finally
        {
            progress.End();
        }
    }

    /// <summary>For blocking work that reports its progress from 0 to 1.</summary>
    public static T Show<T>(string what, Func<Action<double>, T> work) =>
        ShowAsync(what, 1, moved => Task.FromResult(work(moved))).GetAwaiter().GetResult();

    internal static Action<double> Tenths(string what, double total, Action<string> log)
    {
        var told = 0;
        return moved =>
        {
            var tenths = (int)(10 * moved / total);
            if (tenths <= told)
                return;
            told = tenths;
            log(string.Create(CultureInfo.InvariantCulture, $"{what}: {moved} of {total}"));
        };
    }

    internal void Moved(double moved)
    {
        var now = elapsed();
        if (now < nextDrawing)
            return;
        nextDrawing = now + BetweenDrawings;
        var part = Math.Clamp(moved / total, 0, 1);
        var filled = (int)(part * BarCells);
        var left = part > 0 ? $"{TimeSpan.FromSeconds(now.TotalSeconds * (1 - part) / part):mm\\:ss} left" : "";
        write(string.Create(CultureInfo.InvariantCulture, $"\r\e[K{what} \e[32m{new string('━', filled)}\e[90m{new string('━', BarCells - filled)}\e[0m {(int)(part * 100),3}%  {left}"));
    }

    /// <summary>Removes the bar, if there is one, so that a result can be printed. The next drawing brings it back.</summary>
    public static void ClearLine()
    {
        if (!Console.IsErrorRedirected && !Console.IsOutputRedirected)
            StandardStreams.RawError.Write("\r\e[K");
    }

    private void End() => write("\r\e[K");
}
