using System.CommandLine;
using Lutra.Cli.Input;
using Lutra.Node.Model.Options;

namespace Lutra.Cli.Commands.Certificates;

internal static class CertCommand
{
    public static Command Create()
    {
        var secret = new Command("secret", "Prints a new random secret for --peer-secret");
        secret.SetAction(_ => Console.Out.WriteLine(PeerSecrets.Generate()));
        return new("cert", "Creates certificates and secrets for TLS") { new CertInitCommand(), secret };
    }
}

internal sealed class CertInitCommand : IssuingCommand
{
    private readonly Argument<string[]> nodes = new("node")
    {
        Description = "A node and its host names or addresses, as id=host or id=host,*.domain. localhost is always included",
        Arity = ArgumentArity.ZeroOrMore,
    };

    private readonly Option<string[]> clients = new("--client")
    {
        Description = "The name of a client that gets a certificate; may be repeated",
        HelpName = "NAME",
    };

    public CertInitCommand()
        : base("init", "Creates CAs and certificates for nodes and clients. A second run adds or renews certificates", "lutra-certs")
    {
        Add(nodes);
        Add(clients);
    }

    protected override void Write(ParseResult parsed, string directory, Issuer issuer)
    {
        var named = Array.ConvertAll(parsed.GetValue(nodes) ?? [], NodeOf);
        var names = parsed.GetValue(clients) ?? [];
        if (names.FirstOrDefault(name => !IsName(name)) is { } odd)
            throw new UsageException($"'{odd}' is not a valid client name. Use letters, digits, '.', '_' and '-'.");
        new CertificateFolder(directory, issuer).Write(named, names);
    }

    private static CertifiedNode NodeOf(string text) =>
        text.Split('=', 2) is [var id, var list] && IsName(id) && HostNames.TryParse(list) is { } hosts
            ? new CertifiedNode(id, hosts)
            : throw new UsageException($"'{text}' is invalid. Write id=host, such as 1=10.0.0.1 or node1=db1.example.org,10.0.0.1.");

    private static bool IsName(string text) => text is { Length: > 0 and <= 64 } and not ("." or "..")
        && text.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '_' or '-');
}
