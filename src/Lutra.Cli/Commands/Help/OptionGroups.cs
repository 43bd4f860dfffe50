using System.CommandLine;
using Lutra.Node.Model.Options;
using static Lutra.Node.Model.Options.OptionTable;

namespace Lutra.Cli.Commands.Help;

/// <summary>The headings under which a help page lists options. Only <c>lutra serve</c> has so many that it needs several.</summary>
internal static class OptionGroups
{
    private const string Usual = "Usual options";

    // Listed first, whatever their section. --config is not a row of the table.
    private static readonly string[] UsualFlags =
    [
        Id.Flag, Addr.Flag, Dir.Flag, Peers.Flag, Join.Flag, PeerSecretFile.Flag, AutoCompactionRetention.Flag, BackupTo.Flag,
        MemoryLimit.Flag, "--config",
    ];

    // Each row begins a section of the table, which ends before the next row that is named here. So a new row has a group at once.
    private static readonly (string Heading, OptionInfo[] Starts)[] Groups =
    [
        ("Cluster", [Id, Peers]),
        ("Addresses", [Port, PeerAddr, ListenMore]),
        ("Storage and history", [LogDir, MemtableSize, AutoCompactionMode]),
        ("Timeouts and limits", [HeartbeatInterval, MaxTxnOps]),
        ("Backup", [BackupTo]),
        ("Authentication", [BcryptCost]),
        ("TLS for clients", [CertFile]),
        ("TLS between nodes", [PeerSecret]),
        ("Other TLS options", [AutoTls]),
        ("Logging", [LogFormat, LogLevel]),
        ("Console and prompt", [Sync, OptionTable.Console]),
        ("Standby", [OptionTable.Follow]),
    ];

    public static IEnumerable<(string Heading, Option[] Options)> Of(Command command, IEnumerable<Option> options)
    {
        if (CommandPage.PathOf(command) != "serve")
            return [("Options", [.. options])];
        var byHeading = options.ToLookup(HeadingOf);
        return Groups.Select(group => group.Heading).Prepend(Usual).Select(heading => (heading, byHeading[heading].ToArray()));
    }

    private static string HeadingOf(Option option) =>
        UsualFlags.Contains(option.Name) || All.FirstOrDefault(row => row.Flag == option.Name) is not { } own
            ? Usual
            : Groups.MaxBy(group => group.Starts.Max(start => start.Index <= own.Index ? start.Index : -1)).Heading;
}
