namespace Lutra.Cli.Commands.Help;

/// <param name="Examples">Command lines, some with a comment.</param>
/// <param name="ExitCodes">The codes that matter to scripts. Empty: only 0 and 2.</param>
/// <param name="Details">Optional text after the usage.</param>
internal sealed record HelpTopic(IReadOnlyList<string> Examples, string ExitCodes = "", string Details = "");

internal static class HelpTopics
{
    private const string Writes = "0 done; 2 invalid command line; 5 not done: no leader or no server available; 7 unknown: it may or may not have been applied.";
    private const string Reads = "0; 2 invalid command line; 5 no server available.";
    private const string Files = "0; 1 the file or directory cannot be used; 2 invalid command line.";
    private const string Backups = "0; 1 the backup cannot be read, or does not have that point; 2 invalid command line.";

    private const string Admin = "0 done; 1 refused, for example because it exists already; 3 no such user or role; 5 not done; 6 denied; 7 unknown.";
    private const string Copies = "0 done, or a dry run; 1 not confirmed; 2 invalid, too large or unsafe; 3 no such key; "
        + "4 --overwrite is needed, or keys changed meanwhile; 5 not done; 6 denied; 7 unknown.";

    private static readonly HelpTopic None = new([]);

    private static readonly SortedDictionary<string, HelpTopic> All = new(StringComparer.Ordinal)
    {
        ["serve"] = new(
            [
                "lutra serve                         # a single node at localhost:2379",
                "lutra serve --id=1 --addr=localhost:8001 \\",
                "    --peers=1=localhost:8001,2=localhost:8002,3=localhost:8003",
                "lutra serve --id=4 --addr=localhost:8004 --join --peers=localhost:8001",
                "lutra serve --node-id 1 --port 3001 --peers 2,3",
                "lutra serve --config node1.conf     # lines such as: addr = localhost:8001",
            ],
            "0 stopped; 1 fatal error; 2 invalid options.",
            "Runs until Ctrl+C or SIGTERM, then transfers leadership and stops. Every option can also be set in the --config file or in the environment: LUTRA_ADDR "
            + "for --addr, LUTRA_REQUEST_TIMEOUT for --request-timeout. On a terminal the node shows a shell and logs to DIR/ID.log; otherwise it logs to standard error."),
        ["etcd"] = new(
            [
                "lutra etcd                          # a single node at localhost:2379",
                "lutra etcd --name a --data-dir /var/lib/etcd \\",
                "    --listen-client-urls http://localhost:2379 \\",
                "    --advertise-client-urls http://localhost:2379",
                "ln -s $(which lutra) /usr/local/bin/etcd",
            ],
            "0 stopped; 1 fatal error; 2 invalid options.",
            "Accepts etcd's options, its ETCD_ environment variables and --config-file, and logs to standard error. Options that only tune etcd's internals are ignored with a log message. "
            + "Unsupported options are refused with advice. A link named etcd to lutra has the same effect. "
            + "All options: docs/etcd/options.md."),
        ["dev"] = new(
            [
                "lutra dev                     # then: put name otter, kill 1, get name, help",
                "lutra dev --nodes 5 --dir /tmp/five",
                "printf 'put a b\\nget a\\n' | lutra dev",
            ],
            "that of the first failed command if the commands come from a pipe.",
            "The shell has the commands of lutra shell, and kill, stop, start, cut, slow, heal, add and remove for the nodes. "
            + "The first node uses localhost:2379 or the next free "
            + "port. exit or Ctrl+D stops the nodes. The next lutra dev continues with their data."),
        ["demo"] = new(["lutra demo election"]),
        ["demo election"] = new(
            ["lutra demo election", "lutra demo election --nodes 7 --seed 3", "lutra demo election --story --speed 4", "lutra demo election --speed 0 | less"],
            "0; 1 the terminal is too small (at least 60 by 20).",
            "Uses the real consensus core in slow motion. Press ? for help and q to quit."),
        ["put"] = new(
            [
                "lutra put name otter", "lutra put name 'an otter' --prev", "lutra put session/7 alice --ttl 10m",
                "lutra put name otter --if-absent", "lutra put name seal --if-revision 42", "lutra put logo - < logo.png",
                "lutra put -- -name --value",
            ],
            "0 done; 2 invalid command line; 4 the condition is false; 5 not done: no leader or no server available; "
            + "7 unknown: it may or may not have been applied."),
        ["get"] = new(
            [
                "lutra get name", "lutra get logo > logo.png", "lutra get name --at 42", "lutra get name --at '10m ago'",
                "lutra get name -o json", "lutra get --prefix shop/", "lutra get --prefix shop/ --format yaml > shop.yaml",
            ],
            "0; 2 invalid command line, or a key that the format cannot hold; 3 no such key; 5 no server available."),
        ["cp"] = new(
            [
                "lutra cp app/url app/old-url", "lutra cp staging/ prod/    # shows the changes and asks",
                "lutra cp staging/ prod/ --only-missing", "lutra cp a/ b/ --overwrite --yes",
            ],
            Copies,
            "Writes up to 4,096 keys as one revision or not at all, which lutra undo takes back. Other keys of the target stay. "
            + "The copy of a folder leaves out keys with a lease, and the records of services."),
        ["mv"] = new(
            ["lutra mv app/url app/address", "lutra mv app/ shop/    # shows the changes and asks", "lutra mv app/url archive/ --yes"],
            Copies,
            "Moves up to 4,096 keys as one revision or not at all, which lutra undo takes back. Keys keep their lease; "
            + "their history stays with the old name. Locks and state machines cannot be moved."),
        ["edit"] = new(
            ["lutra edit nginx/site.conf", "EDITOR='code --wait' lutra edit shop/rules.json"],
            "0 saved, or unchanged; 1 the editor failed; 2 a mistake; 4 the key was changed meanwhile; 5 not done; 6 denied; 7 unknown.",
            "Runs VISUAL, or EDITOR, or vi (on Windows, notepad). Saves only if nobody has changed the key meanwhile; otherwise your "
            + "text stays in a file. The key keeps its lease. A final line break is kept only if the value had one."),
        ["apply"] = new(
            [
                "lutra apply appsettings.json --prefix shop/    # shows the difference and asks",
                "lutra apply shop.yaml --prefix shop/ --prune --yes",
                "lutra apply .env --prefix shop/ --dry-run",
                "lutra get --prefix shop/ --format json | lutra apply - --prefix test/ --yes",
            ],
            "0 done, nothing differs, or a dry run; 1 not confirmed; 2 invalid, too large, or a mistake; 4 the prefix was changed "
            + "meanwhile; 5 not done; 6 denied; 7 unknown: apply it again.",
            """
            Writes the keys that differ, as one revision or not at all, which lutra undo takes back. A file can have 4,096 keys.

            {"Mail": {"Host": "a"}} and Mail__Host=a both set shop/Mail/Host, which is Mail:Host in .NET and Mail__Host in lutra run.

            Values are text, as they are spelled; null is empty, and $NAME is not expanded.
            Array elements are numbered from 0. Those that the file has dropped are always deleted; other keys only with --prune.
            """),
        ["alarm"] = new(["lutra alarm list", "lutra alarm clear"]),
        ["alarm list"] = new(
            ["lutra alarm list", "lutra alarm list -o json"], Reads, "NOSPACE stops the writes that need space, and CORRUPT all writes."),
        ["alarm clear"] = new(
            ["lutra alarm clear"], "0 no alarm is left; 1 not confirmed, or one is still active; 5 no server available; 6 denied."),
        ["del"] = new(
            ["lutra del name", "lutra del --prefix user/          # asks for confirmation", "lutra del --from a --to c --dry-run"],
            "0 done; 1 not confirmed; 3 no such key; 5 not done; 7 unknown: it may or may not have been applied.",
            "Prints the number of deleted keys."),
        ["search"] = new(
            ["lutra search db1.prod", "lutra search db1.prod --prefix shop/ --show-values"],
            "0, also without a match; 5 no server available; 6 permission denied; 130 stopped with Ctrl+C.",
            "It reads every key of the range, and prints the matches as it finds them. Encrypted values never match."),
        ["keys"] = new(
            ["lutra keys", "lutra keys user/ --values --limit 10", "lutra keys --count", "lutra keys --from a --to c -o json"], Reads),
        ["txn"] = new(
            [
                "lutra txn --if 'missing lock' --then 'put lock me'",
                "lutra txn --if 'value name = otter' --then 'put name seal' --else 'get name'",
                "lutra txn --then 'put a 1' --then 'put b 2'",
            ],
            "0 the compares succeeded; 4 a compare failed and the --else operations ran; 2, 5 and 7 as for other writes.",
            "Options may be repeated. Compares: exists KEY, missing KEY, and value|version|revision|created|lease KEY =|!=|<|> VALUE. Operations: put KEY VALUE, get KEY, "
            + "del KEY, keys PREFIX, del-prefix PREFIX, del-all."),
        ["watch"] = JobTopics.Watch,
        ["lock"] = JobTopics.Lock,
        ["run"] = JobTopics.Run,
        ["rollout"] = new(["lutra rollout status rollouts/shop/"]),
        ["rollout status"] = JobTopics.RolloutStatus,
        ["history"] = new(
            ["lutra history name", "lutra history --prefix user/ --from '1h ago'", "lutra history -o json --follow    # an audit trail of writes"],
            "0; 1 the revision is compacted; 2 invalid command line; 5 no server available; 6 denied.",
            "Prints revision, time, user, change, key and value, oldest first, as far back as revisions are retained."),
        ["diff"] = new(
            [
                "lutra diff --from '10m ago'", "lutra diff --prefix user/ --from '2h ago' --to '1h ago'", "lutra diff name --from 42",
                "lutra diff staging/ prod/", "lutra diff shop.yaml --prefix shop/", "lutra diff --from yesterday --patch | less",
            ],
            "0, even if keys differ; 1 the revision is compacted; 2 invalid command line; 3 nothing to compare; 5 no server available; "
            + "6 denied."),
        ["undo"] = new(
            ["lutra undo 42                     # shows the plan and asks", "lutra undo 42 --prefix user/ --yes", "lutra undo 42 --dry-run -o json"],
            "0 done; 1 not confirmed, or compacted; 3 the revision changed no keys; 4 some keys were refused or skipped; 5 not finished; 6 denied; 7 unknown.",
            "Restores what the revision overwrote or deleted, and deletes what it created. Keys that changed since are refused. "
            + "It writes one revision. More than 8,192 keys or 1.5 MiB take several; run the command again to resume."),
        ["revert"] = new(
            [
                "lutra revert --to '15m ago' --prefix app/    # shows the plan and asks",
                "lutra revert --to 42 --prefix app/ --by deploy --yes",
                "lutra revert --to '2d ago' --prefix app/ --from-backup /mnt/backup/lutra/prod",
            ],
            "0 done, or nothing differs; 1 not confirmed, compacted, or the backup cannot be read; 2 invalid command line; 4 some keys "
            + "were refused or skipped; 5 not finished; 6 denied; 7 unknown.",
            "Restores the keys that were overwritten or deleted since, and deletes those that were created. A write after the plan wins, "
            + "and keys with a lease are left alone. More than 8,192 keys or 1.5 MiB are written in batches, and the plan says how to "
            + "resume. A state machine is taken back as a whole if the prefix is exactly its own, and is otherwise left out."),
        ["compact"] = new(
            ["lutra compact 1200", "lutra compact --keep 1000"],
            "0 done; 1 the revision is already compacted, or in the future; 5 not done; 7 unknown.",
            "Keys keep their current value. Reads and watches from before the revision fail afterwards. Prints the revision. "
            + "Nodes also compact by themselves, as --auto-compaction-retention and --auto-compaction-size say."),
        ["lease"] = new(["lutra lease grant 60", "lutra put session alice --lease 7"]),
        ["lease grant"] = new(["lutra lease grant 60", "lutra lease grant 10m --id 7"], Writes),
        ["lease keep-alive"] = new(["lutra lease keep-alive 7          # until Ctrl+C", "lutra lease keep-alive 7 --once"], "0; 3 no such lease; 5 no server available."),
        ["lease revoke"] = new(["lutra lease revoke 7"], "0 done; 3 no such lease; 5 not done; 7 unknown."),
        ["lease get"] = new(["lutra lease get 7 --keys"], "0; 3 no such lease; 5 no server available."),
        ["lease list"] = new(["lutra lease list -o json"], Reads),
        ["lease prune"] = new(["lutra lease prune --dry-run", "lutra lease prune --idle 1h"], "0 done; 5 or 7 interrupted: run it again."),
        ["status"] = new(
            ["lutra status", "lutra status --endpoints localhost:2379,localhost:2381,localhost:2383", "lutra status -o json"],
            "0 at least one node responded; 5 no server available; 6 denied.",
            "Queries all nodes in parallel. After the first response, waits one second for the others, or as long as --timeout."),
        ["doctor"] = new(
            ["lutra doctor", "lutra doctor --endpoints localhost:2379,localhost:2381 -o json"],
            "0 there is no problem; 1 there is one; 5 no server available; 6 denied.",
            "The first server that responds asks all members. It reports members that are down or lag, disks that fill up, clocks, certificates, quotas, versions and backups."),
        ["top"] = new(
            ["lutra top", "lutra top --endpoints localhost:2379,localhost:2381 --interval 5", "lutra top --interval 60 > cluster.log", "lutra top -o json"],
            "0 ended by q or Ctrl+C; 2 invalid command line; 5 no server available; 6 denied.",
            "Switches to another member if the connected node fails. Without a terminal, prints plain text."),
        ["du"] = new(
            ["lutra du", "lutra du /registry/", "lutra du session: --limit 100 -o json"],
            "0 done; 5 no server available; 6 denied.",
            "A folder ends with / or :. Live bytes are the current versions as stored, and history is what a compaction would free. "
            + "Figures with ~ are estimates. They cover only the keys that you may read."),
        ["clients"] = new(
            ["lutra clients", "lutra clients --sort leases", "lutra clients --limit 0 -o json"],
            "0 done, even if some members did not report; 5 no server available; 6 denied.",
            "A client is a user on a host. Connections, watches and leases are those that it has now; the other figures cover "
            + "the last 30 to 60 seconds. Only the role root sees the clients of other users."),
        ["leader"] = new(["lutra leader", "lutra leader transfer 2"], "0; 5 there is no leader, or no server available."),
        ["leader transfer"] = new(["lutra leader transfer          # to the most up-to-date voter", "lutra leader transfer 2"], "0; 1 refused; 3 no such member; 5 there is no leader."),
        ["member"] = new(["lutra member list", "lutra member add localhost:8004 --id 4"]),
        ["member list"] = new(["lutra member list", "lutra member list -o json"], Reads),
        ["member add"] = new(
            ["lutra member add localhost:8004 --id 4", "lutra member add 4 localhost:8004 --promotion manual"], Writes,
            "Then start the node with --join; the output shows its options. It becomes a voter once it has caught up."),
        ["member remove"] = new(["lutra member remove 4"], "0 done; 1 refused, for example for the last voter; 3 no such member; 5 not done; 7 unknown."),
        ["member promote"] = new(["lutra member promote 4"], "0 done; 1 refused: it has not caught up; 3 no such member; 5 not done."),
        ["member replace"] = new(
            ["lutra member replace 3 localhost:8005 --id 5", "lutra member replace 3                # it lost its data but keeps its address"],
            "0 done; 1 refused; 3 no such member; 5 not done; 7 unknown."),
        ["auth"] = new(["lutra user add root", "lutra user grant-role root root", "lutra auth enable --user root"]),
        ["auth enable"] = new(["lutra auth enable --user root"], "0 done; 1 there is no user root with the role root; 5 not done; 6 denied; 7 unknown."),
        ["auth disable"] = new(["lutra auth disable --user root"], Admin),
        ["auth apply"] = new(
            ["lutra auth apply access.yaml    # shows the difference and asks", "lutra auth apply access.yaml --prune --yes"],
            "0 done; 1 refused or declined; 2 invalid file; 4 changed meanwhile; 5 not done; 6 denied; 7 unknown."),
        ["auth export"] = new(["lutra auth export > access.yaml", "lutra auth export --with-hashes -o json"], Admin),
        ["auth status"] = new(["lutra auth status -o json"], Admin),
        ["user"] = new(["lutra user add alice", "lutra user grant-role alice readers", "lutra user list"]),
        ["user add"] = new(["lutra user add alice           # prompts for a password", "lutra user add alice:secret", "lutra user add robot --no-password"], Admin),
        ["user delete"] = new(["lutra user delete alice"], Admin),
        ["user passwd"] = new(["lutra user passwd alice        # prompts for a password", "lutra user passwd alice:secret"], Admin),
        ["user grant-role"] = new(["lutra user grant-role alice readers"], Admin),
        ["user revoke-role"] = new(["lutra user revoke-role alice readers"], Admin),
        ["user get"] = new(["lutra user get alice"], Admin),
        ["user list"] = new(["lutra user list -o json"], Admin),
        ["role"] = new(["lutra role add readers", "lutra role grant-permission readers read --prefix config/", "lutra role get readers"]),
        ["role add"] = new(["lutra role add readers"], Admin),
        ["role delete"] = new(["lutra role delete readers"], Admin),
        ["role grant-permission"] = new(
            [
                "lutra role grant-permission readers read --prefix config/", "lutra role grant-permission admins readwrite --all",
                "lutra role grant-permission one write counter",
            ],
            Admin),
        ["role revoke-permission"] = new(["lutra role revoke-permission readers --prefix config/"], Admin),
        ["role get"] = new(["lutra role get readers"], Admin),
        ["role list"] = new(["lutra role list -o json"], Admin),
        ["shell"] = new(
            ["lutra shell", "lutra shell localhost:8080,localhost:8081,localhost:8082", "echo 'put name otter' | lutra shell", "lutra shell < commands.txt"],
            "that of the first failed command, or 0.",
            "help lists the commands, help put explains one. Tab completes, arrow keys browse the history, Ctrl+C cancels a command, Ctrl+D quits. In a script, lines that begin with # are comments, and errors name their line."),
        ["export"] = new(
            ["lutra export all.jsonl", "lutra export --prefix user/ | gzip > users.jsonl.gz"], Reads,
            "One line per key, all at the same revision, without locks."),
        ["import"] = new(
            ["lutra import all.jsonl", "zcat users.jsonl.gz | lutra import", "lutra import all.jsonl --from-line 5001", "lutra import --from-etcd localhost:2379 --endpoints localhost:8001", "lutra import --from-etcd old:2379 --prefix app/ --into-prefix copy/", "lutra import --from-etcd old:2379 --overwrite"],
            "0 done; 1 --from-etcd would overwrite keys; 2 an invalid line, or a mistake; 4 --overwrite or --only-missing is needed, or "
            + "keys other than locks were left out; 5 not done; 7 unknown: import it again.",
            "Reads lines of JSON objects, JSON arrays, and the output of etcdctl get -w json, also compressed with gzip. "
            + "Nothing is written until the whole file has been checked. For a settings file, use lutra apply. "
            + "--from-line, --only-missing, --allow and --dry-run apply only to files."),
        ["follow"] = new(["lutra follow status", "lutra follow takeover"]),
        ["follow status"] = new(
            ["lutra follow status", "lutra follow status -o json"],
            "0; 1 no source is followed, following fails, or the copy differs; 5 no server available."),
        ["follow compare"] = new(
            ["lutra follow compare"], "0 the hashes are equal; 1 they differ; 5 the cluster or its source is unavailable."),
        ["follow takeover"] = new(
            ["lutra follow takeover", "lutra follow takeover --force --yes"],
            "0 the cluster accepts writes; 1 not confirmed, refused or aborted, or the keys differ; 5 cluster or source unavailable.",
            "The cluster completes a takeover by itself. If this command is interrupted, run it again to see the result."),
        ["follow abort"] = new(
            ["lutra follow abort"], "0 aborted, or nothing to abort; 1 the takeover is complete; 5 no server available."),
        ["backup"] = new(["lutra backup list /mnt/backup/lutra/prod", "lutra backup verify s3://bucket/prefix"]),
        ["backup list"] = new(["lutra backup list /mnt/backup/lutra/prod", "lutra backup list s3://bucket/prefix -o json"], Backups),
        ["backup verify"] = new(
            ["lutra backup verify /mnt/backup/lutra/prod --key-file backup.key"],
            "0 the timeline is intact; 1 it is damaged, lacks points within the retention, or could not be read."),
        ["backup prune"] = new(
            ["lutra backup prune /mnt/backup/lutra/prod --retention 2d", "lutra backup prune /mnt/backup/lutra/prod --retention 2d --yes"],
            "0 done, or only shown; 1 the backup is damaged, or cannot be read or changed."),
        ["backup renew"] = new(
            ["lutra backup renew /mnt/backup/lutra/prod"], "0 requested; 1 the backup cannot be read or changed.",
            "It leaves the request in the destination, and does not wait for the base copy."),
        ["backup acknowledge"] = new(
            ["lutra backup acknowledge", "lutra backup acknowledge -o json"], "0; 5 no server available.",
            "It covers what 'lutra doctor' reports now: gaps, the damage that the last verification found, and other timelines."),
        ["backup restore"] = new(
            ["lutra backup restore /mnt/backup/lutra/prod --id 1 --dir new", "lutra backup restore /mnt/backup/lutra/prod --at '2026-03-14 14:01'"], Backups,
            "The data directory needs room for two copies of the store during the restore."),
        ["backup export"] = new(["lutra backup export /mnt/backup/lutra/prod --at '10m ago' --prefix app/"], Backups),
        ["backup snapshot"] = new(["lutra backup snapshot /mnt/backup/lutra/prod --at '10m ago' store.db"], Backups),
        ["snapshot"] = new(["lutra snapshot save store.lutra", "lutra snapshot inspect store.lutra"]),
        ["snapshot save"] = new(
            ["lutra snapshot save store.lutra", "lutra snapshot save store.lutra --force --local"], "0; 1 the file cannot be written; 5 no server available.",
            "The file appears only after it was written completely and verified. - writes to standard output."),
        ["snapshot restore"] = new(["lutra snapshot restore store.lutra --id 1 --dir new-data", "lutra snapshot restore store.lutra --id 2 --dir new-data", "lutra snapshot restore etcd.db --revision-jump 0", "lutra snapshot restore member/snap/db --skip-hash-check"], Files),
        ["snapshot inspect"] = new(["lutra snapshot inspect store.lutra", "lutra snapshot inspect store.lutra -o json", "lutra snapshot status etcd.db"], "0 the snapshot is valid; 1 it is corrupt or cannot be read."),
        ["recover"] = new(
            ["lutra recover lutra-data                 # asks for confirmation", "lutra recover /mnt/node2/2 /mnt/node3/3 --to new-data", "lutra recover lutra-data --snapshot left.lutra --yes"],
            "0 done; 1 not confirmed, or the directories cannot be used; 2 invalid command line."),
        ["data"] = new(["lutra data inspect lutra-data"]),
        ["data inspect"] = new(
            ["lutra data inspect lutra-data", "lutra data inspect lutra-data/1 -o json"], "0 no corruption found; 1 a file is corrupt or unreadable."),
        ["secret"] = new(["lutra secret keygen shop", "lutra secret encrypt shop.yaml Db/Password --public-key-file shop.pub"]),
        ["secret keygen"] = new(["lutra secret keygen shop"]),
        ["secret encrypt"] = new(
            [
                "lutra secret encrypt shop.yaml Db/Password --public-key-file shop.pub",
                "lutra secret encrypt .env '*_TOKEN' --public-key-file shop.pub",
                "lutra secret encrypt --public-key-file shop.pub < token.txt",
            ],
            "0; 1 the file cannot be written; 2 invalid command line, key or file, or no such setting.",
            "A file keeps its comments and layout, and values that are already encrypted stay as they are. Without a file, it prints "
            + "the encrypted value as one line. run, watch and get --decrypt decrypt it with --secret-key-file."),
        ["secret decrypt"] = new(
            ["lutra secret decrypt shop.yaml --secret-key-file shop.key", "lutra secret decrypt .env TOKEN --secret-key-file shop.key"],
            "0; 2 invalid command line, key or file, no such setting, or a secret cannot be decrypted.",
            "It needs no store, and does not change the file."),
        ["secret rotate"] = new(
            ["lutra secret rotate .env --secret-key-file old.key --public-key-file new.pub"],
            "0; 1 the file cannot be written; 2 invalid command line, key or file, or a secret cannot be decrypted.",
            "Add the new private key to the key file of every program before you apply the result."),
        ["init"] = new(
            [
                "lutra init db1 db2 db3 --backup-to /mnt/backup/lutra/prod",
                "lutra init db4.example",
                "lutra init",
                "lutra init --rotate begin",
            ],
            Files,
            "The cluster has TLS, a root password, limits for its size and history, and port 2381 for probes and metrics. The command "
            + "connects to nothing; its output shows how to use the files. A second run keeps the CAs, the password and edited settings. "
            + "With a new host, it adds a machine that is like the others. Without hosts, it renews the certificates of all machines. "
            + $"If the directory is lost or has leaked, use --rotate: {Certificates.Manual.ReplacingAll}"),
        ["cert"] = new(["lutra cert init 1=localhost 2=localhost 3=localhost"]),
        ["cert secret"] = new(["lutra cert secret"]),
        ["cert init"] = new(
            ["lutra cert init 1=localhost 2=localhost 3=localhost", "lutra cert init 1=db1.example,10.0.0.1 2=db2.example --client alice --days 90"], Files,
            "Creates a CA for clients and one for peers, and certificates and keys for the nodes and clients that you name. The output "
            + "shows how to use them. If you name none, it renews all nodes of the directory, or creates one for localhost."),
        ["completion"] = new(
            [
                "source <(lutra completion bash)           # in ~/.bashrc",
                "source <(lutra completion zsh)            # in ~/.zshrc, after compinit",
                "lutra completion fish | source            # in ~/.config/fish/config.fish",
                "lutra completion powershell | Out-String | Invoke-Expression",
            ]),
        ["sim"] = new(
            ["lutra sim --seeds 100 --jobs 4", "lutra sim --seed 42 --trace", "lutra sim --area elections --seconds 30"], "0 no errors were found; 1 a seed failed."),
        ["bench"] = new(
            ["lutra bench put --seconds 10", "lutra bench list --server localhost:2379 --keys 100000 -o json", "lutra bench watch --watchers 1000 --workers 8"],
            "0 done; 1 some operations failed; 2 invalid command line; 5 no server available.",
            "For comparable results use an idle machine and a warm-up of at least 5 seconds."),
        ["bench kubernetes"] = new(
            [
                "lutra bench kubernetes --nodes 5000",
                "lutra bench kubernetes --nodes 1000 --profile busy --round 20 -o json",
                "lutra bench kubernetes --nodes 100000 --seconds 0    # only fill",
            ],
            "0 the objectives were met; 1 they were not, or the store holds other data; 2 invalid command line; 5 no server available.",
            "Use a store of its own: the run writes gigabytes, and a compaction discards the history of all keys. The objects stay in the store, and the next run with as many or more nodes reuses them."),
        ["version"] = new(["lutra version"]),
    };

    /// <param name="path">Such as "snapshot save".</param>
    public static HelpTopic Of(string path) => All.GetValueOrDefault(path, None);
}
