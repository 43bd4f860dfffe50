using Lutra.Keyspace.Commands;
using Lutra.Node.Model.Options;

namespace Lutra.Standby;

/// <summary>Writes changes to the log in order, many commands at a time. For one caller at a time.</summary>
internal sealed class ChangeWriter(FollowContext context)
{
    private const int CommandsMax = 1024;
    private const int BytesMax = 2 * 1024 * 1024;

    private readonly Queue<(Task Written, int Bytes)> window = new();
    private readonly TaskCompletionSource failed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long windowBytes;

    /// <summary>Fails with the first command that fails, also while nobody writes. The applier refuses all commands after that.</summary>
    public Task Failed => failed.Task;

    /// <summary>Returns once the command is on its way.</summary>
    public async ValueTask WriteAsync(ChangesCommand command, CancellationToken stop)
    {
        var bytes = command.Changes.Sum(change => change.SizeBytes);
        while (window.TryPeek(out var oldest)
            && (oldest.Written.IsCompleted || window.Count == CommandsMax || windowBytes + bytes > BytesMax))
            await TakeOldestAsync();
        stop.ThrowIfCancellationRequested();
        window.Enqueue((TrackAsync(command, stop), bytes));
        windowBytes += bytes;
    }

    /// <summary>Returns once all commands are applied.</summary>
    public async Task DrainAsync()
    {
        while (window.Count > 0)
            await TakeOldestAsync();
    }

    private Task TakeOldestAsync()
    {
        var (written, bytes) = window.Dequeue();
        windowBytes -= bytes;
        return written;
    }

    private async Task TrackAsync(ChangesCommand command, CancellationToken stop)
    {
        try
        {
            await context.WriteAsync(command, stop);
        }
        catch (LutraException refused)
        {
            failed.TrySetException(Explain(refused, command));
            await Failed;
        }
    }

    private Exception Explain(LutraException refused, ChangesCommand command)
    {
        if (refused.Error is not (LutraError.TooLarge or LutraError.InvalidArgument) || command.Changes.IsEmpty)
            return refused;
        var isValue = refused.Error == LutraError.TooLarge;
        var (key, version) = command.Changes.MaxBy(change => isValue ? change.SizeBytes : change.Key.Length);
        var advice = $"Revision {version.ModRevision} of the source has a value that this cluster refuses. "
            + $"Raise {context.Node.Options.Names[OptionTable.MaxRequestBytes]} on all nodes. ";
        return new RefusedDataException((isValue ? advice : "") + refused.Message, version.ModRevision, key);
    }
}
