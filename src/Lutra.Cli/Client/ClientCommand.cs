using System.CommandLine;
using System.Runtime.CompilerServices;
using Lutra.Cli.Output;
using Lutra.Client;
using Lutra.Client.Login;

namespace Lutra.Cli.Client;

/// <summary>Base of all commands that connect to a cluster: endpoints, TLS, user, output format, and exit codes for errors.</summary>
internal abstract class ClientCommand : Command
{
    private readonly Option<string[]> endpoints = new("--endpoints", "--server", "-s")
    {
        Description = "Servers, separated by commas; the first that responds is used [LUTRA_ENDPOINTS; default: localhost:2379]",
        AllowMultipleArgumentsPerToken = false,
        HelpName = "LIST",
    };

    private readonly Option<string?> transport = new("--transport")
    {
        Description = "The protocol: grpc (Lutra and etcd) or rest (Lutra) [LUTRA_TRANSPORT; default: grpc]",
        HelpName = "grpc|rest",
    };

    private readonly Option<OutputFormat> output = new("--output", "-o")
    {
        Description = "The output format [default: table on a terminal, otherwise plain]",
    };

    // A node may wait 4 seconds for the report of a slow member.
    private static readonly TimeSpan ReportTimeout = TimeSpan.FromSeconds(10);

    // The commands at a prompt have its credentials, and so need not log in again.
    private static readonly ConditionalWeakTable<ClientCredentials, LoginSession> Logins = [];

    private readonly ClientTimeoutFlag timeout = new();
    private readonly ClientTlsFlags tls = new();
    private readonly ClientUserFlag user = new();

    protected ClientCommand(string name, string description)
        : base(name, description)
    {
        Add(endpoints);
        transport.AcceptOnlyFromAmong("grpc", "rest");
        Add(transport);
        Add(output);
        timeout.AddTo(this);
        tls.AddTo(this);
        user.AddTo(this);
        SetAction(RunAsync);
    }

    /// <summary>
    /// The connection of the prompt at which the command was typed. It takes the place of the environment variables, unless the command
    /// names other servers: those must not receive the prompt's credentials.
    /// </summary>
    public LutraClientOptions? Session { get; set; }

    /// <summary>For completion of an unfinished line. Returns null if its options are invalid, or could lead to a prompt.</summary>
    public LutraClient? TryConnectSilently(ParseResult parsed)
    {
        try
        {
            return user.MayPrompt(parsed, LoginOf(parsed)) ? null : Connect(EndpointsOf(parsed), parsed, waitsForStart: false);
        }
        catch (Exception wrong)
            when (wrong is LutraException or FormatException or ArgumentException or InvalidOperationException or Tls.TlsException)
        {
            return null;
        }
    }

    /// <summary>For a command that always uses gRPC.</summary>
    protected void HasNoTransport() => Options.Remove(transport);

    protected abstract Task<ExitCode> RunAsync(ILutraClient client, ParseResult parsed, ResultWriter writer, CancellationToken cancellationToken);

    /// <summary>Runs a form of the command that needs no cluster, and so no certificate or login. Returns null for other forms.</summary>
    protected virtual Task<ExitCode>? TryRunWithoutCluster(ParseResult parsed) => null;

    protected virtual IReadOnlyList<string> EndpointsOf(ParseResult parsed) => parsed.GetValue(endpoints) is { Length: > 0 } flags
        ? [.. flags.SelectMany(Split)]
        : Session is not null ? [.. Session.Endpoints.Select(static endpoint => endpoint.ToString().TrimEnd('/'))]
        : Split(Environment.GetEnvironmentVariable("LUTRA_ENDPOINTS") is { Length: > 0 } set ? set : "localhost:2379");

    protected bool HasEndpoints(ParseResult parsed) => parsed.GetValue(endpoints) is { Length: > 0 };

    /// <summary>Whether to advise <c>undo</c>, which etcd lacks. It is known after the first response.</summary>
    protected static bool CanUndo(ILutraClient client) => client is not LutraClient { UsesEtcd: true };

    protected static string[] Split(string list) => list.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);

    /// <summary>Creates a client. Endpoints without a scheme use https if any TLS option was given.</summary>
    /// <param name="waitsForStart">Keep trying for a moment if the servers refuse connections.</param>
    protected LutraClient Connect(IReadOnlyList<string> to, ParseResult parsed, bool waitsForStart = true)
    {
        var (secured, credentials) = (TlsOf(parsed), UserOf(parsed));
        var options = new LutraClientOptions
        {
            Endpoints = [.. Known(to).Select(server => Endpoints.Parse(server, secured is null ? "http" : "https"))],
            Timeout = TimeoutOf(parsed),
            ConnectTimeout = !waitsForStart ? TimeSpan.Zero
                : SessionWithout(parsed, "--timeout") is { } session ? session.ConnectTimeout : timeout.ConnectTimeoutOf(parsed),
            Tls = secured,
            TlsNames = ClientTlsFlags.Names,
            Credentials = credentials,
            Transport = TransportOf(parsed),
            OnFailureReport = ErrorOutput.Show,
        };
        return new(options, credentials is null ? null : Logins.GetValue(credentials, static each => new LoginSession(each)));
    }

    /// <summary>Asks for reports with the same options.</summary>
    protected OperatorClient ReportsOf(ParseResult parsed, TimeSpan? usualTimeout = null) =>
        new(TlsOf(parsed), ClientTlsFlags.Names, UserOf(parsed), HasTimeout(parsed) ? TimeoutOf(parsed) : usualTimeout ?? ReportTimeout);

    protected Tls.ClientTlsOptions? TlsOf(ParseResult parsed) =>
        SessionWithout(parsed, "--cacert", "--cert", "--key", "--insecure-skip-tls-verify") is { } session ? session.Tls : tls.Of(parsed);

    /// <summary>The user of the command, or null.</summary>
    protected ClientCredentials? UserOf(ParseResult parsed) =>
        SessionWithout(parsed, "--token-file", "--token-command") is { } session && !IsGiven(parsed, "--user")
            ? session.Credentials
            : user.Of(parsed, LoginOf(parsed));

    /// <summary>The name and password that were given, or null.</summary>
    protected virtual string? LoginOf(ParseResult parsed) => user.TextOf(parsed);

    private static IReadOnlyList<string> Known(IReadOnlyList<string> to) =>
        to.Count > 0 ? to : throw new LutraException(LutraError.InvalidArgument, "The list of endpoints is empty. Specify a server, such as: --endpoints localhost:2379");

    /// <summary>The <see cref="Session"/>, unless the command line overrides it with one of these options.</summary>
    private LutraClientOptions? SessionWithout(ParseResult parsed, params string[] names) =>
        Session is null || HasEndpoints(parsed) || names.Any(name => IsGiven(parsed, name)) ? null : Session;

    private bool IsGiven(ParseResult parsed, string name) =>
        Options.Any(option => option.Name == name && parsed.GetResult(option) is { Implicit: false });

    private LutraTransport TransportOf(ParseResult parsed)
    {
        if (Options.Contains(transport) && SessionWithout(parsed, transport.Name) is { } session)
            return session.Transport;
        var said = parsed.GetValue(transport) ?? Environment.GetEnvironmentVariable("LUTRA_TRANSPORT");
        return said switch
        {
            null or "" or "grpc" => LutraTransport.Grpc,
            "rest" => LutraTransport.Rest,
            _ => throw new LutraException(LutraError.InvalidArgument, $"LUTRA_TRANSPORT is '{said}', but must be grpc or rest."),
        };
    }

    protected virtual TimeSpan TimeoutOf(ParseResult parsed) => SessionWithout(parsed, "--timeout")?.Timeout ?? timeout.Of(parsed);

    protected bool HasTimeout(ParseResult parsed) => timeout.IsGiven(parsed);

    private async Task<int> RunAsync(ParseResult parsed, CancellationToken cancellationToken)
    {
        try
        {
            if (TryRunWithoutCluster(parsed) is { } running)
                return (int)await running;
            await using var client = Connect(EndpointsOf(parsed), parsed);

            // The first token does not count towards the timeout, and a fault shows before the command waits for input.
            if (user.Tokens is { } tokens)
                await tokens.GetAsync(cancellationToken);
            return (int)await RunAsync(client, parsed, new ResultWriter(parsed.GetValue(output)), cancellationToken);
        }
        catch (LutraException refusal)
        {
            return (int)ErrorOutput.Report(refusal);
        }
        catch (StateMachineException refused)
        {
            ErrorOutput.Write(refused.Message);
            return (int)ExitCode.Error;
        }
        catch (Exception wrong) when (wrong is FormatException or ArgumentException or Tls.TlsException)
        {
            // Such as unclosed quotes or invalid file names.
            ErrorOutput.Write(wrong.Message.Split(" (Parameter", 2)[0]);
            return (int)ExitCode.Usage;
        }
        catch (OperationCanceledException)
        {
            ErrorOutput.Write("Cancelled before the server responded. A write may or may not have been applied.");
            return (int)ExitCode.UnknownOutcome;
        }
    }
}
