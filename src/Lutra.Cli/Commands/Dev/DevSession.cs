using System.Runtime.InteropServices;
using Lutra.Cli.Commands.Shell;
using Lutra.Cli.Commands.Shell.Editing;
using Lutra.Cli.Output;
using Lutra.Client;

namespace Lutra.Cli.Commands.Dev;

/// <summary>A session of <c>lutra dev</c>: the status of the nodes, and the shell below it.</summary>
internal sealed class DevSession(DevCluster cluster, ProgramCommands commands)
{
    private static readonly TimeSpan Refresh = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(1);

    // Completes when there is a leader, or when a node has failed and there may never be one.
    private readonly TaskCompletionSource started = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Returns the exit code of the first failed command if the commands come from a pipe.</summary>
    public async Task<ExitCode> RunAsync(CancellationToken cancellationToken)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        using var terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, signal => Stop(signal, ended));
        var isTerminal = !Console.IsOutputRedirected && !Console.IsInputRedirected;

        // At the prompt Ctrl+C cancels a command and does not stop the cluster.
        using var interrupt = isTerminal ? null : PosixSignalRegistration.Create(PosixSignal.SIGINT, signal => Stop(signal, ended));
        using var terminal = isTerminal ? new DevTerminal(cluster.Nodes.Count()) : null;
        var pipe = new PipeOutput();
        var setup = new ShellSession.Setup(
            cluster.Client, ShellWording.Client, Connect,
            [$"Lutra {LutraVersion.Text}: {Plural.Of(cluster.Nodes.Count(), "node")}, data and logs in {cluster.Folder}", "Try: put name otter, get name, kill 1, start 1, cut 2, heal 2, add, help, exit", $"In a browser: http://{cluster.Nodes.First().Address}/console"],
            WaitsForWrites: true)
        {
            ExtraVerbs = new DevVerbs(cluster).All(),
            Program = (commands, () => cluster.Client.Options),
        };
        var session = terminal is null ? ShellSession.On(setup, Console.In, pipe) : ShellSession.On(setup, terminal, new History(History.DefaultPath()));
        if (terminal is null)
            pipe.WriteLine(setup.Banner[0]);
        else
            terminal.Repaint = session.Repaint;

        IDevStatusView screen = terminal is null ? new DevStatusLines(pipe) : terminal;
        var watching = WatchAsync(screen, ended.Token);

        // A pipe delivers its first command at once, and on a slow machine that would time out before the first election.
        // Watching ends early if standard output is closed.
        Task ready = Task.WhenAny(started.Task, watching);
        if (!isTerminal)
            await ready.WaitAsync(StartTimeout, ended.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var code = ExitCode.Ok;
        new Thread(() =>
        {
            code = session.Run(ended.Token);

            // Standard input that ends without any command is /dev/null, as under a service manager: the nodes keep running.
            if (session.WasUsed || isTerminal)
                ended.Cancel();
        })
        { IsBackground = true, Name = "lutra shell" }.Start();
        await Task.Delay(Timeout.Infinite, ended.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await watching;
        screen.Dispose();
        Console.Out.WriteLine("Stopping the nodes.");

        // After a signal the shell's thread may still block in a read. It ends with the process.
        return isTerminal ? ExitCode.Ok : code;
    }

    private async Task WatchAsync(IDevStatusView screen, CancellationToken cancellationToken)
    {
        while (!cancellationToken.IsCancellationRequested)
        {
            var states = await cluster.StatesAsync(CancellationToken.None);
            screen.Show(states);
            if (states.Any(state => state.Status?.Role == NodeRole.Leader || !state.Node.IsRunning))
                started.TrySetResult();
            await Task.Delay(Refresh, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static LutraClient Connect(string server) => new(new LutraClientOptions { Endpoints = [Endpoints.Parse(server)], Timeout = TimeSpan.FromSeconds(10) });

    private static void Stop(PosixSignalContext signal, CancellationTokenSource ended)
    {
        signal.Cancel = true;
        ended.Cancel();
    }
}
