using Lutra.Cli.Input;
using Lutra.Client;
using Lutra.Tls;

namespace Lutra.Cli.Commands.Etcd;

/// <summary>
/// A command line of etcdctl. Options may stand anywhere, and default to <c>ETCDCTL_…</c> variables. Reading an invalid one throws
/// <see cref="FormatException"/>.
/// </summary>
internal sealed class EtcdctlArguments
{
    private static readonly string[] Switches = ["cluster", "insecure-skip-tls-verify", "insecure-transport", "debug", "hex"];

    private static readonly string[] Valued =
    [
        "endpoints", "cacert", "cert", "key", "user", "password", "write-out", "dial-timeout", "command-timeout", "keepalive-time",
        "keepalive-timeout",
    ];

    private readonly List<(string Name, string Value)> given = [];

    public EtcdctlArguments(string[] arguments)
    {
        var unread = new Queue<string>(arguments);
        while (unread.TryDequeue(out var argument))
        {
            var parts = (argument is ['-', 'w', not '=', ..] ? argument.Insert(2, "=") : argument).Split('=', 2);
            var name = parts[0] == "-w" ? "write-out" : parts[0].TrimStart('-');
            var value = parts.ElementAtOrDefault(1);
            if (!argument.StartsWith('-'))
                Words.Add(argument);
            else if (Switches.Contains(name))
                given.Add((name, value ?? "true"));
            else if (!Valued.Contains(name))
                Fault ??= $"{parts[0]} is not supported. The options are --{string.Join(", --", Valued.Concat(Switches))}.";
            else if (value is not null || unread.TryDequeue(out value))
                given.Add((name, value));
            else
                Fault ??= $"{parts[0]} needs a value.";
        }
    }

    /// <summary>The command and its arguments.</summary>
    public List<string> Words { get; } = [];

    /// <summary>Describes the first option that is unknown or lacks its value; null if there is none.</summary>
    public string? Fault { get; }

    /// <summary>etcdctl reads the list as CSV, so it accepts the quotes that remain in a check without a shell.</summary>
    public string[] Addresses => string.Join(',', ValuesOf("endpoints")).Replace("\"", "", StringComparison.Ordinal)
        .Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries) is [_, ..] list ? list : ["127.0.0.1:2379"];

    /// <summary>For addresses that have none.</summary>
    private string Scheme => (Text("cacert") ?? Text("cert")) is not null || Switch("insecure-transport") is false ? "https" : "http";

    /// <summary>Go accepts brackets around any host, and checks copied from kubeadm have <c>https://[127.0.0.1]:2379</c>.</summary>
    public Uri EndpointOf(string address)
    {
        if (address.Split('[', ']') is [var scheme, var host, var port] && !host.Contains(':'))
            address = scheme + host + port;
        return Endpoints.Parse(address, Scheme);
    }

    public string? Text(string name) => ValuesOf(name).Last() is { Length: > 0 } text ? text : null;

    public bool? Switch(string name) => Text(name) is not { } text ? null
        : EtcdFlag.ParseSwitch(text) ?? throw new FormatException($"--{name} must be true or false.");

    public TimeSpan? Duration(string name) => Text(name) is not { } text ? null
        : EtcdFlag.ParseDuration(text) is { TotalHours: >= 0 and <= 12 } duration ? duration
        : throw new FormatException($"--{name} must be a duration of at most 12h, such as 5s.");

    public ClientTlsOptions Tls() => Text("cert") is null != Text("key") is null
        ? throw new FormatException("--cert and --key must be given together.")
        : new() { Files = new(Text("cert"), Text("key"), Text("cacert")), SkipVerification = Switch("insecure-skip-tls-verify") is true };

    /// <summary>Asks for a missing password. An empty one, which Compose makes of an unset variable, means no login.</summary>
    public ClientCredentials? Credentials()
    {
        if (Text("user") is not { } user)
            return null;
        var (name, password) = Text("password") is { } separate ? (user, separate) : ClientCredentials.Parse(user);
        return password is "" ? null : new(name, password ?? PasswordInput.Of(name, "Password of").Password);
    }

    private IEnumerable<string?> ValuesOf(string name) => given.Where(option => option.Name == name).Select(option => (string?)option.Value)
        .DefaultIfEmpty(Environment.GetEnvironmentVariable($"ETCDCTL_{name.ToUpperInvariant().Replace('-', '_')}"));
}
