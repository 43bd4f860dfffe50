namespace Lutra.Recipes.Updates;

/// <summary>One caller's update of several keys, and the outcome of its function's latest run.</summary>
internal sealed class UpdateCall
{
    [ThreadStatic]
    private static bool isInFunction;

    private readonly Func<KeyUpdate, object?> function;
    private readonly CancellationToken cancellationToken;
    private readonly ExecutionContext? context = ExecutionContext.Capture();
    private readonly TaskCompletionSource<object?> result = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private object? returned;
    private Exception? thrown;

    public UpdateCall(IEnumerable<string> keys, Func<KeyUpdate, object?> function, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(keys);
        (Keys, this.function, this.cancellationToken) = ([.. keys.Distinct()], function, cancellationToken);
        if (Keys.Length == 0 || Array.Exists(Keys, string.IsNullOrEmpty))
            throw new ArgumentException("An update needs at least one key, and no key may be empty.", nameof(keys));
        if (isInFunction)
            throw new InvalidOperationException("The function of an update cannot start another update. Name all keys in one call.");
    }

    public string[] Keys { get; }

    public required ILutraClient Client { get; init; }

    /// <summary>For the keys that it creates.</summary>
    public TimeSpan? TimeToLive { get; init; }

    public Task<object?> Result => result.Task;

    public bool IsCancelled => cancellationToken.IsCancellationRequested;

    /// <summary>Runs the function, and enters its changes into <paramref name="values"/> unless it throws or is cancelled.</summary>
    /// <returns>The size of its keys' values afterwards.</returns>
    public long Run(Dictionary<string, UpdatedValue> values)
    {
        var own = Keys.ToDictionary(key => key, key => values[key]);
        var update = new KeyUpdate(Client, own, TimeToLive);
        (isInFunction, thrown) = (true, null);
        try
        {
            if (context is null)
                returned = function(update);
            else
                ExecutionContext.Run(context, _ => returned = function(update), null);
            cancellationToken.ThrowIfCancellationRequested();
            foreach (var (key, value) in own)
                values[key] = value;
        }
        catch (Exception failure)
        {
            thrown = failure;
        }
        finally
        {
            isInFunction = false;
            update.End();
        }

        return Keys.Sum(key => values[key].Bytes?.Length ?? 0L);
    }

    /// <summary>The values that the latest run saw have turned out to be true. An exception needs that proof as much as a result.</summary>
    public void Confirm()
    {
        if (thrown is null)
            result.TrySetResult(returned);
        else
            Fail(thrown);
    }

    public void Fail(Exception failure)
    {
        if (IsCancelled)
            result.TrySetCanceled(cancellationToken);
        else
            result.TrySetException(failure);
    }
}
