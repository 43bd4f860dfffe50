using System.Text;

namespace Lutra.Cli.Supervision;

/// <summary>
/// The process groups of a job: that of its command and, on Linux, others in this session, such as the one that <c>timeout</c> creates.
/// They are recognised by an inherited variable, because parentage is lost when the supervisor is killed. A daemon has its own session.
/// </summary>
/// <param name="command">The default if it is unknown.</param>
internal sealed class JobProcesses(long job, ProcessGroup command)
{
    /// <summary>Lists the jobs that a process belongs to, the innermost first.</summary>
    public const string Variable = "LUTRA_JOB";

    public bool IsEmpty => (command == default || command.IsEmpty) && !Groups(withNested: true).Any();

    public static string VariableOf(long job) => $"{job},{Environment.GetEnvironmentVariable(Variable)}".TrimEnd(',');

    /// <summary>Leaves out nested jobs, whose own supervisor decides which processes get the signal.</summary>
    public void AskToEnd(int signal) => Groups(withNested: false).Distinct().ToList().ForEach(group => group.AskToEnd(signal));

    public void Kill()
    {
        foreach (var group in Groups(withNested: true).Distinct())
            group.Send(Signals.Kill);
    }

    private static string[] JobsOf(string folder)
    {
        try
        {
            var entries = File.ReadAllText($"{folder}/environ", Encoding.Latin1).Split('\0');
            var entry = entries.FirstOrDefault(each => each.StartsWith($"{Variable}=", StringComparison.Ordinal));
            return entry?[(Variable.Length + 1)..].Split(',') ?? [];
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // The process has ended, or belongs to another user.
            return [];
        }
    }

    private IEnumerable<ProcessGroup> Groups(bool withNested)
    {
        if (command != default && !command.IsEmpty)
            yield return command;
        if (!OperatingSystem.IsLinux() || !Directory.Exists("/proc"))
            yield break;
        var (session, ownGroup) = (Libc.SessionOf(0), Libc.GroupOf(0));
        foreach (var folder in Directory.EnumerateDirectories("/proc"))
        {
            if (!int.TryParse(Path.GetFileName(folder), out var process) || Libc.SessionOf(process) != session)
                continue;
            var group = Libc.GroupOf(process);
            if (group <= 1 || group == command.Id || group == ownGroup)
                continue;
            var depth = Array.IndexOf(JobsOf(folder), $"{job}");
            if (depth == 0 || (depth > 0 && withNested))
                yield return new ProcessGroup(group);
        }
    }
}
