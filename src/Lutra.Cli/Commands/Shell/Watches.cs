using Lutra.Cli.Output;

namespace Lutra.Cli.Commands.Shell;

/// <summary>Watches that run in the background of a session and print each change.</summary>
internal sealed class Watches(IShellOutput output)
{
    public const int CountMax = 16;

    private readonly Lock gate = new();
    private readonly SortedDictionary<int, CancellationTokenSource> open = [];
    private int last;

    /// <summary>Returns once the watch is established. Every later change is printed.</summary>
    public async Task StartAsync(ILutraClient client, KeyRange range, CancellationToken cancellationToken)
    {
        int number;
        var stop = new CancellationTokenSource();
        lock (gate)
        {
            if (open.Count == CountMax)
                throw new LutraException(LutraError.Overloaded, $"There are already {CountMax} watches. Stop one with unwatch.");
            number = ++last;
            open.Add(number, stop);
        }

        var changes = client.WatchAsync(new WatchOperation(range), stop.Token).GetAsyncEnumerator(CancellationToken.None);
        try
        {
            await using var given = cancellationToken.Register(stop.Cancel);
            await changes.MoveNextAsync();
        }
        catch (Exception fault) when (fault is LutraException or OperationCanceledException)
        {
            End(number);
            await changes.DisposeAsync();
            throw;
        }

        output.WriteLine($"Watch {number} started after revision {changes.Current.Revision}. Stop it with: unwatch {number}");
        _ = ReportAsync(number, changes);
    }

    /// <summary>Returns false if there is no watch with this number.</summary>
    public bool End(int number)
    {
        lock (gate)
        {
            if (!open.Remove(number, out var stop))
                return false;
            stop.Cancel();
            return true;
        }
    }

    /// <summary>Stops all watches and returns their number.</summary>
    public int EndAll()
    {
        lock (gate)
        {
            var count = open.Count;
            foreach (var stop in open.Values)
                stop.Cancel();
            open.Clear();
            return count;
        }
    }

    private async Task ReportAsync(int number, IAsyncEnumerator<WatchBatch> changes)
    {
        try
        {
            do
            {
                foreach (var change in changes.Current.Events)
                {
                    var key = ResultWriter.Text(change.Current.Key.Span);
                    output.WriteLine(change.IsDelete
                        ? $"[{number}] {key} deleted (revision {change.Current.ModRevision})"
                        : $"[{number}] {key} = {ResultWriter.Text(change.Current.Value.Span)} (revision {change.Current.ModRevision})");
                }
            }
            while (await changes.MoveNextAsync());
        }
        catch (OperationCanceledException)
        {
            // Stopped by the user.
        }
        catch (LutraException fault)
        {
            output.WriteError($"Error: watch {number} failed: {fault.Message}");
        }
        finally
        {
            End(number);
            await changes.DisposeAsync();
        }
    }
}
