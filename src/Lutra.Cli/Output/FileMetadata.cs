using System.Runtime.InteropServices;

namespace Lutra.Cli.Output;

/// <summary>The kind, the owner and the permissions of a file on Unix.</summary>
internal static partial class FileMetadata
{
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;
    private const UnixFileMode Everyone =
        OwnerOnly | UnixFileMode.GroupRead | UnixFileMode.GroupWrite | UnixFileMode.OtherRead | UnixFileMode.OtherWrite;

    private static readonly Lazy<UnixFileMode> umask = new(ReadUmask);

    /// <summary>Gives a file that was created for its owner alone the mode of an ordinary new file.</summary>
    public static void ApplyUmask(string path)
    {
        // Another mode means that the file system has fixed permissions, and may refuse to change them.
        if (!OperatingSystem.IsWindows() && File.GetUnixFileMode(path) == OwnerOnly)
            File.SetUnixFileMode(path, Everyone & ~umask.Value);
    }

    /// <summary>Copies the mode, and on Linux also the owner and the group, as far as this user may.</summary>
    public static void CopyPermissions(string from, string to)
    {
        const uint unchanged = uint.MaxValue;
        if (!OperatingSystem.IsWindows() && File.GetUnixFileMode(from) is var mode && mode != File.GetUnixFileMode(to))
            File.SetUnixFileMode(to, mode);
        if (OperatingSystem.IsLinux() && StatusOf(from) is { } old && ChangeOwner(to, old.User, old.Group) != 0)
            _ = ChangeOwner(to, unchanged, old.Group);
    }

    public static bool IsRegularOrMissing(string path)
    {
        if (!OperatingSystem.IsLinux())
            return !path.StartsWith("/dev/", StringComparison.Ordinal);

        const int kindMask = 0xf000, regular = 0x8000, folder = 0x4000;
        return (StatusOf(path)?.Mode & kindMask) is null or regular or folder;
    }

    // It can be read only by setting it.
    private static UnixFileMode ReadUmask()
    {
        const int groupAndOthers = 0b000_111_111;
        var mask = SetUmask(groupAndOthers);
        _ = SetUmask(mask);
        return (UnixFileMode)mask;
    }

    private static (uint User, uint Group, int Mode)? StatusOf(string path)
    {
        // The layout of struct statx is the same on all architectures.
        const int currentFolder = -100, kindUserAndGroup = 0x19, userOffset = 20, groupOffset = 24, modeOffset = 28;
        Span<byte> status = stackalloc byte[256];
        if (Status(currentFolder, path, 0, kindUserAndGroup, ref MemoryMarshal.GetReference(status)) != 0)
            return null;
        return (MemoryMarshal.Read<uint>(status[userOffset..]), MemoryMarshal.Read<uint>(status[groupOffset..]),
            MemoryMarshal.Read<ushort>(status[modeOffset..]));
    }

    [LibraryImport("libc", EntryPoint = "lchown", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int ChangeOwner(string path, uint user, uint group);

    [LibraryImport("libc", EntryPoint = "umask")]
    private static partial int SetUmask(int mask);

    [LibraryImport("libc", EntryPoint = "statx", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Status(int folder, string path, int flags, uint mask, ref byte status);
}
