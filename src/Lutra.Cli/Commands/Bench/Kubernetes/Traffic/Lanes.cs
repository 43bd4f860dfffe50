namespace Lutra.Cli.Commands.Bench.Kubernetes.Traffic;

/// <summary>
/// Limits the concurrent writes of an API server, as a real one does. A waiting write is only two numbers, so a store that falls behind
/// does not also slow the generator down.
/// </summary>
/// <param name="write">Receives the turn and its intended start.</param>
/// <param name="abandoned">Receives the same for each write that is unfinished when the run ends early.</param>
internal sealed class Lanes(Func<long, long, Task> write, RunTasks tasks, Action<long, long>? abandoned = null)
{
    private const int Count = 200;

    private readonly Lock gate = new();
    private readonly Queue<(long Turn, long Intended)> waiting = [];
    private int running;

    public void Start(long turn, long intended)
    {
        lock (gate)
        {
            if (running == Count)
            {
                waiting.Enqueue((turn, intended));
                tasks.CheckBacklog(waiting.Count);
                return;
            }

            running++;
        }

        tasks.Add(RunAsync((turn, intended)));
    }

    private async Task RunAsync((long Turn, long Intended) next)
    {
        while (true)
        {
            try
            {
                await write(next.Turn, next.Intended);
            }
            catch
            {
                Abandon(next);
                throw;
            }

            lock (gate)
            {
                if (waiting.TryDequeue(out next))
                    continue;
                running--;
                return;
            }
        }
    }

    private void Abandon((long Turn, long Intended) failed)
    {
        lock (gate)
        {
            foreach (var (turn, intended) in waiting.Prepend(failed))
                abandoned?.Invoke(turn, intended);
            waiting.Clear();
        }
    }
}
