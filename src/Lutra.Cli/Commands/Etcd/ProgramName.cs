namespace Lutra.Cli.Commands.Etcd;

/// <summary>Lets the program stand in for <c>etcd</c> and <c>etcdctl</c>, behind a symbolic link or as an image's entry point.</summary>
internal static class ProgramName
{
    /// <summary>The arguments, with the name of etcd's program first if the link or a leading path names one.</summary>
    public static string[] ApplyTo(string[] args)
    {
        if (EtcdProgramAt(Environment.GetCommandLineArgs()[0]) is { } linked)
            return [linked, .. args];
        return args is [['/', ..] path, .. var rest] && EtcdProgramAt(path) is { } named ? [named, .. rest] : args;
    }

    private static string? EtcdProgramAt(string path) => Path.GetFileName(path) is ("etcd" or "etcdctl") and var name ? name : null;
}
