using System.CommandLine;
using Lutra.Cli.Input;

namespace Lutra.Cli.Commands.Help;

/// <summary>What is said about a refused command line.</summary>
/// <param name="IsSure">It says what to type, so the command's examples would only distract.</param>
internal sealed record Advice(string Text, bool IsSure = false);

/// <summary>What to type instead of an unknown command or option: a typo, or a name from etcdctl, Consul, Redis or Git.</summary>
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

    /// <summary>A sentence that names the counterpart of a command of etcdctl.</summary>
    public static string ForEtcdctl(Command root, string[] words)
    {
        if (words is ["snapshot", "restore", ..])
            return "Use: lutra etcd snapshot restore";
        if (words is ["check", "perf" or "datascale", ..])
            return "Use: lutra bench";
        var (command, length) = root.Descend(words);
        var near = command.Subcommands.Count > 0 && length < words.Length ? ForCommand(command, words[length]) : null;
        return near ?? $"Use: lutra {(length == 0 ? "--help" : CommandPage.PathOf(command))}";
    }

    /// <inheritdoc cref="ForCommand"/>
    public static Advice? ForOption(Command root, Command command, string guess)
    {
        if (LineFor(CommandPage.PathOf(command), guess.TrimStart('-')) is { } line)
            return new Advice($"Use: lutra {line}", IsSure: true);

        // --from and --to are times in some commands and keys in others, and must not be offered for the wrong one.
        var moments = command.Options.OfType<MomentOption>().Select(each => each.Name).ToArray();
        var synonym = guess.TrimStart('-') switch
        {
            "at" or "time" or "date" or "rev" or "revision" or "since" or "after" or "from-revision" => moments.FirstOrDefault(),
            "until" or "before" or "to-revision" => moments.FirstOrDefault(each => each == "--to"),
            var other => OptionsFor(other).FirstOrDefault(each => command.FindOption(each.Split(' ')[0]) is not (null or MomentOption)),
        };

        // A synonym comes from another program, where it may be used differently.
        if (synonym is not null)
            return new Advice($"Did you mean {synonym}?");

        // The option of a sibling is no typo. --key is that of TLS, and never what a guess about keys means.
        var owners = root.Descendants().Where(each => each.FindOption(guess) is not null).Select(CommandPage.PathOf).ToArray();
        if (owners.Length > 0)
            return guess.Length > 2 && owners.Length <= 5 ? new Advice($"These commands have it: {string.Join(", ", owners)}.") : null;
        var names = command.Options.Where(each => !each.Hidden && each.Name != "--key").SelectMany(each => each.Aliases.Prepend(each.Name));
        return Spelling.Nearest(guess, names.Append("--help")) is { } meant
            ? new Advice($"Did you mean {meant}?", IsSure: guess.Length > 6 && Math.Abs(meant.Length - guess.Length) <= 1)
            : null;
    }

    /// <summary>For words beyond the arguments of a command; null if there are none, or their meaning is unknown.</summary>
    public static Advice? ForWords(ParseResult parsed) =>
        (CommandPage.PathOf(parsed.CommandResult.Command), parsed.UnmatchedTokens) switch
        {
            _ when parsed.Errors.Count == 0 => null,
            ("put", ["EX" or "ex" or "PX" or "px", ..]) => new("Use: lutra put KEY VALUE --ttl 30s", IsSure: true),
            ("put", ["NX" or "nx", ..]) => new("Use: lutra put KEY VALUE --if-absent", IsSure: true),
            ("put", [_, ..]) => new("Quote a value that contains spaces."),
            ("get" or "del", [_, ..]) => new("For a range, use --from and --to; for several keys, lutra txn."),
            ("undo", _) => new("It takes one revision, which lutra history shows."),
            ("keys" or "history" or "diff", [_]) => new("For a range, use --from and --to."),
            _ => null,
        };

    private static string? CommandFor(string guess) => guess switch
    {
        "list" or "dir" or "tree" or "find" or "scan" => "keys [PREFIX]",
        "grep" => "search TEXT",
        "count" or "dbsize" => "keys --count",
        "mget" or "hgetall" or "getall" => "get --prefix PREFIX",
        "mset" or "multi" => "txn --then 'put a 1' --then 'put b 2'",
        "read" or "cat" or "exists" => "get KEY",
        "show" => "get KEY, or for a revision: lutra history --from N --to N --patch",
        "write" or "add" or "create" or "update" => "put KEY VALUE",
        "expire" or "setex" => "put KEY VALUE --ttl 30s",
        "ttl" => "get KEY -o json, and then: lutra lease get LEASE",
        "setnx" => "put KEY VALUE --if-absent",
        "incr" or "decr" or "cas" => "get KEY -o json, and then: lutra put KEY VALUE --if-revision N",
        "rmdir" or "flushdb" or "flushall" => "del --prefix PREFIX",
        "monitor" or "subscribe" or "tail" => "watch --prefix PREFIX",
        "remove" or "unset" or "unlink" => "del KEY",
        "kv" => "get, put, del, export or import, without kv",
        "copy" or "clone" => "cp SOURCE TARGET",
        "move" or "rename" => "mv SOURCE TARGET",
        "compare" or "cmp" => "diff FOLDER/ OTHER/",
        "load" or "sync" or "config" => "apply FILE --prefix PREFIX",
        "dump" => "export FILE",
        "log" or "reflog" or "blame" => "history [KEY]",
        "reset" or "rollback" or "checkout" => "revert --prefix PREFIX --to TIME",
        "elect" => "lock NAME -- COMMAND",
        "unlock" => "lock NAME --show, and then: lutra lease revoke LEASE",
        "exec" or "env" => "run --prefix PREFIX -- COMMAND",
        "endpoint" or "health" or "cluster" or "cluster-health" or "ping" or "info" => "status",
        "check" => "doctor",
        "members" or "nodes" => "member list",
        "move-leader" => "leader transfer",
        "agent" or "start" => "serve",
        "alarms" => "alarm list",
        "session" => "lease",
        "acl" => "user, role or auth",
        "compaction" or "gc" => "compact REVISION",
        "defrag" => "du, to see what takes space. There is nothing to defragment.",
        "make-mirror" => "import --from-etcd SOURCE, or for a standby: lutra serve --follow SOURCE",
        "-v" => "version",
        _ => null,
    };

    private static string? LineFor(string command, string option) => (command, option) switch
    {
        ("get" or "keys", "keys-only" or "keys") => "keys PREFIX",
        ("get", "count-only" or "count") => "keys PREFIX --count",
        ("get", "print-value-only") => "get KEY, which prints only the value",
        ("get" or "keys", "since" or "after") => "history --from TIME",
        ("get" or "keys", "watch" or "follow" or "f") => "watch KEY",
        ("put", "value") => "put KEY VALUE",
        ("put", "file" or "from-file" or "stdin") => "put KEY - < FILE",
        ("apply" or "import" or "export", "f" or "file") => $"{command} FILE{(command == "apply" ? " --prefix PREFIX" : "")}",
        ("import", "prune" or "delete") => "apply FILE --prefix PREFIX --prune with a settings file. An import never deletes.",
        ("cp" or "mv" or "diff", "r" or "R" or "recursive" or "recurse") => $"{command} FOLDER/ OTHER/",
        ("cp" or "mv", "f" or "force" or "replace") => $"{command} SOURCE TARGET --overwrite",
        ("cp", "n" or "no-clobber") => "cp SOURCE TARGET --only-missing",
        ("mv", "only-missing") => "cp SOURCE TARGET --only-missing. A move would delete the keys that it leaves out.",
        ("export", "format") => "get --prefix PREFIX --format json, yaml or env",
        ("user add" or "user passwd", "password") => $"{command} NAME:PASSWORD, or only NAME to be asked for the password",
        ("diff" or "history", "u" or "unified" or "diff" or "full") => $"{command} --patch",
        ("serve" or "member add" or "snapshot restore" or "backup restore", "name") => $"{command} --id NAME",
        ("diff", "at") => "diff --from TIME, or: lutra diff FOLDER/ OTHER/ --to TIME",
        ("lease grant", "ttl") => "lease grant 30s",
        ("undo", "to" or "since" or "at") => "revert --prefix PREFIX --to TIME",
        ("del", "if-revision" or "cas") => "txn --if 'revision KEY = N' --then 'del KEY'",
        _ => null,
    };

    private static string[] OptionsFor(string guess) => guess switch
    {
        "recurse" or "recursive" or "r" or "rf" or "all" => ["--prefix"],
        "l" or "long" => ["--values"],
        "pattern" or "match" => ["--prefix"],
        "from-key" => ["--from"],
        "force" or "f" => ["--yes"],
        "n" or "max-count" => ["--limit", "--dry-run"],
        "w" or "write-out" or "format" => ["--output"],
        "json" or "detailed" => ["--output json"],
        "prev-kv" => ["--prev"],
        "count-only" => ["--count"],
        "consistency" or "stale" => ["--local"],
        "cas" or "modify-index" => ["--if-revision"],
        "expire" or "expires" or "ex" => ["--ttl"],
        "nx" or "if-not-exists" => ["--if-absent"],
        "author" => ["--by"],
        "u" or "username" or "password" => ["--user NAME:PASSWORD"],
        "http-addr" or "addr" or "host" or "url" => ["--endpoints"],
        "command-timeout" or "dial-timeout" => ["--timeout"],
        "data-dir" => ["--dir"],
        _ => [],
    };
}
