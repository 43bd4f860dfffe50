using Lutra.Cli.Output;

namespace Lutra.Cli.Commands.Shell;

/// <summary>
/// Writes that run in the background (<c>--sync=false</c>). Each prints a ticket number at once and its result once it is committed.
/// </summary>
internal sealed class Tickets(IShellOutput output)
{
    /// <summary>The most writes in flight. The next one waits until one of them completes.</summary>
    public const int PendingMax = 256;

    private readonly List<Task> pending = [];
    private int last;
    private int failed;

    /// <summary>The exit code of the first write that failed.</summary>
    public ExitCode Code => (ExitCode)Volatile.Read(ref failed);

    /// <summary>Prints the ticket number and starts the write. Must not be called concurrently.</summary>
    /// <param name="write">Runs the write and returns the text of its result.</param>
    public async Task StartAsync(Func<Task<string>> write, CancellationToken cancellationToken)
    {
        pending.RemoveAll(each => each.IsCompleted);
        if (pending.Count == PendingMax)
            await Task.WhenAny(pending).WaitAsync(cancellationToken);
        var number = ++last;
        output.WriteLine($"Ticket {number}");
        pending.Add(RunAsync(number, write));
    }

    public Task AllCompletedAsync() => Task.WhenAll(pending);

    private async Task RunAsync(int number, Func<Task<string>> write)
    {
        try
        {
            var outcome = await write();
            output.WriteLine($"Ticket {number}: {outcome}");
        }
        catch (LutraException fault)
        {
            output.WriteError($"Error: ticket {number}: {fault.Message}");
            Interlocked.CompareExchange(ref failed, (int)ErrorOutput.ExitCodeOf(fault), (int)ExitCode.Ok);
        }
    }
}
