namespace Lutra.Extensions.Node;

/// <summary>
/// Ends the process with a message and exit code 1 if the program does not catch the failure of its node. A host can report a failure only
/// by throwing, and the runtime aborts on an unhandled exception, with a core dump. A host that is stopped while it starts throws too.
/// </summary>
internal static class FailureExit
{
    private static Exception? latest;
    private static volatile bool isStartCancelled;

    static FailureExit() => AppDomain.CurrentDomain.UnhandledException += OnUnhandled;

    public static void Register(Exception failure) => Volatile.Write(ref latest, failure);

    /// <summary>
    /// The host was asked to stop before it had started. The cancellation that it throws then ends the process with code 0.
    /// </summary>
    public static void ExpectCancelledStart() => isStartCancelled = true;

    private static void OnUnhandled(object sender, UnhandledExceptionEventArgs unhandled)
    {
        if (latest is null && isStartCancelled && unhandled.ExceptionObject is OperationCanceledException)
            Environment.Exit(0);
        if (latest is not { } failure || !IsCausedBy(unhandled.ExceptionObject as Exception, failure))
            return;
        try
        {
            Console.Error.WriteLine($"The Lutra node failed: {failure.Message}");
        }
        catch (Exception)
        {
            // Opening standard error takes a file descriptor and loads an assembly, and a lack of descriptors may be the failure.
        }

        Environment.Exit(1);
    }

    // A node that fails while the host starts cancels that start.
    private static bool IsCausedBy(Exception? thrown, Exception failure) => thrown == failure || thrown switch
    {
        null => false,
        OperationCanceledException or LutraException { Error: LutraError.Stopped } => true,
        AggregateException all => all.InnerExceptions.Any(inner => IsCausedBy(inner, failure)),
        _ => IsCausedBy(thrown.InnerException, failure),
    };
}
