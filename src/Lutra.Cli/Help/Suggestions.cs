using System.CommandLine;
using Lutra.Cli.Input;

namespace Lutra.Cli.Help;

/// <summary>What to type instead of an unknown command or option: a typo, or a name from etcdctl, Consul, Git or a sibling.</summary>
internal static class Suggestions
{
    private static readonly string[][] CommandSynonyms =
    [
        ["list", "ls", "status"], ["remove", "delete", "revoke", "clear", "rm", "del"], ["add", "grant", "save", "init", "create", "new"],
        ["get", "inspect", "status", "list", "show", "info", "timetolive", "ttl"], ["keep-alive", "renew"], ["passwd", "password"],
    ];

    /// <summary>A sentence, or null if nothing is near.</summary>
    public static string? ForCommand(Command group, string guess)
    {
        if (group is RootCommand && CommandFor(guess) is { } line)
            return $"Use: lutra {line}";
        var names = group.Subcommands.Where(each => !each.Hidden).SelectMany(each => each.Aliases.Prepend(each.Name));
        var synonyms = CommandSynonyms.Where(set => set.Contains(guess)).SelectMany(set => set);
        var near = synonyms.Append(Spelling.Nearest(guess, names) ?? "").Select(group.FindCommand).OfType<Command>().FirstOrDefault();
        Command[] meant = near is null ? [.. group.Descendants().Where(each => each.Name == guess)] : [near];
        return meant.Length > 0 ? $"Did you mean {string.Join(" or ", meant.Select(each => $"lutra {CommandPage.PathOf(each)}"))}?" : null;
    }

    /// <inheritdoc cref="ForCommand"/>
    public static string? ForOption(Command root, Command command, string guess)
    {
        if (LineFor(CommandPage.PathOf(command), guess.TrimStart('-')) is { } line)
            return $"Use: lutra {line}";
        var names = command.Options.Where(each => !each.Hidden).SelectMany(each => each.Aliases.Prepend(each.Name)).Append("--help");

        // --from and --to are times in some commands and keys in others, and must not be offered for the wrong one.
        var moments = command.Options.OfType<MomentOption>().Select(each => each.Name).ToArray();
        var synonym = guess.TrimStart('-') switch
        {
            "at" or "time" or "rev" or "revision" or "since" or "after" or "from-revision" => moments.FirstOrDefault(),
            "until" or "before" or "to-revision" => moments.LastOrDefault(),
            var other => OptionsFor(other).FirstOrDefault(each => command.FindOption(each.Split(' ')[0]) is not (null or MomentOption)),
        };
        if ((synonym ?? Spelling.Nearest(guess, names)) is { } meant)
            return $"Did you mean {meant}?";
        var owners = root.Descendants().Where(each => each.FindOption(guess) is not null).Select(CommandPage.PathOf).ToArray();
        return guess.Length > 2 && owners.Length is > 0 and <= 20 ? $"These commands have it: {string.Join(", ", owners)}." : null;
    }

    private static string? CommandFor(string guess) => guess switch
    {
        "list" or "dir" or "tree" or "find" or "scan" or "count" => "keys [PREFIX]",
        "read" or "cat" or "show" or "exists" => "get KEY",
        "write" or "add" or "create" or "update" => "put KEY VALUE",
        "expire" or "ttl" => "put KEY VALUE --ttl 30s",
        "remove" or "unset" => "del KEY",
        "kv" => "get, put, del, export or import, without kv",
        "cp" or "copy" or "mv" or "move" or "rename" => "export and lutra import, as in \"Keys from the command line\" in the manual",
        "load" or "sync" or "config" => "apply FILE --prefix PREFIX",
        "dump" => "export FILE",
        "log" or "blame" => "history [KEY]",
        "reset" or "rollback" or "checkout" => "revert --prefix PREFIX --to TIME",
        "elect" => "lock NAME -- COMMAND",
        "unlock" => "lock NAME --show, and then: lutra lease revoke LEASE",
        "exec" or "env" => "run --prefix PREFIX -- COMMAND",
        "endpoint" or "health" or "cluster" => "status",
        "check" => "doctor",
        "members" or "nodes" => "member list",
        "move-leader" => "leader transfer",
        "agent" or "start" => "serve",
        "alarms" => "alarm list",
        "-v" or "-V" => "version",
        _ => null,
    };

    private static string? LineFor(string command, string option) => (command, option) switch
    {
        ("get" or "keys", "keys-only" or "keys") => "keys PREFIX",
        ("get", "count-only" or "count") => "keys PREFIX --count",
        ("get", "print-value-only") => "get KEY, which prints only the value",
        ("del", "if-revision" or "cas") => "txn --if 'revision KEY = N' --then 'del KEY'",
        _ => null,
    };

    private static string[] OptionsFor(string guess) => guess switch
    {
        "recurse" or "recursive" or "r" or "rf" or "all" => ["--prefix"],
        "from-key" => ["--from"],
        "force" => ["--yes"],
        "n" or "max-count" => ["--limit", "--dry-run"],
        "w" or "write-out" or "format" => ["--output"],
        "json" or "detailed" => ["--output json"],
        "prev-kv" => ["--prev"],
        "count-only" => ["--count"],
        "consistency" or "stale" => ["--local"],
        "cas" or "modify-index" => ["--if-revision"],
        "expire" or "expires" => ["--ttl"],
        "author" => ["--by"],
        "u" or "username" or "password" => ["--user NAME:PASSWORD"],
        "http-addr" or "addr" or "host" or "url" => ["--endpoints"],
        "command-timeout" or "dial-timeout" => ["--timeout"],
        "data-dir" => ["--dir"],
        "name" => ["--id"],
        _ => [],
    };
}
