using System.Runtime.InteropServices;
using System.Text;
using Lutra.Cli.Output;

namespace Lutra.Cli.Screen;

/// <summary>Shows a picture that changes on the terminal's alternate screen, and restores the terminal at the end.</summary>
internal sealed class LiveTerminal : IDisposable
{
    private const string Enter = "\e[?1049h\e[?25l";
    private const string Leave = "\e[0m\e[?25h\e[?1049l";

    private readonly Lock gate = new();
    private readonly CancellationTokenSource ended;
    private readonly PosixSignalRegistration[] signals;
    private readonly bool hasColour = string.IsNullOrEmpty(Environment.GetEnvironmentVariable("NO_COLOR"));
    private Grid? shown;

    private LiveTerminal(CancellationToken cancellationToken)
    {
        Console.OutputEncoding = new UTF8Encoding(encoderShouldEmitUTF8Identifier: false);
        ended = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        PosixSignal[] ending = [PosixSignal.SIGINT, PosixSignal.SIGTERM, PosixSignal.SIGHUP];
        signals = [.. ending.Select(each => PosixSignalRegistration.Create(each, End)), .. Suspensions()];
        Write(Enter);
    }

    /// <summary>Whether there is a terminal that can show it, of any size.</summary>
    public static bool Exists =>
        !Console.IsInputRedirected && !Console.IsOutputRedirected && Environment.GetEnvironmentVariable("TERM") is not ("dumb" or "");

    /// <summary>Returns when the user or a signal ends it.</summary>
    /// <param name="press">Handles a key; false: the key ends it.</param>
    /// <param name="draw">Draws a frame for a terminal of this width and height.</param>
    public static async Task ShowAsync(TimeSpan frameTime, Func<ConsoleKeyInfo, bool> press, Func<int, int, Grid> draw, CancellationToken cancellationToken)
    {
        using var terminal = new LiveTerminal(cancellationToken);
        using var frames = new PeriodicTimer(frameTime);
        while (!terminal.ended.IsCancellationRequested)
        {
            while (Console.KeyAvailable)
            {
                if (!press(Console.ReadKey(intercept: true)))
                    return;
            }

            terminal.Draw(draw);
            await frames.WaitForNextTickAsync(CancellationToken.None);
        }
    }

    public void Dispose()
    {
        foreach (var signal in signals)
            signal.Dispose();
        ended.Dispose();
        Write(Leave);
    }

    private void Draw(Func<int, int, Grid> draw)
    {
        lock (gate)
        {
            var next = draw(Console.WindowWidth, Console.WindowHeight);
            StandardStreams.RawOut.Write(GridDiff.Between(shown, next, hasColour));
            shown = next;
        }
    }

    // Ctrl+Z is ignored. After a stop by another process the screen is drawn again, since something else may have written to it.
    private IEnumerable<PosixSignalRegistration> Suspensions() => OperatingSystem.IsWindows()
        ? []
        : [PosixSignalRegistration.Create(PosixSignal.SIGTSTP, static signal => signal.Cancel = true), PosixSignalRegistration.Create(PosixSignal.SIGCONT, _ => Write(Enter))];

    private void Write(string text)
    {
        lock (gate)
        {
            StandardStreams.RawOut.Write(text);
            StandardStreams.RawOut.Flush();
            shown = null;
        }
    }

    private void End(PosixSignalContext signal)
    {
        signal.Cancel = true;
        ended.Cancel();
    }
}
