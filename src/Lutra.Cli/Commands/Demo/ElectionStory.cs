using Lutra.Cli.Commands.Demo.View;
using Lutra.Lab.World;
using Lutra.Raft;
using ToyNode = Lutra.Lab.World.Node;

namespace Lutra.Cli.Commands.Demo;

/// <summary>
/// Prints an election step by step: votes, writes, a leader that is cut off and steps down. Uses the real consensus core and its timers.
/// </summary>
/// <param name="wait">Waits for the length of one step.</param>
internal sealed class ElectionStory(int nodes, int seed, Action<string> write, Func<Task> wait)
{
    private const int StepsMax = 20_000;

    private readonly Cluster cluster = new(seed, nodes);

    // The output has covered this many of the cluster's events, and the packets up to this number.
    private int toldEvents;
    private long toldPacket;

    public async Task RunAsync()
    {
        Head($"{nodes} nodes start. There is no leader yet; the first to time out starts an election.");
        await UntilAsync(() => cluster.Leader is { HasCommittedInTerm: true });

        Head("The leader accepts writes. A write is committed when a majority has it in its log.");
        foreach (var text in (string[])["name=Lutra", "age=3", "city=Hamburg"])
            cluster.Do(new Put(Put.ToLeader, text));
        await UntilAsync(() => cluster.Nodes.All(node => node.Values().ContainsKey("city")));
        foreach (var key in (string[])["name", "age", "city", "country"])
            Get(cluster.Leader!, key);

        var old = cluster.Leader!;
        Head($"n{old.Number} is cut off. It may still think that it leads, but it can commit nothing.");
        cluster.Do(new Split([old.Number]));
        cluster.Do(new Put(old.Number, "city=lost"));
        await UntilAsync(() => cluster.Leader is { HasCommittedInTerm: true } leader && leader != old);
        cluster.Do(new Put(Put.ToLeader, "city=Bremen"));
        await UntilAsync(() => cluster.Nodes.Where(node => node != old).All(node => node.Values()["city"] == "Bremen"));
        Get(cluster.Leader!, "city");
        write($"n{old.Number}, cut off, still has city = {old.Values()["city"]}");

        Head($"n{old.Number} can be reached again. It hears of a higher term, steps down, and drops what was never committed.");
        cluster.Do(new Heal());
        await UntilAsync(() => old.Values()["city"] == "Bremen" && cluster.Leader is not null);
        var cities = string.Join(", ", cluster.Nodes.Select(node => node.Values()["city"]).Distinct());
        Head($"All {nodes} nodes agree: city = {cities}. One leader: n{cluster.Leader!.Number}, in term {cluster.Leader.Term}.");
    }

    private void Get(ToyNode node, string key) =>
        write($"client → n{node.Number}: get {key}: {node.Values().GetValueOrDefault(key, "key not found")}");

    private async Task UntilAsync(Func<bool> reached)
    {
        for (var step = 0; step < StepsMax; step++)
        {
            cluster.Step();
            TellNews();
            if (reached())
                return;
            await wait();
        }

        throw new TimeoutException($"The demo made no progress within {StepsMax} steps.");
    }

    private void TellNews()
    {
        for (; toldEvents < cluster.Events.Count; toldEvents++)
            write(cluster.Events[toldEvents].Text);
        foreach (var packet in cluster.Network.Packets.Where(packet => packet.Number > toldPacket))
        {
            toldPacket = packet.Number;
            if (MessageText.Of(packet.Message) is { } said && packet is not { IsLost: true, Message: AppendRequest })
                write($"  n{packet.From} → n{packet.To}  {said}{(packet.IsLost ? " (lost)" : "")}");
        }
    }

    private void Head(string text)
    {
        write("");
        write($"== {text}");
    }
}

internal static class MessageText
{
    /// <summary>
    /// Describes a message in words. Returns null for heartbeats, their replies and commit updates, which are too frequent to print.
    /// </summary>
    public static string? Of(Message message) => message switch
    {
        PreVoteRequest request => $"would you vote for me in term {request.Term.Value}?",
        PreVoteReply reply => reply.Granted ? "I would" : "I would not",
        VoteRequest request => $"vote for me in term {request.Term.Value}",
        VoteReply reply => reply.Granted ? $"you have my vote in term {reply.Term.Value}" : "no",
        AppendRequest { Entries.Length: > 0 } append => $"entry {append.Entries.Span[0].Index.Value}",
        AppendAccepted accepted => $"I have everything up to {accepted.Matched.Value}",
        AppendRejected => "that does not match my log",
        _ => null,
    };
}
