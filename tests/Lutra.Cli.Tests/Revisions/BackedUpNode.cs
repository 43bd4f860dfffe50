using Lutra.Cli.Input;
using Lutra.Cli.Tests.BadInput;
using Lutra.Client;
using Lutra.Node.Backup;
using Lutra.Node.Backup.Tools;

namespace Lutra.Cli.Tests.Revisions;

/// <summary>A node with a backup and the users root, alice and deploy. It takes smaller transactions than the default.</summary>
internal sealed class BackedUpNode : IAsyncDisposable
{
    private readonly DirectoryInfo folder;
    private readonly ServedNode served;

    private BackedUpNode(DirectoryInfo folder, ServedNode served)
    {
        (this.folder, this.served) = (folder, served);
        (Alice, Deploy) = (Connect("alice"), Connect("deploy"));
    }

    public LutraNode Node => served.Node;

    public string Backup => Path.Combine(folder.FullName, "backup");

    public LutraClient Alice { get; }

    public LutraClient Deploy { get; }

    /// <param name="copiesOften">A few kilobytes of log are reason enough for a new base copy.</param>
    public static async Task<BackedUpNode> StartAsync(bool copiesOften = false)
    {
        var folder = Directory.CreateTempSubdirectory("lutra-backed-up-");
        var backup = new BackupOptions(folder.CreateSubdirectory("backup").FullName);
        var served = await ServedNode.StartAsync(
            options => options with
            {
                Backup = backup,
                Tuning = copiesOften ? options.Tuning with { BackupLogCostMin = 1, BackupObjectBytes = 4096 } : options.Tuning,
            },
            transactionOperationsMax: 100);
        foreach (var user in (string[])["root", "alice", "deploy"])
        {
            await served.Node.Users.ChangeAsync(new AddUser(user, "pw"));
            await served.Node.Users.ChangeAsync(new GrantRole(user, "root"));
        }

        await served.Node.Users.ChangeAsync(new EnableAuth());
        await Poll.UntilAsync(async () => (await served.Node.ReportAsync(TimeSpan.FromMinutes(1))).Backup?.Oldest is not null);
        return new BackedUpNode(folder, served);
    }

    /// <summary>A time after all earlier writes and before all later ones.</summary>
    public static async Task<string> NowAsync()
    {
        var now = DateTimeOffset.UtcNow.AddMilliseconds(2);
        await Poll.UntilAsync(() => DateTimeOffset.UtcNow > now.AddMilliseconds(2));
        return PointInTime.Format(now);
    }

    /// <summary>Discards the cluster's history, and waits until the backup has all of it.</summary>
    public async Task CompactAsync()
    {
        await Node.PutAsync("other", "");
        await Node.CompactAsync(Node.Revision);
        await Node.PutAsync("other", "");
        await Poll.UntilAsync(() => Survey().End?.Revision == Node.Revision.Value);
    }

    public Survey Survey() => new BackupTools(new DirectoryDestination(Backup), null, default).List(null)[0];

    public async Task<List<string>> ContentAsync() =>
        await Node.ListAsync("app/").Select(found => $"{found.KeyText()}={found.Text()}").ToListAsync();

    /// <summary>Runs a command as root.</summary>
    public async Task<CommandRun> RunAsync(int exit, params string[] args)
    {
        var run = await CommandRun.OfAsync([.. args, "--endpoints", served.Address, "--timeout", "60", "--user", "root:pw"]);
        Assert.True(run.Exit == exit, $"lutra {CommandRun.Show(args)}: {run}");
        return run;
    }

    public async ValueTask DisposeAsync()
    {
        await Alice.DisposeAsync();
        await Deploy.DisposeAsync();
        await served.DisposeAsync();
        folder.Delete(recursive: true);
    }

    private LutraClient Connect(string user) => new(new LutraClientOptions
    {
        Endpoints = Endpoints.ParseList(served.Address),
        Credentials = new ClientCredentials(user, "pw"),
        Timeout = TimeSpan.FromMinutes(2),
        AttemptTimeout = TimeSpan.FromMinutes(2),
    });
}
