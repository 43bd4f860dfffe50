using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Lutra.Storage.Files;

/// <summary>The Windows counterparts of <see cref="UnixCalls"/>. Each returns 0 or the error number.</summary>
internal static partial class WindowsCalls
{
    private const int InvalidFunction = 1;
    private const int AccessDenied = 5;
    private const int SharingViolation = 32;
    private const int HandleDiskFull = 39;
    private const int NotSupported = 50;
    private const int InvalidParameter = 87;
    private const int DiskFull = 112;
    private const int DiskQuotaExceeded = 1295;

    private const uint GenericWrite = 0x40000000;
    private const uint BackupSemantics = 0x02000000;
    private const uint ReplaceExisting = 1;
    private const uint WriteThrough = 8;

    private static readonly TimeSpan InUseTimeout = TimeSpan.FromSeconds(10);

    public static bool IsNoSpace(int error) => error is DiskFull or HandleDiskFull or DiskQuotaExceeded;

    /// <summary>ERROR_CRC, _SECTOR_NOT_FOUND, _READ_FAULT, _DATA_CHECKSUM_ERROR, _IO_DEVICE and _FILE_CORRUPT.</summary>
    public static bool IsDamage(int error) => error is 23 or 27 or 30 or 323 or 1117 or 1392;

    public static bool IsNoPermission(int error) => error == AccessDenied;

    /// <summary>Syncs a file that is open for writing, with its metadata.</summary>
    public static int SyncData(SafeFileHandle handle) => ErrorOf(FlushFileBuffers(handle));

    /// <summary>
    /// Syncs the names in a folder where that is possible. Windows promises it for no file system, and it needs write access, which the
    /// parent of a data directory may deny. New and renamed files do not depend on it.
    /// </summary>
    public static int SyncFolder(string path)
    {
        using var handle = CreateFile(Extended(path), GenericWrite, FileShare.ReadWrite | FileShare.Delete, 0, FileMode.Open, BackupSemantics, 0);
        var error = handle.IsInvalid ? Marshal.GetLastPInvokeError() : SyncData(handle);
        return error is InvalidFunction or NotSupported or InvalidParameter or AccessDenied or SharingViolation ? 0 : error;
    }

    /// <summary>Returns when the new name is on disk, unlike <see cref="File.Move(string, string, bool)"/>.</summary>
    public static int Move(string from, string to) => RetryWhileInUse(() => MoveFileEx(Extended(from), Extended(to), ReplaceExisting | WriteThrough));

    public static int Delete(string path) => RetryWhileInUse(() => DeleteFile(Extended(path)));

    // A file cannot be replaced or deleted while another program, such as a virus scanner, has it open.
    private static int RetryWhileInUse(Func<bool> call)
    {
        var error = 0;
        SpinWait.SpinUntil(() => (error = ErrorOf(call())) is not (AccessDenied or SharingViolation), InUseTimeout);
        return error;
    }

    // Only paths in this form may exceed 260 characters.
    private static string Extended(string path) => Path.GetFullPath(path).Replace('/', '\\') switch
    {
        ['\\', '\\', '?' or '.', '\\', ..] device => device,
        ['\\', '\\', .. var share] => $@"\\?\UNC\{share}",
        var local => $@"\\?\{local}",
    };

    private static int ErrorOf(bool succeeded) => succeeded ? 0 : Marshal.GetLastPInvokeError();

    [LibraryImport("kernel32", SetLastError = true)]
    [return: MarshalAs(UnmanagedType.Bool)]
    private static partial bool FlushFileBuffers(SafeFileHandle handle);

    [LibraryImport("kernel32", EntryPoint = "CreateFileW", SetLastError = true, StringMarshalling = StringMarshalling.Utf16)]
    private static partial SafeFileHandle CreateFile(string path, uint access, FileShare share, nint security, FileMode mode, uint flags, nint template);

    [LibraryImport("kernel32", EntryPoint = "MoveFileExW", SetLastError = true, StringMarshalling = StringMarshalling.Utf16)]
    [return: MarshalAs(UnmanagedType.Bool)]
    private static partial bool MoveFileEx(string from, string to, uint flags);

    [LibraryImport("kernel32", EntryPoint = "DeleteFileW", SetLastError = true, StringMarshalling = StringMarshalling.Utf16)]
    [return: MarshalAs(UnmanagedType.Bool)]
    private static partial bool DeleteFile(string path);
}
