using Lutra.Cli.Commands.Serve;
using Lutra.Cli.Options;
using Lutra.Node.Model.Options;

namespace Lutra.Cli.Commands.Deployment;

/// <summary>The text of a machine's <c>lutra.conf</c>. A change keeps all other lines, which the operator may have edited.</summary>
internal sealed record MachineSettings(string Text)
{
    public const string FileName = "lutra.conf";
    public const string DefaultFolder = "/etc/lutra";

    /// <summary>The directory beside the settings that has the keys. The Debian service makes it readable for its user.</summary>
    public const string Credentials = "credentials";

    /// <summary>The settings of a new cluster. An option without a value counts as not set.</summary>
    public static MachineSettings Initial => new MachineSettings("""
        # The options of "lutra serve --help". "lutra init" keeps your changes, except that it updates the peers.
        id =
        addr =
        peers =
        dir = /var/lib/lutra

        # For clients and peers, with TLS.
        listen = 0.0.0.0:2379
        # For probes and metrics, without TLS or a password. It serves no keys.
        listen-metrics = 0.0.0.0:2381

        # For 2 GiB of data on a disk of 20 GiB. Keep these the same on all machines.
        quota = 8GiB
        auto-compaction-retention = 30d
        auto-compaction-size = 2GiB

        # The continuous backup: a directory that all machines share, or s3://BUCKET/PREFIX.
        backup-to =

        # The certificates, and the password that root gets if a node finds authentication disabled when it starts.

        """).With(PathsIn(DefaultFolder));

    /// <summary>The options that name the credentials of a machine that keeps its files in this directory.</summary>
    public static Dictionary<OptionInfo, string> PathsIn(string folder)
    {
        var credentials = $"{folder.TrimEnd('/')}/{Credentials}";
        return new()
        {
            [OptionTable.CertFile] = $"{credentials}/server.crt",
            [OptionTable.KeyFile] = $"{credentials}/server.key",
            [OptionTable.TrustedCaFile] = $"{credentials}/ca.crt",
            [OptionTable.PeerCertFile] = $"{credentials}/peer.crt",
            [OptionTable.PeerKeyFile] = $"{credentials}/peer.key",
            [OptionTable.PeerTrustedCaFile] = $"{credentials}/peer-ca.crt",
            [OptionTable.InitialRootPasswordFile] = $"{credentials}/root-password",
        };
    }

    /// <summary>Null if the option is not set.</summary>
    public string? this[OptionInfo option] => Lines.Where(line => Sets(line, option)).Select(OptionFile.ValueIn).LastOrDefault();

    /// <summary>Where the machine keeps its files.</summary>
    public string Folder => this[OptionTable.PeerCertFile]?.Split($"/{Credentials}/") is [var folder, _] ? folder : DefaultFolder;

    /// <summary>The files that the node reads, as paths on its machine.</summary>
    public IEnumerable<string> Files => OptionTable.All
        .Where(option => option.ValueName == "FILE" && option != OptionTable.AccessLog).Select(option => this[option]).OfType<string>()
        .Concat(
            from part in this[OptionTable.AuthToken]?.Split(',') ?? []
            where part.Contains("-key=", StringComparison.Ordinal)
            select part.Split('=', 2)[1])
        .Distinct();

    private string[] Lines => Text.ReplaceLineEndings("\n").TrimEnd('\n').Split('\n');

    public MachineSettings With(IReadOnlyDictionary<OptionInfo, string> values) =>
        values.Aggregate(this, (settings, each) => settings.With(each.Key, each.Value));

    /// <param name="value">Without double quotes and line breaks.</param>
    public MachineSettings With(OptionInfo option, string value)
    {
        if (this[option] == value)
            return this;
        var setting = value.Any(c => c is ' ' or '#' or '\'') ? $"{option.Key} = \"{value}\"" : $"{option.Key} = {value}";
        var lines = Lines.ToList();
        if (lines.FindLastIndex(line => Sets(line, option)) is >= 0 and var index)
            lines[index] = setting;
        else
            lines.Add(setting);
        return new(string.Join('\n', lines) + "\n");
    }

    private static bool Sets(string line, OptionInfo option) => OptionFile.OptionIn(line, ServeOptions.Names) == option.Key;
}
