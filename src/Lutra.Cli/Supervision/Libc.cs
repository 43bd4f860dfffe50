using System.Runtime.InteropServices;

namespace Lutra.Cli.Supervision;

/// <summary>The calls for processes, signals and terminals that .NET lacks, on Linux and macOS.</summary>
internal static unsafe partial class Libc
{
    /// <summary>Room for any system's sigaction, sigset_t, termios and posix_spawn types, whose fields are never read here.</summary>
    public const int OpaqueWords = 64;

    public const int Interrupted = 4;
    public const int NoHang = 1;
    public const int ReportStops = 2;
    public const nint DefaultHandler = 0;
    public const nint IgnoringHandler = 1;

    [LibraryImport("libc", EntryPoint = "kill", SetLastError = true)]
    public static partial int Kill(int process, int signal);

    [LibraryImport("libc", EntryPoint = "raise")]
    public static partial void Raise(int signal);

    [LibraryImport("libc", EntryPoint = "sighold")]
    public static partial void Block(int signal);

    [LibraryImport("libc", EntryPoint = "sigrelse")]
    public static partial void Unblock(int signal);

    [LibraryImport("libc", EntryPoint = "signal")]
    public static partial void SetHandler(int signal, nint handler);

    [LibraryImport("libc", EntryPoint = "sigaction")]
    public static partial void SwapAction(int signal, long* action, long* previous);

    [LibraryImport("libc", EntryPoint = "waitpid", SetLastError = true)]
    public static partial int Wait(int process, out int status, int options);

    [LibraryImport("libc", EntryPoint = "getpgid")]
    public static partial int GroupOf(int process);

    [LibraryImport("libc", EntryPoint = "getsid")]
    public static partial int SessionOf(int process);

    /// <summary>Linux only.</summary>
    [LibraryImport("libc", EntryPoint = "prctl")]
    public static partial void Control(int option, nint value, nint unused1 = 0, nint unused2 = 0, nint unused3 = 0);

    [LibraryImport("libc", EntryPoint = "access", StringMarshalling = StringMarshalling.Utf8)]
    public static partial int Access(string path, int mode);

    [LibraryImport("libc", EntryPoint = "getenv", StringMarshalling = StringMarshalling.Utf8)]
    public static partial byte* Variable(string name);

    [LibraryImport("libc", EntryPoint = "open", StringMarshalling = StringMarshalling.Utf8)]
    public static partial int Open(string path, int flags);

    [LibraryImport("libc", EntryPoint = "tcgetpgrp")]
    public static partial int ForegroundGroup(int terminal);

    [LibraryImport("libc", EntryPoint = "tcsetpgrp")]
    public static partial void SetForegroundGroup(int terminal, int group);

    [LibraryImport("libc", EntryPoint = "tcgetattr")]
    public static partial int GetModes(int terminal, Span<long> modes);

    [LibraryImport("libc", EntryPoint = "tcsetattr")]
    public static partial void SetModes(int terminal, int when, ReadOnlySpan<long> modes);
}
