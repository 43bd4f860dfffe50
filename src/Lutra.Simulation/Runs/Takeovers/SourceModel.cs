using System.Text;
using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Layout;
using Lutra.Simulation.Machine.Scheduling;

namespace Lutra.Simulation.Runs.Takeovers;

/// <summary>
/// An etcd 3.5 as a takeover sees it, and the network to it. Each revision creates a key of its own, and counts as acknowledged.
/// </summary>
internal sealed class SourceModel(SimulatedScheduler scheduler, Random random)
{
    public const ulong Cluster = 0xE7CD;

    /// <summary>The longest that a request is on its way.</summary>
    public static readonly TimeSpan DelayMax = TimeSpan.FromSeconds(8);

    private readonly SortedSet<ulong> alarms = [];
    private readonly Dictionary<ulong, ulong> accountsAtRaise = [];

    public long Revision { get; private set; } = 1;

    public long Compacted { get; set; }

    /// <summary>The revision of users and roles. They can be changed while the source is frozen.</summary>
    public ulong Accounts { get; set; } = 1;

    /// <summary>The member ids of the alarms CORRUPT.</summary>
    public ulong[] Alarms => [.. alarms];

    /// <summary>Only the first alarm freezes, and a change of NOSPACE thaws although the alarms stay.</summary>
    public bool IsFrozen { get; set; }

    public bool IsUp { get; private set; } = true;

    /// <summary>An empty cluster answers at its address. It gets only reads.</summary>
    public bool IsReplaced { get; set; }

    /// <summary>The probability that a request is lost, late or unanswered. Unless it is 0, NOSPACE may follow an alarm at once.</summary>
    public double FaultRate { get; set; }

    public static byte[] KeyOf(long revision) => Encoding.UTF8.GetBytes($"source/{revision}");

    public static ForeignChange ChangeAt(long revision) =>
        new(KeyOf(revision), new KeyVersion(revision, IsTombstone: false, 0, revision, 1, 0, "1"u8.ToArray()));

    /// <summary><see cref="Accounts"/> when a fence was first raised; null if it never was.</summary>
    public ulong? AccountsAt(ulong fence) => accountsAtRaise.TryGetValue(fence, out var accounts) ? accounts : null;

    public void Write() => Revision += IsUp && !IsFrozen ? 1 : 0;

    public void Raise(ulong fence)
    {
        accountsAtRaise.TryAdd(fence, Accounts);
        if (alarms.Add(fence) && alarms.Count == 1)
            IsFrozen = FaultRate == 0 || random.Chance(0.8);
    }

    public void Disarm(ulong fence)
    {
        if (alarms.Remove(fence) && alarms.Count == 0)
            IsFrozen = false;
    }

    public void Crash() => IsUp = false;

    public void Start()
    {
        if (!IsUp)
            (IsUp, IsFrozen) = (true, alarms.Count > 0);
    }

    /// <summary>Runs a request at the source, even if its sender has given up or died by then. There may be no response.</summary>
    public void Send(Action request, bool isPosition, Action respond)
    {
        var isLate = random.Chance(FaultRate);
        scheduler.After(isLate ? DelayMax * random.NextDouble() : Latency(), () =>
        {
            if (!IsUp || (IsReplaced && !isPosition) || random.Chance(FaultRate / 4))
                return;
            request();
            if (!random.Chance(FaultRate / 4))
                scheduler.After(Latency(), respond);
        });
    }

    private TimeSpan Latency() => random.LogUniform(TimeSpan.FromMilliseconds(0.2), TimeSpan.FromMilliseconds(40));
}
