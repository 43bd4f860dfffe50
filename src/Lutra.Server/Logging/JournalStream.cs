using System.Runtime.InteropServices;
using Microsoft.Extensions.Logging;

namespace Lutra.Server.Logging;

/// <summary>A standard stream that may lead to systemd's journal, which takes each line's priority from a prefix and removes it.</summary>
internal sealed partial class JournalStream(int descriptor)
{
    public static readonly JournalStream Output = new(1);
    public static readonly JournalStream Error = new(2);

    /// <summary>The variable alone proves nothing, because a child process inherits it even if its output is redirected.</summary>
    public bool IsConnected { get; } =
        OperatingSystem.IsLinux() && Environment.GetEnvironmentVariable("JOURNAL_STREAM") is { } journal && journal == IdOf(descriptor);

    /// <summary>The text with the priority before each line, or unchanged if the stream leads elsewhere.</summary>
    public string WithPriority(LogLevel level, string text) =>
        IsConnected ? string.Join('\n', text.Split('\n').Select(line => line.Length == 0 ? "" : $"<{PriorityOf(level)}>{line}")) : text;

    private static int PriorityOf(LogLevel level) => level switch
    {
        <= LogLevel.Debug => 7,
        LogLevel.Information => 6,
        LogLevel.Warning => 4,
        LogLevel.Error => 3,
        _ => 2,
    };

    /// <summary>"DEVICE:INODE", with the numbers of fstat. Unlike its structure, that of statx is the same on all architectures.</summary>
    private static string? IdOf(int descriptor)
    {
        const int emptyPath = 0x1000, wantsInode = 0x100, inodeOffset = 32, majorOffset = 136, minorOffset = 140;
        Span<byte> status = stackalloc byte[256];
        if (Status(descriptor, "", emptyPath, wantsInode, status) != 0)
            return null;
        var major = MemoryMarshal.Read<uint>(status[majorOffset..]);
        var minor = MemoryMarshal.Read<uint>(status[minorOffset..]);
        var device = (minor & 0xff) | (major << 8) | ((minor & ~0xffu) << 12);
        return $"{device}:{MemoryMarshal.Read<ulong>(status[inodeOffset..])}";
    }

    [LibraryImport("libc", EntryPoint = "statx", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Status(int descriptor, string path, int flags, uint mask, Span<byte> status);
}
