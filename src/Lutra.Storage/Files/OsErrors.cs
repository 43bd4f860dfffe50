using System.Runtime.InteropServices;

namespace Lutra.Storage.Files;

/// <summary>Converts errors of the operating system and the base library to <see cref="DiskException"/>s.</summary>
internal static class OsErrors
{
    private const int WindowsDiskFull = unchecked((int)0x80070070);
    private const int WindowsHandleDiskFull = unchecked((int)0x80070027);

    public static DiskException Of(string path, string operation, int error)
    {
        if (!OperatingSystem.IsWindows() && UnixCalls.IsNoSpace(error))
            return new DiskFullException(path, operation);
        if (!OperatingSystem.IsWindows() && UnixCalls.IsNoPermission(error))
            return NoPermission(path, operation, null);
        return new DiskException(path, operation, $"{Marshal.GetPInvokeErrorMessage(error)} (error {error})");
    }

    /// <summary>On Unix the HResult of an <see cref="IOException"/> is the error number.</summary>
    public static DiskException Of(string path, string operation, Exception exception) => exception switch
    {
        DiskException known => known,
        UnauthorizedAccessException => NoPermission(path, operation, exception),
        FileNotFoundException or DirectoryNotFoundException => new DiskException(path, operation, "no such file or directory", exception),
        IOException { HResult: WindowsDiskFull or WindowsHandleDiskFull } => new DiskFullException(path, operation, exception),
        IOException { HResult: var error } when !OperatingSystem.IsWindows() && UnixCalls.IsNoSpace(error) =>
            new DiskFullException(path, operation, exception),
        _ => new DiskException(path, operation, exception.Message, exception),
    };

    /// <summary>Whether <see cref="Of(string, string, Exception)"/> can convert the exception.</summary>
    public static bool IsKnown(Exception exception) => exception is IOException or UnauthorizedAccessException;

    private static DiskException NoPermission(string path, string operation, Exception? inner) => new(
        path,
        operation,
        $"permission denied for user '{Environment.UserName}', who needs read and write access to the data directory and its contents",
        inner);
}
