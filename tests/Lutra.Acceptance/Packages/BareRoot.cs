namespace Lutra.Acceptance.Packages;

/// <summary>
/// Runs programs with a folder as their read-only root. Of this machine they see only /proc and some devices, and they can write only
/// to /data, which is also their working directory.
/// </summary>
/// <param name="Network">The command that enters the network namespace.</param>
internal sealed record BareRoot(string Folder, string[] Network)
{
    private const string Script = """
        cd "$1"
        mount --bind . .
        cd "$1"
        mount -t proc proc proc
        for device in null urandom; do mount --bind /dev/$device dev/$device; done
        mount --bind "$2" data
        mount -o remount,bind,ro .
        shift 2
        exec "$@"
        """;

    /// <summary>UID:GID.</summary>
    public string User { get; init; } = "54321:54321";

    /// <summary>The whole environment, as NAME=value.</summary>
    public string[] Variables { get; init; } = [];

    /// <summary>The folder of this machine that is /data.</summary>
    public string Volume { get; init; } = $"{Folder}/data";

    public string WorkingDirectory { get; init; } = "/data";

    /// <summary>Adds the mount points, and a volume that belongs to the user.</summary>
    public async Task PrepareAsync()
    {
        foreach (var folder in (string[])[$"{Folder}/proc", $"{Folder}/data", Volume])
            Directory.CreateDirectory(folder);
        Write("dev/null", "");
        Write("dev/urandom", "");
        await LutraProcess.SucceedAsync("chmod", "-R", "a+rX", Folder);
        await LutraProcess.SucceedAsync("chown", User, Volume);
    }

    public void Write(string path, string text) => File.WriteAllText(NewPath(path), text);

    public void Copy(string source, string path) => File.Copy(source, NewPath(path));

    public string[] Command(params string[] command) =>
    [
        .. Network, "unshare", "--mount", "sh", "-ec", Script, "sh", Folder, Volume, "env", "-i", .. Variables, Tools.Find("unshare")!,
        $"--root={Folder}", $"--wd={WorkingDirectory}", $"--setuid={User.Split(':')[0]}", $"--setgid={User.Split(':')[1]}", .. command,
    ];

    public LutraProcess Start(params string[] command) => LutraProcess.Run(Command(command));

    public Task<string> RunAsync(params string[] command) => LutraProcess.SucceedAsync(Command(command));

    public async Task<(int ExitCode, string Output)> TryAsync(params string[] command)
    {
        using var process = Start(command);
        process.EndInput();
        await process.ExitedAsync(TimeSpan.FromMinutes(3));
        return (process.ExitCode, process.Output.Trim());
    }

    private string NewPath(string path)
    {
        Directory.CreateDirectory(Path.GetDirectoryName($"{Folder}/{path}")!);
        return $"{Folder}/{path}";
    }
}
