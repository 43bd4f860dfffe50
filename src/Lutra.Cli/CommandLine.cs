using System.CommandLine;
using System.CommandLine.Parsing;
using Lutra.Abstractions.Text;
using Lutra.Cli.Client;
using Lutra.Cli.Commands.Alarms;
using Lutra.Cli.Commands.Backup;
using Lutra.Cli.Commands.Bench;
using Lutra.Cli.Commands.Bench.Kubernetes;
using Lutra.Cli.Commands.Certificates;
using Lutra.Cli.Commands.Data;
using Lutra.Cli.Commands.Demo;
using Lutra.Cli.Commands.Deployment;
using Lutra.Cli.Commands.Dev;
using Lutra.Cli.Commands.Editing;
using Lutra.Cli.Commands.Etcd;
using Lutra.Cli.Commands.Follow;
using Lutra.Cli.Commands.Help;
using Lutra.Cli.Commands.Keys;
using Lutra.Cli.Commands.Leases;
using Lutra.Cli.Commands.Members;
using Lutra.Cli.Commands.Programs;
using Lutra.Cli.Commands.Programs.Rollouts;
using Lutra.Cli.Commands.Recover;
using Lutra.Cli.Commands.Revisions;
using Lutra.Cli.Commands.Secrets;
using Lutra.Cli.Commands.Serve;
using Lutra.Cli.Commands.Shell;
using Lutra.Cli.Commands.Sim;
using Lutra.Cli.Commands.Snapshots;
using Lutra.Cli.Commands.Status;
using Lutra.Cli.Commands.Top;
using Lutra.Cli.Commands.Transfer;
using Lutra.Cli.Commands.Users;
using Lutra.Cli.Input;
using Lutra.Cli.Output;
using Lutra.Client;

namespace Lutra.Cli;

internal static class CommandLine
{
    // Without this a value that begins with @ would be read as a file of arguments.
    private static readonly ParserConfiguration parserOptions = new() { ResponseFileTokenReplacer = null };

    public static async Task<int> RunAsync(string[] args)
    {
        if (args is ["etcdctl", .. var etcdctl])
            return (int)await EtcdctlCommand.RunAsync(etcdctl, words => Suggestions.ForEtcdctl(Root(), words));
        if (args is ["etcd", "snapshot", "restore", ..])
            return await RunAsync(RootOf([new("snapshot") { new SnapshotRestoreCommand(EtcdCommand.ReadService) }]), args[1..]);
        if (args is ["etcd", .. var etcd] && etcd is not (["--help"] or ["-h"] or ["-help"]))
            return await EtcdCommand.RunAsync(etcd, CancellationToken.None);
        return await RunAsync(RootFor(args), args);
    }

    private static async Task<int> RunAsync(RootCommand root, string[] args)
    {
        if (args.Length == 0)
        {
            HelpAction.Show(root, Console.Error);
            return (int)ExitCode.Usage;
        }

        if (ArgumentBytes.FindInvalid(args) is { } invalid)
        {
            ErrorOutput.Write(invalid);
            return (int)ExitCode.Usage;
        }

        return ParseValid(root, args) is { } parsed ? await InvokeAsync(parsed, CancellationToken.None) : (int)ExitCode.Usage;
    }

    private static async Task<ExitCode> RunAtPromptAsync(string[] args, LutraClientOptions session, CancellationToken cancellationToken)
    {
        if (ParseValid(RootFor(args), args) is not { } parsed)
            return ExitCode.Usage;
        var command = parsed.CommandResult.Command;
        if (parsed.Action == command.Action && NeedsOwnProcess(parsed))
        {
            string[] servers = command is ClientCommand && !args.Contains("--endpoints")
                ? ["--endpoints", string.Join(',', session.Endpoints.Select(static endpoint => endpoint.ToString().TrimEnd('/')))]
                : [];
            ErrorOutput.Write("This command does not run at the prompt. Run it in another terminal:");
            Console.Error.WriteLine($"  {ProgramCommands.LineOf([.. servers, .. args])}");
            return ExitCode.Usage;
        }

        (command as ClientCommand)?.Session = session;
        StandardInput.IsReserved = true;
        try
        {
            return (ExitCode)await InvokeAsync(parsed, cancellationToken);
        }
        finally
        {
            StandardInput.IsReserved = false;
        }
    }

    // These take over the terminal or the signals, run until they are stopped, or work on files and cannot be cancelled.
    private static bool NeedsOwnProcess(ParseResult parsed) => parsed.CommandResult.Command switch
    {
        LockCommand => !parsed.GetValue<bool>("--show"),
        JobCommand or ShellCommand or TopCommand or EditCommand or LeaseKeepAliveCommand or BenchCommand or KubernetesCommand => true,
        var command => command is not (ClientCommand or { Name: "version" }),
    };

    private static async Task<int> InvokeAsync(ParseResult parsed, CancellationToken cancellationToken)
    {
        try
        {
            var configuration = new InvocationConfiguration { EnableDefaultExceptionHandler = false, ProcessTerminationTimeout = null };
            return await parsed.InvokeAsync(configuration, cancellationToken);
        }
        catch (UsageException wrong)
        {
            Refuse(parsed, [new Advice(wrong.Message)]);
            return (int)ExitCode.Usage;
        }
    }

    private static void Refuse(ParseResult parsed, IReadOnlyList<Advice> faults)
    {
        foreach (var fault in faults)
            ErrorOutput.Write(fault.Text);
        var path = CommandPath(parsed);
        if (!faults.Any(fault => fault.IsSure) && HelpTopics.Of(path.TrimEnd()).Examples is { Count: > 0 } examples)
            Console.Error.WriteLine(string.Join($"{Environment.NewLine}  ", examples.Prepend("Examples:")));
        ErrorOutput.Hint($"See: lutra {path}--help");
    }

    internal static ParseResult ParseUnfinished(string[] args)
    {
        var root = Root();
        return root.Parse(LeadingOptions.Move(args, root), parserOptions);
    }

    /// <summary>Returns null after it has reported what is wrong with the arguments.</summary>
    private static ParseResult? ParseValid(RootCommand root, string[] args)
    {
        // "lutra help put" is the same as "lutra put --help".
        if (args[0] == "help")
        {
            if (args is [_, [not '-', ..] topic, ..] && root.FindCommand(topic) is null && FaultOfGroup(root, [topic]) is { } unknown)
                ErrorOutput.Note(unknown.Text);
            args = [.. args[1..], "--help"];
        }

        args = TrailingPrefix.Move(LeadingOptions.Move(args, root), Parse);
        var parsed = Parse(args);
        if (FaultsOf(root, args, parsed) is { Count: > 0 } faults)
        {
            Refuse(parsed, faults);
            return null;
        }

        return parsed;

        ParseResult Parse(string[] words) => root.Parse(EmptyOptionValues.Split(words), parserOptions);
    }

    internal static RootCommand Root() => RootOf(
    [
        ServeCommand.Create(new(Root, RunAtPromptAsync)),
        EtcdCommand.Create(),
        DevCommand.Create(new(Root, RunAtPromptAsync)),
        new PutCommand(),
        new GetCommand(),
        new DelCommand(),
        new CopyCommand(moves: false),
        new CopyCommand(moves: true),
        new EditCommand(),
        new ApplyCommand(),
        SecretCommand.Create(),
        new KeysCommand(),
        new SearchCommand(),
        new TxnCommand(),
        new WatchCommand(),
        new LockCommand(),
        new RunCommand(),
        RolloutStatusCommand.CreateGroup(),
        new HistoryCommand(),
        new DiffCommand(),
        new UndoCommand(),
        new RevertCommand(),
        new CompactCommand(),
        LeaseCommand.Create(),
        new StatusCommand(),
        new DoctorCommand(),
        AlarmCommand.Create(),
        new TopCommand(),
        new DuCommand(),
        new ClientsCommand(),
        MemberCommand.Create(),
        new LeaderCommand(),
        FollowCommands.Create(),
        AuthCommand.Create(),
        UserCommand.Create(),
        RoleCommand.Create(),
        new ShellCommand(new(Root, RunAtPromptAsync)),
        new ExportCommand(),
        new ImportCommand(),
        BackupCommand.Create(),
        SnapshotCommand.Create(),
        new RecoverCommand(),
        DataCommand.Create(),
        new InitCommand(),
        CertCommand.Create(),
        DemoCommand.Create(),
        CompletionCommand.Create(),
        CompletionCommand.CreateComplete(ParseUnfinished),
        SimCommand.Create(),
        new BenchCommand(),
        VersionCommand.Create(),
    ]);

    // Building all commands takes about 3 ms, which counts for those that scripts run in loops.
    private static RootCommand RootFor(string[] args) => args switch
    {
        ["get", ..] => RootOf([new GetCommand()]),
        ["put", ..] => RootOf([new PutCommand()]),
        ["lock", ..] => RootOf([new LockCommand()]),
        _ => Root(),
    };

    private static RootCommand RootOf(Command[] commands)
    {
        var root = new RootCommand("Lutra: a distributed key-value store. Start with: lutra dev, or: lutra serve");
        Array.ForEach(commands, root.Add);
        HelpAction.Install(root);
        return root;
    }

    private static IReadOnlyList<Advice> FaultsOf(RootCommand root, string[] args, ParseResult parsed)
    {
        if (parsed.Errors.Count > 0 && FaultOfGroup(root, args) is { } fault)
            return [fault];
        if (UnknownOptions.FindFlag(args, parsed) is { } flag)
            return [new($"{flag}: this option must be true or false.", IsSure: true)];
        if (UnknownOptions.FindWithoutValue(args, parsed) is var (empty, next))
            return [new($"{empty} needs a value, but is followed by {next}.", IsSure: true)];

        // An unknown option takes the place of an argument, and the parser then blames a later word.
        var command = parsed.CommandResult.Command;
        if (UnknownOptions.Find(parsed) is not { } stray)
        {
            return Suggestions.ForWords(parsed) is { } meant
                ? [meant with { Text = $"{ParseErrors.Explain(parsed.Errors[0])} {meant.Text}" }]
                : [.. parsed.Errors.Select(error => new Advice(ParseErrors.Explain(error)))];
        }

        var name = Shown(stray.Split('=')[0]);
        var mayBeText = parsed.Errors.Count == 0 && command.Arguments.Any(KeyCompletion.TakesKey);
        var advice = Suggestions.ForOption(Root(), command, name)
            ?? new Advice(mayBeText ? "If it is a key or value, put -- before it." : "");
        return [advice with { Text = $"This command has no option {name}. {advice.Text}".TrimEnd() }];
    }

    /// <summary>Explains a missing or unknown command. Returns null for other errors.</summary>
    private static Advice? FaultOfGroup(RootCommand root, string[] args)
    {
        var (group, length) = root.Descend(args);
        if (group.Subcommands.Count == 0 || group.Arguments.Count > 0)
            return null;
        var path = string.Join(' ', args[..length].Prepend("lutra"));
        var known = string.Join(", ", group.Subcommands.Where(each => !each.Hidden).Select(each => each.Name));
        if (args[length..] is not [var word, ..] || (word.StartsWith('-') && args.Length > 1))
            return group.Action is null ? new Advice($"{path} needs one of these commands: {known}.") : null;
        var meant = Suggestions.ForCommand(group, Shown(word).ToLowerInvariant());
        return new Advice($"There is no command \"{path} {Shown(word)}\". {meant ?? $"Commands: {known}."}", IsSure: meant is not null);
    }

    private static string Shown(string word) => ResultWriter.Text(PrintableText.Shorten(word));

    private static string CommandPath(ParseResult parsed)
    {
        var path = "";
        for (var command = parsed.CommandResult; command?.Command is not (null or RootCommand); command = command.Parent as CommandResult)
            path = $"{command.Command.Name} {path}";
        return path;
    }
}
