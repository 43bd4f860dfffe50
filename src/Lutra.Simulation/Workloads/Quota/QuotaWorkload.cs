using Lutra.Simulation.Cluster;
using Lutra.Simulation.Machine.Scheduling;
using Lutra.Simulation.Workloads.Ranges;

namespace Lutra.Simulation.Workloads.Quota;

/// <summary>
/// A store with a quota whose clients write until it is full, and a client that raises alarms (pitfall D09). Requests that need room are
/// refused and not done. Reads, deletions, compactions and revocations of leases go on, and acknowledged data stay. Alarms hold on all
/// nodes until they are disarmed. Once enough was deleted and compacted, every node has room again by itself.
/// </summary>
internal sealed class QuotaWorkload : IWorkload
{
    public const string Title = "quota";

    private const int ClientsMin = 4;

    // About the most that another workload leaves in the store: some keys for each client, or a key or an idempotency key for each write.
    private const long OtherTakesBytes = 128 * 1024;
    private const long GrowingTakesBytes = 12 * 1024 * 1024;

    private static readonly string[] growing = [OnceClient.Title, IdempotencyClient.Title, RangeClient.Title, OverloadWorkload.Title];

    private static readonly TimeSpan checkInterval = TimeSpan.FromMilliseconds(100);

    private readonly WorkloadContext context;
    private readonly QuotaState quota;
    private readonly QuotaClient[] clients;
    private readonly AlarmClient? alarms;
    private bool isWaitingForRoom;

    public QuotaWorkload(WorkloadContext context)
    {
        this.context = context;
        // One client alone cannot fill the store in one run.
        var count = Math.Max(ClientsMin, context.Clients);
        quota = new QuotaState(context, count, Violated);
        clients = [.. Enumerable.Range(1, count).Select(number => new QuotaClient(context, number, quota, Violated))];
        alarms = context.Random.Next(3) > 0 ? new AlarmClient(context, quota.Alarms, Violated) : null;
    }

    public static KeyRange AllKeys { get; } = KeyRange.Prefix("quota/"u8.ToArray());

    public string Name => Title;

    public string? Violation { get; private set; }

    public bool IsIdle => !isWaitingForRoom && clients.All(client => client.IsIdle) && alarms is null or { IsIdle: true };

    public long Done => clients.Sum(client => client.Done) + (alarms?.Done ?? 0);

    public long Unknown => clients.Sum(client => client.Unknown) + (alarms?.Unknown ?? 0);

    /// <summary>How often a client was refused because of the quota, and how often one could write again after that.</summary>
    public (int Full, int RoomAgain) Times => (clients.Sum(client => client.TimesFull), clients.Sum(client => client.TimesRoomAgain));

    /// <summary>Options for nodes with a quota that clients reach.</summary>
    /// <param name="workloads">All workloads of the scenario.</param>
    public static LutraNodeOptions Limit(LutraNodeOptions options, IReadOnlyCollection<string> workloads, Random random)
    {
        var own = (long)random.LogUniform(64 * 1024, 768 * 1024);
        return options with { QuotaBytes = own + workloads.Where(name => name != Title).Sum(name => growing.Contains(name) ? GrowingTakesBytes : OtherTakesBytes) };
    }

    public void Start()
    {
        foreach (var client in clients)
            client.Start();
        alarms?.Start();
    }

    public void Stop()
    {
        foreach (var client in clients)
            client.Stop();
        alarms?.Stop();
    }

    public void ReadBack(IReadOnlyList<SimulatedNode> nodes)
    {
        foreach (var client in clients)
            client.ReadBack(nodes);
        isWaitingForRoom = true;
        WaitForRoom(nodes);
    }

    public string? Verify() => Violation;

    // Everything was deleted and compacted. A node that was removed meanwhile is not checked.
    private void WaitForRoom(IReadOnlyList<SimulatedNode> nodes)
    {
        isWaitingForRoom = nodes.Any(node => node.Loop?.Replica is { Maintenance.Space.HasRoom: false });
        if (isWaitingForRoom)
            context.Scheduler.After(checkInterval, () => WaitForRoom(nodes));
    }

    private void Violated(string what) => Violation ??= what;
}
