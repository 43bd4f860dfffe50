using System.Runtime.InteropServices;

namespace Lutra.Storage.Files;

/// <summary>Converts errors of the operating system and the base library to <see cref="DiskException"/>s.</summary>
internal static class OsErrors
{
    public static DiskException Of(string path, string operation, int error)
    {
        if (IsNoSpace(error))
            return new DiskFullException(path, operation);
        if (IsNoPermission(error))
            return NoPermission(path, operation, null);
        return new DiskException(path, operation, $"{Marshal.GetPInvokeErrorMessage(error)} (error {error})")
        {
            IsRefusal = !OperatingSystem.IsWindows() && UnixCalls.IsUnsupported(error),
        };
    }

    /// <summary>The low 16 bits of the HResult of an <see cref="IOException"/> are the error number.</summary>
    public static DiskException Of(string path, string operation, Exception exception) => exception switch
    {
        DiskException known => known,
        UnauthorizedAccessException => NoPermission(path, operation, exception),
        FileNotFoundException or DirectoryNotFoundException => new DiskException(path, operation, "no such file or directory", exception),
        IOException when IsNoSpace(exception.HResult & 0xffff) => new DiskFullException(path, operation, exception),
        _ => new DiskException(path, operation, exception.Message, exception),
    };

    /// <summary>An unreadable sector is damage, like a wrong checksum. btrfs and ZFS report all damage in this way.</summary>
    public static DiskException OfRead(string path, long offsetBytes, Exception exception)
    {
        var error = exception is IOException ? exception.HResult & 0xffff : 0;
        return (OperatingSystem.IsWindows() ? WindowsCalls.IsDamage(error) : UnixCalls.IsDamage(error))
            ? new DamagedFileException(path, offsetBytes, $"{Marshal.GetPInvokeErrorMessage(error)} (error {error})")
            : Of(path, "read", exception);
    }

    /// <summary>Whether <see cref="Of(string, string, Exception)"/> can convert the exception.</summary>
    public static bool IsKnown(Exception exception) => exception is IOException or UnauthorizedAccessException;

    public static bool IsNoPermission(int error) =>
        OperatingSystem.IsWindows() ? WindowsCalls.IsNoPermission(error) : UnixCalls.IsNoPermission(error);

    private static bool IsNoSpace(int error) => OperatingSystem.IsWindows() ? WindowsCalls.IsNoSpace(error) : UnixCalls.IsNoSpace(error);

    // The host of a container knows its user only by number. The user often has no passwd entry, and the lookup throws if there is no
    // passwd file at all.
    private static string UserName()
    {
        if (OperatingSystem.IsWindows())
            return $"'{Environment.UserName}'";
        try
        {
            return Environment.UserName is { Length: > 0 } name ? $"'{name}' ({UnixCalls.UserId()})" : $"{UnixCalls.UserId()}";
        }
        catch (IOException)
        {
            return $"{UnixCalls.UserId()}";
        }
    }

    private static DiskException NoPermission(string path, string operation, Exception? inner) => new(
        path,
        operation,
        $"permission denied for user {UserName()}, who needs read and write access to the directory and its contents",
        inner)
    {
        IsRefusal = true,
    };
}
