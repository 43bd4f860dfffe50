using Lutra.Simulation.Cluster;
using Lutra.Simulation.Machine.Scheduling;
using Lutra.Simulation.Workloads.Ranges;

namespace Lutra.Simulation.Workloads.Quota;

/// <summary>
/// A store with a quota whose clients write until it is full, and a client that raises alarms (pitfall D09). Requests that need room are
/// refused and not done. Reads, deletions, compactions and revocations of leases go on, and acknowledged data stay. Alarms hold on all
/// nodes until they are disarmed. Once enough was deleted and compacted, every node has room again by itself.
/// </summary>
internal sealed class QuotaWorkload : Workload
{
    public const string Title = "quota";

    private const int ClientsMin = 4;

    // About the most that another workload leaves in the store: some keys for each client, or a key or an idempotency key for each write.
    private const long OtherTakesBytes = 128 * 1024;
    private const long GrowingTakesBytes = 12 * 1024 * 1024;

    private static readonly string[] growing = [OnceClient.Title, IdempotencyClient.Title, RangeClient.Title, OverloadWorkload.Title];

    private static readonly TimeSpan checkInterval = TimeSpan.FromMilliseconds(100);

    private readonly WorkloadContext context;
    private readonly QuotaClient[] clients;
    private bool isWaitingForRoom;

    public QuotaWorkload(WorkloadContext context)
        : base(Title)
    {
        this.context = context;
        // One client alone cannot fill the store in one run.
        var count = Math.Max(ClientsMin, context.Clients);
        var quota = new QuotaState(context, count, Violated);
        clients = AddClients(count, number => new QuotaClient(context, number, quota, Violated));
        if (context.Random.Next(3) > 0)
            AddClient(new AlarmClient(context, quota.Alarms, Violated));
    }

    public static KeyRange AllKeys { get; } = KeyRange.Prefix("quota/"u8.ToArray());

    public override bool IsIdle => !isWaitingForRoom && base.IsIdle;

    /// <summary>How often a client was refused because of the quota, and how often one could write again after that.</summary>
    public (int Full, int RoomAgain) Times => (clients.Sum(client => client.TimesFull), clients.Sum(client => client.TimesRoomAgain));

    /// <summary>Options for nodes with a quota that clients reach.</summary>
    /// <param name="workloads">All workloads of the scenario.</param>
    public static LutraNodeOptions Limit(LutraNodeOptions options, IReadOnlyCollection<string> workloads, Random random)
    {
        var own = (long)random.LogUniform(64 * 1024, 768 * 1024);
        return options with { QuotaBytes = own + workloads.Where(name => name != Title).Sum(name => growing.Contains(name) ? GrowingTakesBytes : OtherTakesBytes) };
    }

    public override void ReadBack(IReadOnlyList<SimulatedNode> nodes)
    {
        base.ReadBack(nodes);
        isWaitingForRoom = true;
        WaitForRoom(nodes);
    }

    // Everything was deleted and compacted. A node that was removed meanwhile is not checked.
    private void WaitForRoom(IReadOnlyList<SimulatedNode> nodes)
    {
        isWaitingForRoom = nodes.Any(node => node.Loop?.Replica is { Maintenance.Space.HasRoom: false });
        if (isWaitingForRoom)
            context.Scheduler.After(checkInterval, () => WaitForRoom(nodes));
    }
}
