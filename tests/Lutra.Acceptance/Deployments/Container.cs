using System.Text.Json;

namespace Lutra.Acceptance.Deployments;

/// <summary>
/// Runs the program as the Dockerfile describes, without a container engine: as an unprivileged user, with only the given environment, in a
/// read-only root directory that has this machine's libraries. Names are resolved only from the file /names/hosts.
/// </summary>
/// <param name="Root">A directory for the mount points.</param>
/// <param name="Network">The command that enters its network namespace.</param>
internal sealed record Container(string Root, string[] Network)
{
    private static readonly string[] Dockerfile = File.ReadAllLines(Path.Combine(Repository.Root(), "deploy/container/Dockerfile"));

    /// <summary>Stands for the image's /usr/bin/lutra.</summary>
    public string[] Program { get; init; } = LutraProcess.Program;

    /// <summary>UID:GID.</summary>
    public string User { get; init; } = Instruction("USER");

    public long?[] SupplementaryGroups { get; init; } = [];

    public Dictionary<string, string> Variables { get; init; } = [];

    public List<(string Source, string Target, bool IsReadOnly)> Mounts { get; init; } = [];

    public static string Instruction(string name) => Dockerfile.Single(line => line.StartsWith(name + " ", StringComparison.Ordinal))[(name.Length + 1)..];

    /// <summary>Starts the entry point. Without arguments it gets the image's.</summary>
    public LutraProcess Start(params string[] arguments)
    {
        var entryPoint = JsonSerializer.Deserialize<string[]>(Instruction("ENTRYPOINT"))!;
        Assert.EndsWith(" " + entryPoint[0], Instruction("COPY"), StringComparison.Ordinal);
        return Run(["lutra", .. entryPoint[1..], .. arguments.Length > 0 ? arguments : JsonSerializer.Deserialize<string[]>(Instruction("CMD"))!]);
    }

    /// <summary>Runs lutra, or a program of this machine, to its end.</summary>
    public async Task<(int ExitCode, string Output)> TryExecAsync(params string[] command)
    {
        using var process = Run(command);
        await process.ExitedAsync(TimeSpan.FromMinutes(3));
        return (process.ExitCode, process.Output.Trim());
    }

    public async Task<string> ExecAsync(params string[] command)
    {
        var (exitCode, output) = await TryExecAsync(command[0] == "lutra" ? [.. command, "--timeout=60"] : command);
        Assert.True(exitCode == 0, $"{string.Join(' ', command)}: {output}");
        return output;
    }

    /// <summary>The same container with a file of this machine as standard input or output, such as "&lt; FILE".</summary>
    public Container Redirect(string redirection) => this with { Network = ["sh", "-c", $"exec \"$@\" {redirection}", "sh", .. Network] };

    private LutraProcess Run(string[] command)
    {
        var program = command[0] == "lutra" ? Program : [command[0]];
        var executable = Tools.Find(program[0]) ?? Path.GetFullPath(program[0]);
        program = [File.ResolveLinkTarget(executable, returnFinalTarget: true)?.FullName ?? executable, .. program[1..]];

        // The managed program needs the directories of the runtime and of its assemblies.
        string[] shared = ["/usr", "/lib", "/lib64", "/etc/ssl", "/dev", "/proc", "/sys", .. program.Select(path => program.Length > 1 ? Path.GetDirectoryName(path)! : path)];
        var mounts = Mounts.Concat(shared.Where(Path.Exists).Select(path => (Source: path, Target: path, IsReadOnly: true))).Select(mount =>
            $"[ -e '.{mount.Target}' ] || install {(File.Exists(mount.Source) ? "-D /dev/null" : "-d")} '.{mount.Target}'\n"
            + $"mount --bind -o {(mount.IsReadOnly ? "ro" : "rw")} '{mount.Source}' '.{mount.Target}'");

        // Container runtimes set HOME, and 0.2.0 needs it for TLS. The current program must also work without it.
        var home = Program.SequenceEqual(LutraProcess.Program) ? "" : "HOME=/";
        var script = $"""
            umask 022
            mount -t tmpfs -o mode=755 root '{Directory.CreateDirectory(Root).FullName}'
            cd '{Root}'
            {string.Join('\n', mounts)}
            echo 'hosts: files' >etc/nsswitch.conf
            ln -s /names/hosts etc/hosts
            mount -o remount,ro .
            exec chroot --userspec={User} --groups={string.Join(',', SupplementaryGroups)} . /usr/bin/env -i {home} "$@"
            """;
        var process = LutraProcess.Run(
            [.. Network, "unshare", "--mount", "sh", "-ec", script, "sh", Instruction("ENV"), .. Variables.Select(each => $"{each.Key}={each.Value}"), .. program, .. command[1..]]);
        process.EndInput();
        return process;
    }
}
