using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Model;
using Lutra.Simulation.Cluster;
using Lutra.Simulation.Machine.Scheduling;
using Lutra.Simulation.Runs.Mistakes;

namespace Lutra.Simulation.Runs.Takeovers;

/// <summary>
/// A cluster follows a busy source, sometimes beside a rival of one node. Operators begin and abort takeovers while everything fails. Then
/// faults end, an abort must leave the source writable, and a takeover must finish.
/// </summary>
internal sealed class TakeoverScript
{
    public const string Title = "takeover";

    private readonly MistakeWorld world;
    private readonly Random random;
    private readonly SourceModel source;
    private readonly TakeoverFaults faults;
    private readonly SimulatedNode? rival;
    private (SimulatedNode Node, FollowState State)? winner;
    private string? violation;
    private bool isTampered;
    private int writes;

    private TakeoverScript(MistakeWorld world)
    {
        (this.world, random) = (world, world.Random);
        source = new SourceModel(world.Cluster.Scheduler, world.Cluster.Scheduler.RandomFor("source"));
        faults = new TakeoverFaults(world, source, world.Cluster.Scheduler.RandomFor("strikes"));
        if (random.Chance(0.3))
        {
            rival = world.AddMachine(
                world.Members[0].Options with { Label = "rival", Address = "rival:2379", Peers = [], AutoMembership = false });
        }
    }

    public static void Run(MistakeWorld world) => new TakeoverScript(world).Play();

    /// <summary>A command that dies as soon as it has sent its request.</summary>
    public static void Command(MistakeWorld world, SimulatedNode node, TakeoverAction action)
    {
        if (SimulatedFollower.StateOf(node) is not { } state)
            return;
        world.Note(node, $"gets the command {action} in the phase {state.Phase}");
        node.Requests.Write(new TakeoverCommand(action), idempotencyKey: null, _ => { });
    }

    private void Play()
    {
        Start();
        RunFaults();
        if (random.Chance(0.5))
            Abort();
        Repeat(() => Command(world, AnyMember(), TakeoverAction.Begin), () => winner is not null, "the takeover does not finish");
        var (node, state) = winner!.Value;
        world.Run(SourceModel.DelayMax.TotalSeconds);
        var before = writes;
        world.Until(() => writes > before, "no write is acknowledged after the takeover");
        world.Until(() => source.IsFrozen && source.Alarms.All(state.Owns), "the source is not frozen by the winner alone");
        foreach (var machine in node == rival ? [rival] : world.Members)
            RequireCopy(machine, state);

        // Both a script that disarms all alarms and NOSPACE thaw the source.
        isTampered = true;
        foreach (var alarm in random.Chance(0.5) ? source.Alarms : [])
            source.Disarm(alarm);
        source.IsFrozen = false;
        world.Until(() => source.IsFrozen, "the former source is not frozen again");
    }

    private void Start()
    {
        world.Forbid(FindViolation);
        world.Start(world.Machines);
        foreach (var node in world.Machines)
            Every(0.1, new SimulatedFollower(node, node == rival ? 2u : 1u, source, faults.BeforeStep).Tick);
        Every(random.LogUniform(0.02, 1), source.Write);
        Every(0.5, () => Write(AnyMachine()));
    }

    private void RunFaults()
    {
        (faults.IsOn, source.FaultRate) = (true, random.LogUniform(0.01, 0.15));
        Every(2, () => faults.Strike(world.Cluster.Leader ?? AnyMachine()));
        var isForced = rival is null && random.Chance(0.2);
        for (var round = 0; round < 25 && winner is null; round++)
        {
            world.RunUpTo(seconds: 3);
            var action = random.Next(6) switch
            {
                0 => TakeoverAction.Abort,
                1 when isForced => TakeoverAction.Force,
                _ => TakeoverAction.Begin,
            };
            Command(world, AnyMember(), action);
            if (rival is not null && random.Chance(0.5))
                Command(world, rival, action);
        }

        world.RunUpTo(seconds: 6);
        world.Note(null, "faults end");
        (faults.IsOn, source.FaultRate) = (false, 0);
    }

    private void Abort()
    {
        var end = world.Cluster.Scheduler.Now + SourceModel.DelayMax;
        Repeat(
            () =>
            {
                foreach (var node in world.Machines)
                    Command(world, node, TakeoverAction.Abort);
            },
            () => winner is not null || (world.Cluster.Scheduler.Now > end && source is { IsFrozen: false, Alarms: [] }
                && world.Machines.All(node => SimulatedFollower.StateOf(node)?.Phase == FollowPhase.Following)),
            "an abort does not return to the source");
    }

    private void Write(SimulatedNode node)
    {
        if (SimulatedFollower.StateOf(node) is null)
            return;
        node.Requests.Write(new WriteCommand(new PutOperation("own"u8.ToArray(), "1"u8.ToArray())), idempotencyKey: null, response =>
        {
            writes += response.IsDone ? 1 : 0;
            if (response.IsDone && SimulatedFollower.StateOf(node) is { IsReadOnly: true })
                violation ??= $"I21 one store is writable: node {node.Label} acknowledges a write before a takeover";
        });
    }

    private string? FindViolation()
    {
        foreach (var node in world.Machines)
        {
            if (SimulatedFollower.StateOf(node) is not { IsReadOnly: false } state)
                continue;
            winner ??= (node, state);
            if (state.Fence != winner.Value.State.Fence)
                return "I21 one store is writable: both followers have taken over";
        }

        return violation ?? winner?.State switch
        {
            null or { IsForced: true } => null,
            _ when isTampered => null,
            _ when !source.IsFrozen => "I21 one store is writable: the source is not frozen after the takeover",
            var state when state.FinalRevision != source.Revision =>
                $"I22 a takeover loses nothing: it ended at revision {state.FinalRevision}, and the source has {source.Revision}",
            _ => null,
        };
    }

    private void RequireCopy(SimulatedNode node, FollowState final)
    {
        world.Until(() => SimulatedFollower.StateOf(node) is { IsReadOnly: false }, $"node {node.Label} does not learn of the takeover");
        var keyspace = node.Loop!.Replica!.Keyspace;
        using var view = keyspace.Pin();
        for (var revision = 2L; revision <= final.FinalRevision; revision++)
        {
            if (view.Range(new RangeOperation(KeyRange.Single(SourceModel.KeyOf(revision)))).Count == 0)
                throw new ViolationException($"I22 a takeover loses nothing: node {node.Label} lacks revision {revision}");
        }

        if (!final.IsForced && keyspace.Auth.Revision != source.AccountsAt(final.Fence))
            throw new ViolationException($"I22 a takeover loses nothing: node {node.Label} lacks the users of the freeze");
    }

    private SimulatedNode AnyMember() => random.OneOf(world.Members);

    private SimulatedNode AnyMachine() => random.OneOf([.. world.Machines]);

    private void Every(double seconds, Action action) =>
        world.Cluster.Scheduler.After(TimeSpan.FromSeconds(seconds * 2 * random.NextDouble()), () =>
        {
            action();
            Every(seconds, action);
        });

    private void Repeat(Action command, Func<bool> isDone, string otherwise)
    {
        for (var round = 0; !isDone(); round++)
        {
            if (round == 60)
                throw new ViolationException($"liveness: {otherwise}: {SimulatedFollower.StateOf(world.Members[0])}");
            command();
            world.Run(seconds: 1);
        }
    }
}
