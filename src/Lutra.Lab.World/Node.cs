using System.Text;
using Lutra.Raft;

namespace Lutra.Lab.World;

/// <summary>
/// One node: the consensus core with a disk that is always done at once. A restarted node recovers its state from the log, and knows
/// nothing to be committed until a leader says so.
/// </summary>
public sealed class Node
{
    /// <summary>The shortest wait for a leader. The longest is twice that.</summary>
    public const int ElectionTicks = 15;

    /// <summary>Every entry is sent in its own message, so that it can be followed on screen.</summary>
    private static readonly RaftOptions Options = new() { ElectionTicks = ElectionTicks, HeartbeatTicks = 4, AppendBytesMax = 1 };

    private readonly Configuration initial;
    private readonly int seed;
    private readonly List<Entry> log = [];
    private HardState hardState;
    private RaftNode? core;
    private int starts;

    public Node(int number, Configuration initial, int seed)
    {
        Number = number;
        this.initial = initial;
        this.seed = seed;
        Start();
    }

    public int Number { get; }

    public bool IsRunning => core is not null;

    /// <summary>The log on its disk, from index 1.</summary>
    public IReadOnlyList<Entry> Log => log;

    public RoleName Role => core?.Role ?? RoleName.Follower;

    public bool IsLeader => Role == RoleName.Leader;

    /// <summary>Ticks since it last heard a leader, asked for votes or gave one.</summary>
    public int QuietTicks { get; private set; }

    public int Term => (int)hardState.Term.Value;

    /// <summary>The vote in its term; 0: none.</summary>
    public int Vote => (int)(hardState.Vote?.Value ?? 0);

    /// <summary>The leader, as far as this node knows; 0: none.</summary>
    public int Leader => (int)(core?.Leader?.Value ?? 0);

    public int Commit => (int)(core?.Commit.Value ?? 0);

    /// <summary>Whether it leads and has committed an entry of its own term.</summary>
    public bool HasCommittedInTerm => core?.CommittedInTerm ?? false;

    /// <summary>The configuration in force, or the one that it will start with while it is off.</summary>
    public Configuration Configuration { get; private set; } = new([], []);

    public static string Describe(Entry entry) => entry.Kind switch
    {
        EntryKind.Command => Encoding.UTF8.GetString(entry.Payload.Span),
        EntryKind.Configuration when Configuration.Decode(entry.Payload.Span) is var members =>
            members.IsJoint ? $"{Numbers(members.OutgoingVoters)}→{Numbers(members.Voters)}" : $"={Numbers(members.Voters)}",
        _ => "·",
    };

    internal void Start()
    {
        if (core is not null)
            return;
        var random = new Random(unchecked((seed * 31 + Number) * 31 + starts++));
        core = new RaftNode(new NodeId((ulong)Number), Options, new Recovered(hardState, default, initial, default, [], [.. log]), random);
        Configuration = core.Configuration;
        QuietTicks = 0;
    }

    internal void Kill() => core = null;

    internal void Tick()
    {
        QuietTicks = IsLeader ? 0 : QuietTicks + 1;
        core?.Tick();
    }

    internal void TimeOut() => core?.Campaign();

    internal void Receive(Message message)
    {
        if (message is Heartbeat or AppendRequest && message.Term >= hardState.Term)
            QuietTicks = 0;
        core?.Receive(message);
    }

    internal ProposeResult? Put(string text) => core?.Propose(Encoding.UTF8.GetBytes(text));

    internal ProposeResult? ChangeMembers(IReadOnlyList<Member> members) => core?.ProposeConfiguration(members);

    internal bool HandOver(int successor) => core?.TransferLeadership(new NodeId((ulong)successor)) ?? false;

    /// <summary>Carries out the core's output.</summary>
    internal void Work(Action<Message> send)
    {
        while (core?.TakeOutput() is { IsEmpty: false } output)
        {
            if (output.HardState is { } changed)
            {
                hardState = changed;
                core.HardStatePersisted(changed);
            }

            if (output.EntriesToPersist is [var first, ..] entries)
            {
                log.RemoveRange((int)first.Index.Value - 1, log.Count - ((int)first.Index.Value - 1));
                log.AddRange(entries);
                core.LogPersisted(entries[^1].Position);
            }

            foreach (var message in output.MessagesToSend)
            {
                if (message is VoteReply { Granted: true } or VoteRequest or PreVoteRequest)
                    QuietTicks = 0;
                send(message);
            }

            if (output.EntriesToApply is [.., var last])
                core.Applied(last.Index);
            Configuration = core.Configuration;
        }
    }

    private static string Numbers(IEnumerable<NodeId> nodes) => string.Concat(nodes.Select(node => node.Value));
}
