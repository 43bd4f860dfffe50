using System.Text;
using Lutra.Cli.Client;
using Lutra.Raft;

namespace Lutra.Cli.Commands.Demo;

/// <summary>A node of the demo: the real consensus core, a simulated disk that survives a kill, and a small key-value store.</summary>
internal sealed class DemoNode
{
    private readonly RaftOptions options;
    private readonly Configuration configuration;
    private readonly Random random;
    private readonly SortedDictionary<string, string> store = new(StringComparer.Ordinal);
    private readonly List<Entry> log = [];
    private HardState hardState;

    public DemoNode(NodeId id, RaftOptions options, Configuration configuration, Random random)
    {
        Id = id;
        this.options = options;
        this.configuration = configuration;
        this.random = random;
        Core = Begin();
    }

    public NodeId Id { get; }

    public RaftNode Core { get; private set; }

    public bool IsDown { get; private set; }

    public bool IsLeader => !IsDown && Core.Role == RoleName.Leader;

    /// <summary>The log on disk; the first entry has index 1.</summary>
    public IReadOnlyList<Entry> Log => log;

    /// <summary>The highest index that this node knows to be committed.</summary>
    public ulong Commit => IsDown ? 0 : Core.Commit.Value;

    public Term Term => IsDown ? hardState.Term : Core.Term;

    /// <summary>The node that this one voted for in its current term.</summary>
    public NodeId? Vote => hardState.Term == Term ? hardState.Vote : null;

    public IReadOnlyDictionary<string, string> Store => store;

    /// <summary>Ticks since the election timer was last reset.</summary>
    public int TicksWithoutLeader { get; private set; }

    /// <summary>Stops the node. Term, vote and log remain on its disk.</summary>
    public void Kill()
    {
        IsDown = true;
        TicksWithoutLeader = 0;
        store.Clear();
    }

    /// <summary>Restarts the node from its disk. Its store stays empty until a leader sends the commit index.</summary>
    public void Revive()
    {
        if (!IsDown)
            return;
        Core = Begin();
        IsDown = false;
    }

    public void Tick()
    {
        if (IsDown)
            return;
        TicksWithoutLeader = IsLeader ? 0 : TicksWithoutLeader + 1;
        Core.Tick();
    }

    public void Receive(Message message)
    {
        if (message is Heartbeat or AppendRequest && message.Term >= Core.Term)
            TicksWithoutLeader = 0;
        Core.Receive(message);
    }

    /// <summary>Carries out the core's output (writes and applies entries) and returns the messages to send.</summary>
    public List<Message> Drain()
    {
        var sent = new List<Message>();
        while (!IsDown && Core.TakeOutput() is { IsEmpty: false } output)
        {
            if (output.HardState is { } durable)
            {
                hardState = durable;
                Core.HardStatePersisted(durable);
            }

            Write(output.EntriesToPersist);
            sent.AddRange(output.MessagesToSend);
            foreach (var entry in output.EntriesToApply)
                Apply(entry);
            if (output.EntriesToApply.Count > 0)
                Core.Applied(output.EntriesToApply[^1].Index);
        }

        if (sent.Exists(message => message is VoteReply { Granted: true } or VoteRequest or PreVoteRequest))
            TicksWithoutLeader = 0;
        return sent;
    }

    private RaftNode Begin() => new(Id, options, new Recovered(hardState, default, configuration, default, [], [.. log]), random);

    private void Write(List<Entry> entries)
    {
        if (entries.Count == 0)
            return;
        var keep = (int)entries[0].Index.Value - 1;
        log.RemoveRange(keep, log.Count - keep);
        log.AddRange(entries);
        Core.LogPersisted(entries[^1].Position);
    }

    private void Apply(Entry entry)
    {
        if (entry.Kind == EntryKind.Command && WordSplitter.Split(Encoding.UTF8.GetString(entry.Payload.Span)) is ["put", var key, var value])
            store[key] = value;
    }
}
