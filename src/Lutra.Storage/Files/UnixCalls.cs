using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Lutra.Storage.Files;

/// <summary>
/// Calls to libc whose results the base library hides, or which it lacks. Each returns 0 or the error number. Only interrupted calls are
/// repeated: after any other failed sync the kernel may have marked the pages clean.
/// </summary>
internal static partial class UnixCalls
{
    private const int Interrupted = 4;
    private const int MacInvalidArgument = 22;
    private const int MacInappropriateIoctl = 25;
    private const int MacNotSupported = 45;
    private const int LockExclusive = 2;
    private const int LockWithoutWaiting = 4;
    private const int FullSync = 51;
    private const int ReadOnly = 0;
    private const int ZeroRange = 0x10;
    private static readonly int closeOnExec = OperatingSystem.IsMacOS() ? 0x1000000 : 0x80000;

    public static bool IsWouldBlock(int error) => error == (OperatingSystem.IsMacOS() ? 35 : 11);

    public static bool IsNoSpace(int error) => error == 28 || error == (OperatingSystem.IsMacOS() ? 69 : 122);

    /// <summary>EIO, and on Linux also ENODATA, EBADMSG, EILSEQ and EUCLEAN, which its block layer and file systems use.</summary>
    public static bool IsDamage(int error) => error == 5 || (OperatingSystem.IsLinux() && error is 61 or 74 or 84 or 117);

    public static bool IsNoPermission(int error) => error is 1 or 13;

    public static bool IsReadOnly(int error) => error == 30;

    /// <summary>EBUSY, EXDEV, EINVAL or ENOTSUP.</summary>
    public static bool IsUnsupported(int error) => error is 16 or 18 or 22 || error == (OperatingSystem.IsMacOS() ? MacNotSupported : 95);

    /// <summary>Syncs the bytes of a file and the metadata that is needed to read them.</summary>
    public static int SyncData(SafeFileHandle handle)
    {
        int error;
        do
        {
            error = OperatingSystem.IsMacOS() ? SyncToMedium(handle) : ErrorOf(FdataSync(handle));
        }
        while (error == Interrupted);
        return error;
    }

    /// <summary>Syncs the names in a folder.</summary>
    public static int SyncFolder(string path)
    {
        using var handle = OpenToRead(path, out var error);
        if (handle is null)
            return error;
        do
        {
            error = OperatingSystem.IsMacOS() ? SyncToMedium(handle) : ErrorOf(FSync(handle));
        }
        while (error == Interrupted);
        return error;
    }

    /// <summary>Opens a file or folder without the shared lock that the base library takes; null if it fails.</summary>
    public static SafeFileHandle? OpenToRead(string path, out int error)
    {
        int descriptor;
        do
        {
            descriptor = Open(path, ReadOnly | closeOnExec);
            error = descriptor < 0 ? Marshal.GetLastPInvokeError() : 0;
        }
        while (error == Interrupted);
        return error == 0 ? new SafeFileHandle(descriptor, ownsHandle: true) : null;
    }

    /// <summary>Takes an advisory lock, which the kernel releases when the process ends.</summary>
    public static int TryLock(SafeFileHandle handle)
    {
        int error;
        do
        {
            error = ErrorOf(FLock(handle, LockExclusive | LockWithoutWaiting));
        }
        while (error == Interrupted);
        return error;
    }

    /// <summary>Only Linux has this call, and not on every file system.</summary>
    public static bool TryZeroRange(SafeFileHandle handle, long offset, long length) =>
        OperatingSystem.IsLinux() && Environment.Is64BitProcess && FAllocate(handle, ZeroRange, offset, length) == 0;

    public static int Move(string from, string to) => ErrorOf(Rename(from, to));

    // On macOS fsync leaves the data in the drive's cache. Only file systems without F_FULLFSYNC get the plain call: after an I/O error it
    // could succeed and hide the loss.
    private static int SyncToMedium(SafeFileHandle handle) => ErrorOf(FCntl(handle, FullSync)) switch
    {
        MacInvalidArgument or MacInappropriateIoctl or MacNotSupported => ErrorOf(FSync(handle)),
        var error => error,
    };

    private static int ErrorOf(int result) => result == 0 ? 0 : Marshal.GetLastPInvokeError();

    [LibraryImport("libc", EntryPoint = "open", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Open(string path, int flags);

    [LibraryImport("libc", EntryPoint = "fsync", SetLastError = true)]
    private static partial int FSync(SafeFileHandle handle);

    [LibraryImport("libc", EntryPoint = "fdatasync", SetLastError = true)]
    private static partial int FdataSync(SafeFileHandle handle);

    [LibraryImport("libc", EntryPoint = "fallocate")]
    private static partial int FAllocate(SafeFileHandle handle, int mode, long offset, long length);

    [LibraryImport("libc", EntryPoint = "fcntl", SetLastError = true)]
    private static partial int FCntl(SafeFileHandle handle, int command);

    [LibraryImport("libc", EntryPoint = "flock", SetLastError = true)]
    private static partial int FLock(SafeFileHandle handle, int operation);

    [LibraryImport("libc", EntryPoint = "rename", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Rename(string from, string to);

    [LibraryImport("libc", EntryPoint = "geteuid")]
    public static partial uint UserId();
}
