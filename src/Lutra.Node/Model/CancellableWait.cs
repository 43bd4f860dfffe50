namespace Lutra.Node.Model;

/// <summary>
/// Like <see cref="Task.WaitAsync(CancellationToken)"/>, without an allocation if the task has completed or the token cannot be cancelled.
/// Cancelling only ends the wait: the request may still be executed.
/// </summary>
internal static class CancellableWait
{
    public static ValueTask<T> WaitAsync<T>(this ValueTask<T> task, CancellationToken cancellationToken) =>
        cancellationToken.CanBeCanceled && !task.IsCompleted ? new(task.AsTask().WaitAsync(cancellationToken)) : task;

    public static ValueTask WaitAsync(this ValueTask task, CancellationToken cancellationToken) =>
        cancellationToken.CanBeCanceled && !task.IsCompleted ? new(task.AsTask().WaitAsync(cancellationToken)) : task;
}
