namespace Lutra.Cli.Commands.Help;

/// <summary>The help of the commands that run a program.</summary>
internal static class JobTopics
{
    private const string NotStarted = "2 invalid command line; 5 no server available at the start; 126 cannot be executed; 127 not found.";

    public static HelpTopic Lock { get; } = new(
        [
            "lutra lock deploy -- ./deploy.sh               # waits for its turn",
            "lutra lock deploy --wait 0 -- ./deploy.sh      # only if the lock is free",
            "lutra lock report --cooldown 20m -- ./report   # an hourly cron job, once",
            "lutra lock leader --graceful -- ./server       # one runs, the others wait",
            "lutra lock deploy --show",
        ],
        $"that of the command; 75 busy or cooling down, so it was not started; 76 the lock was lost, and it was stopped; {NotStarted}",
        "Waits for the lock, runs the command, and releases the lock when the command exits. Started on several machines, this is a "
        + "leader election. It is the same lock as that of etcdctl lock and the .NET client. List all nodes in --endpoints, so that "
        + "one of them may fail.\n\n"
        + "The command gets the terminal, standard input and signals. If lutra is killed or cut off, the command's process group gets "
        + "SIGTERM and then SIGKILL before the lock can expire (Windows kills it at once). A paused machine, a revoked lock or a "
        + "process that left the group can still overlap with the next holder. Against that, the command gets LUTRA_FENCING_TOKEN, "
        + "which grows with every holder: have the systems that it writes to reject lower numbers.");

    public static HelpTopic Run { get; } = new(
        [
            "lutra run --prefix shop/ -- env                # shows the variables",
            "lutra run --prefix common/ --prefix shop/ --restart --graceful -- ./shop",
            "lutra run --prefix shop/ --restart --rollout rollouts/shop/ -- ./shop",
            "lutra run --prefix shop/ --only Mail__Host,PORT -- ./shop",
            "lutra run --register services/web/a=10.0.0.7:80 --check ./healthy -- ./web",
            "lutra run --file shop.yaml -- ./shop --check-config",
        ],
        $"that of the program; 3 a prefix has no keys; {NotStarted}",
        "With --prefix shop/, the key shop/Mail/Host becomes Mail__Host. Characters other than letters, digits and dots become _. "
        + "Variables that are already set are ignored with a note, and so are those that choose what code runs, such as PATH, "
        + "LD_PRELOAD and NODE_OPTIONS. To store a settings file, use lutra apply.\n\n"
        + "The program gets the terminal, standard input and signals, and lutra exits when it does. It keeps running while the store "
        + "is down, or has settings that cannot be used.\n\n"
        + "With --register, the program leaves before it is stopped or restarted: lutra tries for 3 seconds to remove the keys, and "
        + "then waits for --deregister-delay. With --file and no private key, secrets get a placeholder.");

    public static HelpTopic RolloutStatus { get; } = new(
        ["lutra rollout status rollouts/shop/", "lutra rollout status rollouts/shop/ --replicas 5 --wait 30m"],
        "0 all replicas are ready; 1 the rollout failed; 3 no replica is registered; 7 it was not finished in time.",
        "Run it after lutra apply. It asks the replicas of lutra run --rollout to report, which needs permission to write under the "
        + "prefix. If a change has failed, it names the replica, the cause and the revision to undo.");

    public static HelpTopic Watch { get; } = new(
        [
            "lutra watch name",
            "lutra watch --prefix user/ --prev",
            "lutra watch name --at 42 -o json",
            "lutra watch --prefix nginx/ -- ./reload.sh",
            "lutra watch motd -- sh -c 'cat >motd.txt'",
        ],
        $"130 ended by Ctrl+C; 1 the revision is compacted; {NotStarted}",
        "A command runs at the start and after each burst of changes, one at a time, and again if it fails. Its standard input is "
        + "the newest state: the value of the key, or the prefix as the JSON document of lutra get --format json. The prefix is "
        + "then a folder: app means app/. LUTRA_WATCH_REVISION is the revision of the state, and LUTRA_WATCH_COUNT its number of "
        + "keys: 0 for a missing key. The last change is never missed, even after an outage.");
}
