using Lutra.Cli.Client;
using Lutra.Cli.Commands.Shell;
using Lutra.Cli.Output;
using Lutra.Client;
using Lutra.Node.Model.Options;
using Lutra.Tls;

namespace Lutra.Cli.Commands.Serve;

/// <summary>The shell of a running node (<c>--interactive</c>). "exit" stops the node.</summary>
internal sealed class NodePrompt
{
    private NodePrompt()
    {
    }

    /// <summary>The exit code of the first failed command if the commands come from a pipe.</summary>
    public ExitCode Code { get; private set; }

    /// <summary>The path of the log while the shell uses the terminal.</summary>
    public static string LogPath(ServeOptions options) => Path.GetFullPath(Path.Combine(options.Node.Directory, $"{options.Node.Label}.log"));

    /// <param name="ended">Completed when the shell ends and the node should stop.</param>
    public static NodePrompt Start(ServeOptions options, ILutraClient node, string address, TaskCompletionSource ended)
    {
        var prompt = new NodePrompt();
        var setup = new ShellSession.Setup(
            node, ShellWording.Node, server => new LutraClient(ConnectionTo(server, options)),
            Banner(options, address), options.Node.Get(OptionTable.Sync))
        {
            // With --listen, the listening address may be one that cannot be dialled or that the certificate does not name.
            Program = options.Commands is not { } commands ? null
                : (commands, () => ConnectionTo(options.Node.Values.Has(OptionTable.Listen) ? options.Node.Address : address, options)),
        };

        // A thread of its own, because it may block in a read until the process ends.
        new Thread(() =>
        {
            var session = ShellSession.OnConsole(setup);
            var code = session.Run(CancellationToken.None);

            // Standard input that ends without any command is /dev/null, as under a service manager: the node keeps running.
            if (!session.WasUsed && Console.IsInputRedirected)
                return;
            prompt.Code = Console.IsInputRedirected ? code : ExitCode.Ok;
            ended.TrySetResult();
        })
        { IsBackground = true, Name = "lutra shell" }.Start();
        return prompt;
    }

    /// <summary>How to connect to a node with this node's TLS settings.</summary>
    private static LutraClientOptions ConnectionTo(string server, ServeOptions options) => new()
    {
        Endpoints = [Endpoints.Parse(server, options.Tls.Server is null ? "http" : "https")],
        Timeout = TimeSpan.FromSeconds(10),
        TlsNames = ClientTlsFlags.Names with { TrustedCa = OptionTable.TrustedCaFile.Flag },
        Tls = options.Tls.Server is { } tls ? new ClientTlsOptions { Files = new TlsFiles(null, null, tls.Files.TrustedCaFile), SkipVerification = options.Tls.IsServerAutomatic } : null,
    };

    private static string[] Banner(ServeOptions options, string address) =>
    [
        $"Lutra {LutraVersion.Text}",
        $"  Node ID:         {options.Node.Label}",
        $"  Cluster ID:      {options.Node.ClusterName}",
        $"  Address:         {address}{(options.Node.PeerAddress is { } peers ? $", peers at {peers}" : "")}",
        .. options.Api.Console ? new[] { $"  Console:         {(options.Tls.Server is null ? "http" : "https")}://{address}/console" } : [],
        $"  Data directory:  {Path.GetFullPath(Path.Combine(options.Node.Directory, options.Node.Label))}",
        $"  Sync mode:       {(options.Node.Get(OptionTable.Sync) ? "true" : "false")}",
        $"  Cluster members: {(options.Node.Peers.Count > 0 ? string.Join(", ", options.Node.Peers) : "this node alone")}",
        $"  Log:             {LogPath(options)}",
        "Type help for the commands, exit to stop the node.",
    ];
}
