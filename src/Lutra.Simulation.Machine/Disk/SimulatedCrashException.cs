namespace Lutra.Simulation.Machine.Disk;

/// <summary>
/// The machine or the process is gone. Thrown by the operation during which it crashed and by every later one of the same mount. Not a <see
/// cref="Storage.Files.DiskException"/>, so that production code cannot take it for a disk error.
/// </summary>
internal sealed class SimulatedCrashException(string message) : Exception(message);
