using System.Diagnostics;

namespace Lutra.Storage.Checks;

/// <summary>
/// Marks the places where the order of two accesses to shared state matters. Such a window lasts nanoseconds, so a test that probes it
/// pauses the thread there. Mark the member that reads a value, not its callers, so that the mark moves with the read.
/// </summary>
internal static class RaceWindow
{
    /// <summary>Runs in every window of the process. Only tests set it.</summary>
    public static Action? Pause { get; set; }

    [Conditional("DEBUG")]
    public static void Here() => Pause?.Invoke();
}
