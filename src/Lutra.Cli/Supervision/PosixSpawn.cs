using System.ComponentModel;
using System.Runtime.InteropServices;
using System.Text;

namespace Lutra.Cli.Supervision;

/// <summary>Starts a program in a new process group, which <see cref="System.Diagnostics.Process"/> cannot do on Unix.</summary>
internal static unsafe partial class PosixSpawn
{
    public const string Shell = "/bin/sh";

    private const short SetsGroup = 2;
    private const short ResetsSignals = 4;
    private const int UnknownFormat = 8;

    /// <param name="words">The arguments, beginning with the program's name.</param>
    /// <param name="variables">Added to the environment of this process.</param>
    /// <param name="input">Replaces standard input. All other descriptors that this process inherited are passed on.</param>
    /// <exception cref="Win32Exception">The program cannot be started.</exception>
    public static ProcessGroup Start(string path, string[] words, IReadOnlyDictionary<string, string> variables, SafeHandle? input)
    {
        var actions = stackalloc long[Libc.OpaqueWords];
        var attributes = stackalloc long[Libc.OpaqueWords];
        var ignoredHere = stackalloc long[Libc.OpaqueWords];
        nint[] arguments = [.. words.Select(Marshal.StringToCoTaskMemUTF8), 0];
        nint[] environment = [.. EnvironmentWith(variables), 0];
        Check(InitActions(actions));
        Check(InitAttributes(attributes));
        try
        {
            AddSignal(ignoredHere, Signals.BrokenPipe);
            AddSignal(ignoredHere, Signals.TerminalOutput);
            Check(SetDefaultSignals(attributes, ignoredHere));
            Check(SetFlags(attributes, SetsGroup | ResetsSignals));
            if (input is not null)
                Check(AddDuplicate(actions, (int)input.DangerousGetHandle(), 0));
            var error = Spawn(out var id, path, actions, attributes, arguments, environment);

            // A script without #!, which execvp gives to the shell too.
            if (error == UnknownFormat && path != Shell)
                return Start(Shell, ["sh", path, .. words[1..]], variables, input);
            if (error == Executable.NotFound && path == Shell)
                throw new Win32Exception(error, $"There is no {Shell}.");
            Check(error);
            return new ProcessGroup(id);
        }
        finally
        {
            DestroyActions(actions);
            DestroyAttributes(attributes);
            Array.ForEach([.. arguments, .. environment], Marshal.FreeCoTaskMem);
        }
    }

    // Inherited values come from the C library, because .NET's copy has lost the bytes that are not UTF-8.
    private static List<nint> EnvironmentWith(IReadOnlyDictionary<string, string> variables)
    {
        List<nint> entries = [.. variables.Select(variable => Marshal.StringToCoTaskMemUTF8($"{variable.Key}={variable.Value}"))];
        foreach (string name in Environment.GetEnvironmentVariables().Keys)
        {
            var value = Libc.Variable(name);
            if (value is null || variables.ContainsKey(name))
                continue;
            byte[] entry = [.. Encoding.UTF8.GetBytes($"{name}="), .. MemoryMarshal.CreateReadOnlySpanFromNullTerminated(value), 0];
            entries.Add(Marshal.AllocCoTaskMem(entry.Length));
            Marshal.Copy(entry, 0, entries[^1], entry.Length);
        }

        return entries;
    }

    private static void Check(int error)
    {
        if (error != 0)
            throw new Win32Exception(error);
    }

    [LibraryImport("libc", EntryPoint = "posix_spawn", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Spawn(
        out int process, string path, long* actions, long* attributes, ReadOnlySpan<nint> arguments, ReadOnlySpan<nint> environment);

    [LibraryImport("libc", EntryPoint = "posix_spawn_file_actions_init")]
    private static partial int InitActions(long* actions);

    [LibraryImport("libc", EntryPoint = "posix_spawn_file_actions_adddup2")]
    private static partial int AddDuplicate(long* actions, int from, int to);

    [LibraryImport("libc", EntryPoint = "posix_spawn_file_actions_destroy")]
    private static partial void DestroyActions(long* actions);

    [LibraryImport("libc", EntryPoint = "posix_spawnattr_init")]
    private static partial int InitAttributes(long* attributes);

    [LibraryImport("libc", EntryPoint = "posix_spawnattr_setflags")]
    private static partial int SetFlags(long* attributes, short flags);

    [LibraryImport("libc", EntryPoint = "posix_spawnattr_setsigdefault")]
    private static partial int SetDefaultSignals(long* attributes, long* signals);

    [LibraryImport("libc", EntryPoint = "posix_spawnattr_destroy")]
    private static partial void DestroyAttributes(long* attributes);

    [LibraryImport("libc", EntryPoint = "sigaddset")]
    private static partial void AddSignal(long* signals, int signal);
}
