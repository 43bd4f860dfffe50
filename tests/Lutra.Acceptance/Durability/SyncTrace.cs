using System.Text.RegularExpressions;

namespace Lutra.Acceptance.Durability;

/// <summary>
/// Finds in the system calls of a process what a power cut could take from it under the rules of POSIX: a name whose parent was not
/// synced afterwards, and contents that were not synced. A real power cut rarely shows either, because ext4 commits all earlier names
/// with any sync.
/// </summary>
internal sealed partial class SyncTrace
{
    private const string Calls =
        "?mkdir,mkdirat,openat,?rename,?renameat,renameat2,?symlink,symlinkat,?link,linkat,pwrite64,pwritev,fsync,fdatasync";

    private readonly HashSet<string> unsyncedNames = [];
    private readonly HashSet<string> unsyncedContents = [];
    private readonly List<string> renamedEarly = [];

    /// <param name="root">Only paths below it count.</param>
    public SyncTrace(string traceFile, string root)
    {
        // strace breaks the line of a call during which another thread makes one, but prints both halves together.
        var lines = File.ReadAllText(traceFile).Replace(" <unfinished ...>\n", "", StringComparison.Ordinal).Split('\n');
        foreach (var call in lines.Select(line => Call().Match(line)).Where(call => call.Success))
        {
            var arguments = call.Groups["arguments"].Value;
            string[] paths = [.. PathInArguments().Matches(arguments).Select(path => path.Groups["path"].Value.TrimEnd('/'))];
            if (paths.Length > 0 && paths[^1].StartsWith(root, StringComparison.Ordinal))
                Add(call.Groups["name"].Value, arguments, Array.ConvertAll(paths, WithRealParent));
        }
    }

    /// <summary>How many names the process has created.</summary>
    public int NewNames { get; private set; }

    /// <summary>What was not durable when the process ended, and the files that got their final names before their contents were.</summary>
    public IEnumerable<string> Risks =>
    [
        .. unsyncedNames.Where(Path.Exists).Select(path => $"the name of {path}"),
        .. unsyncedContents.Where(Path.Exists).Select(path => $"the contents of {path}"),
        .. renamedEarly.Select(path => $"the contents, when it was renamed, of {path}"),
    ];

    /// <summary>The wrapper that records a trace. The traced program keeps the wrapper's process id, and so gets its signals.</summary>
    public static string[] Command(string traceFile) =>
        ["strace", "-D", "-f", "--seccomp-bpf", "-qq", "-y", "-s", "0", "-e", "status=successful", "-e", $"trace={Calls}", "-o", traceFile];

    // The log's directory may be a link, which strace resolves only for file descriptors.
    private static string WithRealParent(string path) =>
        new FileInfo(path).Directory?.LinkTarget is { } target ? Path.Combine(target, Path.GetFileName(path)) : path;

    private void Add(string call, string arguments, string[] paths)
    {
        var path = paths[^1];
        if (call.EndsWith("sync", StringComparison.Ordinal))
        {
            unsyncedContents.Remove(path);
            unsyncedNames.RemoveWhere(name => Path.GetDirectoryName(name) == path);
        }
        else if (call.StartsWith("pwrite", StringComparison.Ordinal))
        {
            unsyncedContents.Add(path);
        }
        else if (call != "openat" || arguments.Contains("O_CREAT", StringComparison.Ordinal))
        {
            NewNames++;
            unsyncedNames.Add(path);
            if (call.StartsWith("rename", StringComparison.Ordinal) && paths.Any(unsyncedContents.Remove))
                renamedEarly.Add(path);
        }
    }

    [GeneratedRegex(@"^\d+ +(?<name>\w+)\((?<arguments>.*)\) += ")]
    private static partial Regex Call();

    // In quotes, or after a file descriptor.
    [GeneratedRegex(@"""(?<path>/[^""]*)""|\d<(?<path>/[^>]*)>")]
    private static partial Regex PathInArguments();
}
