using Microsoft.Extensions.Options;

namespace Lutra.Extensions.Hosting.Configuration;

/// <summary>
/// Gives a trial the verdict that a host gets at its start. The validator's synchronous method may refuse everything, or skip rules.
/// </summary>
internal sealed class AwaitedValidator<T>(IAsyncValidateOptions<T> validator) : IValidateOptions<T>
    where T : class
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(30);

    public ValidateOptionsResult Validate(string? name, T options)
    {
        // It begins on this thread, which sees the settings on trial, but must not wait for this thread to go on.
        var context = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(null);
        using var limit = new CancellationTokenSource(Limit);
        try
        {
            return validator.ValidateAsync(name, options, limit.Token).WaitAsync(limit.Token).GetAwaiter().GetResult();
        }
        catch (OperationCanceledException) when (limit.IsCancellationRequested)
        {
            return ValidateOptionsResult.Fail("The validation did not end in time.");
        }
        finally
        {
            SynchronizationContext.SetSynchronizationContext(context);
        }
    }
}
