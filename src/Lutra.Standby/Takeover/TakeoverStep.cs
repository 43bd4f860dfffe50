using Lutra.Keyspace.Commands;

namespace Lutra.Standby.Takeover;

/// <summary>
/// What <see cref="TakeoverPlan"/> and <see cref="SourceGuard"/> ask of their driver, which is the program or the simulator. The driver
/// performs a step and stores its result before it takes the next. If a step fails, it drops the rest, and the step may still take effect.
/// </summary>
internal abstract record TakeoverStep
{
    /// <summary>Does what takes long while the source is writable: copies users and leases, and waits for a running hash.</summary>
    public sealed record Prepare : TakeoverStep;

    /// <summary>Reads the source's revision, and waits until the store has it.</summary>
    public sealed record CatchUp : TakeoverStep
    {
        public long Revision { get; set; }
    }

    /// <summary>Copies the last leases and the compaction. Users and roles are only compared.</summary>
    public sealed record CopyRest : TakeoverStep
    {
        public bool AccountsDiffer { get; set; }
    }

    /// <summary>Raises the alarm CORRUPT with this member id.</summary>
    public sealed record Raise(ulong Fence) : TakeoverStep;

    public sealed record Disarm(ulong Fence) : TakeoverStep;

    /// <summary>Reads the member ids of the alarms CORRUPT, linearizably.</summary>
    public sealed record ListAlarms : TakeoverStep
    {
        public IReadOnlyList<ulong> Alarms { get; set; } = [];
    }

    /// <summary>Sends a harmless write. Alarms prove nothing: before etcd 3.6, a change of NOSPACE ends the effect of CORRUPT.</summary>
    public sealed record TryWrite : TakeoverStep
    {
        public bool IsRefused { get; set; }
    }

    /// <summary>Asks a member what it has applied. That needs no majority, and may be stale.</summary>
    public sealed record ReadStatus : TakeoverStep
    {
        public ulong Cluster { get; set; }

        public long Revision { get; set; }

        public IReadOnlyList<ulong> Alarms { get; set; } = [];
    }

    /// <summary>Writes a command to this cluster's log, and waits until it is applied. A refusal is a failure.</summary>
    public sealed record Propose(FollowCommand Command) : TakeoverStep;

    public sealed record Log(string Line, bool IsWarning = false) : TakeoverStep;
}
