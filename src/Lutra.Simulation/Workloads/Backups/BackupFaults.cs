using Lutra.Node.Backup.Format;
using Lutra.Simulation.Backup;
using Lutra.Simulation.Cluster;
using Lutra.Simulation.Machine.Scheduling;

namespace Lutra.Simulation.Workloads.Backups;

/// <summary>
/// What happens to backups: a node loses its volume, objects are lost or corrupted, the destination is emptied or rolled back, the key is
/// changed, and one node gets wrong settings. That node must neither delete nor write plaintext.
/// </summary>
internal sealed class BackupFaults(WorkloadContext context, SimulatedDestination destination, Action<string> violated)
{
    private readonly HashSet<string> corrupted = [];
    private SimulatedDestination? earlier;
    private SimulatedNode? odd;
    private bool hasEncryptedBackup;
    private bool isStopped;

    /// <summary>The settings that all nodes have once the faults have ended.</summary>
    public BackupOptions Settings { get; private set; } = context.Cluster.Nodes[0].Options.Backup!;

    public bool HasDestroyedObjects { get; private set; }

    private Random Random => context.Random;

    /// <summary>Whether a message is about an object with a flipped bit, which no listing shows.</summary>
    public bool Explains(string message) => corrupted.Any(name => message.Contains(name, StringComparison.Ordinal));

    public void Start()
    {
        destination.Changing = Check;
        Action[] all = [Unmount, CorruptNewestBase, LoseOldestLog, Empty, RollBack, ChangeKey, Misconfigure];
        foreach (var fault in all.Where(_ => Random.Next(3) == 0).ToArray())
            Repeat(fault);
    }

    public void Stop()
    {
        isStopped = true;
        destination.UnreachableFrom.Clear();
        foreach (var node in context.Cluster.Nodes.Where(node => node.Options.Backup != Settings))
            Restart(node, Settings);
    }

    private static void Restart(SimulatedNode node, BackupOptions? settings)
    {
        node.Configure(options => options with { Backup = settings });
        if (!node.IsUp)
            return;
        node.Kill();
        node.Start();
    }

    private void Repeat(Action fault) => After(2, 30, () =>
    {
        fault();
        Repeat(fault);
    });

    private void After(double secondsMin, double secondsMax, Action action) =>
        context.Scheduler.After(Random.LogUniform(TimeSpan.FromSeconds(secondsMin), TimeSpan.FromSeconds(secondsMax)), () =>
        {
            if (!isStopped)
                action();
        });

    private void Check(string name, bool isDeletion)
    {
        var isEncrypted = TimelineName.Of(name)?.KeyId is not null;
        if (!isDeletion && !isEncrypted && hasEncryptedBackup)
            violated($"P2: node {destination.Caller} writes {name} beside an encrypted backup");
        if (isDeletion && odd is { Loop.Replica.Raft.Configuration.Voters.Count: > 2 } && odd.Label == destination.Caller
            && odd.Options.Backup!.Retention != Settings.Retention)
            violated($"P2: node {odd.Label} deletes {name}, although its retention is not the cluster's");
    }

    private void Unmount()
    {
        var label = (context.Cluster.Leader ?? Random.OneOf(context.Cluster.Nodes)).Label;
        destination.UnreachableFrom.Add(label);
        After(2, 30, () => destination.UnreachableFrom.Remove(label));
    }

    // Only a verification is sure to find it.
    private void CorruptNewestBase()
    {
        if (Settings.VerifyInterval is null || NamesWith("/parts/").LastOrDefault() is not { } name || !corrupted.Add(name))
            return;
        byte[] content = [.. destination.Objects[name]];
        content[Random.Next(content.Length)] ^= 1;
        (destination.Objects[name], HasDestroyedObjects) = (content, true);
    }

    private void LoseOldestLog() => Replace(destination.Objects.ExceptBy(NamesWith("/log/").Take(Random.Next(1, 6)), each => each.Key));

    private void Empty() => Replace([]);

    private void RollBack()
    {
        if (earlier is not null)
            Replace(earlier.Objects);
        earlier = earlier is null ? destination.Copy() : null;
    }

    private void Replace(IEnumerable<KeyValuePair<string, byte[]>> objects)
    {
        KeyValuePair<string, byte[]>[] kept = [.. objects];
        destination.Objects.Clear();
        foreach (var (name, content) in kept)
            destination.Objects.Add(name, content);
        destination.SurveyedBy.Clear();

        // Nodes that have also lost their disks can no longer know that the backup was encrypted.
        (HasDestroyedObjects, hasEncryptedBackup) = (true, false);
    }

    private void ChangeKey()
    {
        Settings = Settings with { KeyFile = $"key {Random.Next()}" };
        Roll(0);

        void Roll(int next)
        {
            if (context.Cluster.Nodes.ElementAtOrDefault(next) is not { } node)
                return;
            Restart(node, Settings);
            After(0.3, 3, () => Roll(next + 1));
        }
    }

    private void Misconfigure()
    {
        odd ??= context.Cluster.Leader ?? Random.OneOf(context.Cluster.Nodes);
        hasEncryptedBackup = Settings.KeyFile is not null && NamesWith("/log/").Any()
            && destination.Objects.Keys.All(name => TimelineName.Of(name)?.KeyId is not null);
        var other = Settings with { Retention = Settings.Retention / 2 };

        // After an encrypted timeline, a backup without a key would rightly be refused.
        var wrongKey = other with { KeyFile = Settings.KeyFile is null ? null : "wrong key" };
        Restart(odd, Random.OneOf<BackupOptions?>([other, other with { KeyFile = null }, wrongKey, null]));
    }

    private IEnumerable<string> NamesWith(string part) =>
        destination.Objects.Keys.Where(name => name.Contains(part, StringComparison.Ordinal));
}
