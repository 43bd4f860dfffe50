using System.Diagnostics;
using System.Runtime.CompilerServices;

namespace Lutra.Testing;

/// <summary>Waits for a state that no event announces. A timeout quotes the condition.</summary>
internal static class Poll
{
    // Long enough for a busy machine. Only a test that fails waits for it.
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(3);

    /// <param name="log">What the timeout reports besides the condition.</param>
    public static Task UntilAsync(
        Func<bool> holds, Func<string>? log = null, [CallerArgumentExpression(nameof(holds))] string condition = "") =>
        UntilAsync(() => Task.FromResult(holds()), log, condition);

    /// <param name="log">What the timeout reports besides the condition.</param>
    public static async Task UntilAsync(
        Func<Task<bool>> holds, Func<string>? log = null, [CallerArgumentExpression(nameof(holds))] string condition = "")
    {
        for (var clock = Stopwatch.StartNew(); ; await Task.Delay(10))
        {
            // The condition gets one more chance after the timeout, because the whole process may have been stalled.
            var isLast = clock.Elapsed > Timeout;
            if (await holds())
                return;
            if (isLast)
                throw new TimeoutException($"Not within {Timeout}: {condition}\n{log?.Invoke()}");
        }
    }

    /// <summary>Returns the first value for which the condition holds. A timeout reports the last one.</summary>
    public static async Task<T> ValueAsync<T>(
        Func<Task<T>> read, Func<T, bool> holds, [CallerArgumentExpression(nameof(holds))] string condition = "")
    {
        T value = default!;
        await UntilAsync(async () => holds(value = await read()), () => $"The last value: {value}", condition);
        return value;
    }
}
