using Lutra.Raft;

namespace Lutra.Lab.World;

/// <summary>The guided stories, in the order of a lesson.</summary>
public static class Stories
{
    public static IReadOnlyList<Story> All { get; } =
    [
        new("first-election", "A first election", 4, BeginsWithLeader: false,
        [
            new("Five nodes have just started, and none knows a leader. Each waits for one, for a time drawn at random. The first to time "
                + "out asks the others whether they would vote for it.",
                [], (cluster, _) => cluster.Nodes.Any(node => node.Role == RoleName.PreCandidate)),
            new("That question is a pre-vote. It changes nothing yet, so a node that cannot win disturbs nobody.",
                [], (cluster, _) => cluster.Nodes.Any(node => node.Role == RoleName.Candidate)),
            new("With itself, three of five would vote for it. Now it begins a new term, votes for itself and asks for real votes. A "
                + "node has one vote in a term.",
                [], (cluster, _) => cluster.Leader is not null),
            new("Three votes of five are a majority, and two majorities always share a node: no second leader can win this term. The new "
                + "leader writes an empty entry, the dot, and sends it to everybody.",
                [], (cluster, _) => cluster.Nodes.All(node => node.Commit == 1)),
            End("The entry is on every node and committed. From now on the leader sends heartbeats, and as long as they arrive no "
                + "follower times out. Kill the leader and see what happens."),
        ]),
        new("write", "A write", 2, BeginsWithLeader: true,
        [
            new("n1 leads. A client sends it x=1. It appends the write to its own log and sends it to the others at once.",
                [new Put(1, "x=1")], (cluster, _) => cluster[1].Commit == 2),
            new("Two followers have confirmed that it is on their disks. With n1 that makes three of five: the write is committed, and "
                + "the client gets its answer. The followers do not know yet.",
                [], (cluster, _) => cluster.Nodes.All(node => node.Commit == 2)),
            new("They learned it with the next message. Now a client asks n3, which does not lead, to write y=2.",
                [new Put(3, "y=2")], (_, waited) => waited >= 20),
            End("n3 refuses and says who leads. A node of Lutra then passes the write on by itself; here you can send it to n1."),
        ]),
        new("dead-leader", "The leader dies", 3, BeginsWithLeader: true,
        [
            new("x=1 is written, and soon every node has it.",
                [new Put(1, "x=1")], (cluster, _) => cluster.Nodes.All(node => node.Commit == 2)),
            new("n1 loses power. Nobody is told: the others only notice that no heartbeat comes. The first to time out campaigns.",
                [new Kill(1)], (cluster, _) => cluster.Leader is { HasCommittedInTerm: true }),
            new("There is a new leader in a new term, and it has x=1: a majority had the entry, and nobody wins without a vote from that "
                + "majority. Writes go on with four nodes.",
                [new Put(Put.ToLeader, "x=2")], (cluster, _) => cluster.Leader is { Commit: 4 }),
            new("n1 comes back. It once led, but that term is over: it follows, and the leader sends what it missed.",
                [new Start(1)], (cluster, _) => cluster[1].Commit == 4),
            End("All five have the same log again. Nothing that was committed was lost."),
        ]),
        new("split-vote", "A split vote", 5, BeginsWithLeader: false,
        [
            new("n5 is off, so four nodes vote, and three votes are still needed. n1 and n2 time out at the same moment. They do not hear "
                + "each other, n1 is slow to reach n4, and n2 is slow to reach n3.",
                [
                    new Kill(5), new SetLine(1, 2, LineState.Cut), new SetLine(1, 4, LineState.Slow), new SetLine(2, 3, LineState.Slow),
                    new TimeOut(1), new TimeOut(2),
                ],
                (cluster, _) => cluster[1].Role == RoleName.Candidate && cluster[2].Role == RoleName.Candidate),
            new("Both stand for election in the same term. Each gets the vote of the node that it reaches first.",
                [], (cluster, _) => cluster[3].Vote == 1 && cluster[4].Vote == 2),
            new("Two votes against two: nobody wins term 1. The links are restored. Each waits again, for a new random time, so one of "
                + "them is first.",
                [new Heal()], (cluster, _) => cluster.Leader is not null),
            End("A later term has a leader. A split vote costs time, never data. Lutra makes it rare: of two nodes that ask at once and "
                + "hear each other, the one with the higher number steps back."),
        ]),
        new("cut-off-leader", "A leader cut off", 6, BeginsWithLeader: true,
        [
            new("The network splits: n1 and n2 here, the other three there. A client that still reaches n1 writes x=1.",
                [new Split([1, 2]), new Put(1, "x=1")], (cluster, _) => cluster[2].Log.Count == 2),
            new("Only n1 and n2 have it, two of five. It is not committed, and the client gets no answer. The others hear no leader.",
                [], (cluster, _) => cluster.Leader is { Number: > 2, HasCommittedInTerm: true }),
            new("The three have elected a leader: they are a majority. n1 has heard no majority for as long as an election takes, and "
                + "stopped leading by itself. Another client writes x=2.",
                [new Put(Put.ToLeader, "x=2")], (cluster, _) => cluster.Leader is { Commit: 3 }),
            new("x=2 is committed. The network is healed: n1 and n2 hear of the later term.",
                [new Heal()], (cluster, _) => cluster.Nodes.All(node => node.Commit == 3)),
            End("x=1 is gone from n1 and n2. It was never committed, and nobody was told that it was. There was one truth all the time: "
                + "that of the majority."),
        ]),
        new("old-log", "An old log does not win", 7, BeginsWithLeader: true,
        [
            new("n5 is cut off while two writes are made.",
                [new Split([5]), new Put(1, "x=1"), new Put(1, "y=2")],
                (cluster, _) => cluster.Nodes.Take(4).All(node => node.Commit == 3)),
            new("n5 hears no leader. It asks for votes again and again, and nobody hears it.",
                [], (cluster, waited) => waited > 150 && cluster[5].Role == RoleName.PreCandidate),
            new("Now n1 dies, and n5 is back on the network. It wants to lead, but it lacks two committed entries. A node votes only for "
                + "a log that is at least as complete as its own.",
                [new Kill(1), new Heal()], (cluster, _) => cluster.Leader is { HasCommittedInTerm: true }),
            new("One of those that have everything leads. n5 follows it and gets what it missed.",
                [], (cluster, _) => cluster[5].Commit == 4),
            End("That is why a new leader never has to ask for committed entries: without them it would not have been elected."),
        ]),
        new("own-term", "Why a new leader waits for an entry of its own term", 8, BeginsWithLeader: true,
        [
            new("n1 leads term 1. It is cut off together with n2 and writes x=1, which reaches n2 only.",
                [new Split([1, 2]), new Put(1, "x=1")], (cluster, _) => cluster[2].Log.Count == 2),
            new("n1 dies. On the other side a leader is elected in term 2.",
                [new Kill(1)], (cluster, _) => cluster.Leader is { Number: 5, Term: 2 }),
            new("It is n5. It has just written the first entry of term 2 to its own disk when it dies, too. n1 comes back, the network is "
                + "healed except for a slow link between n1 and n2, and n1 stands for election.",
                [new Kill(5), new Heal(), new SetLine(1, 2, LineState.Slow), new Start(1), new TimeOut(1)],
                (cluster, _) => cluster[1].Role == RoleName.Leader),
            new("n1 leads term 3. It sends x=1, its old entry, to those that lack it.",
                [], (cluster, _) => cluster[3].Log.Count == 2 && cluster[4].Log.Count == 2),
            new("x=1 is on a majority now: n1, n2, n3 and n4. Still n1 does not call it committed, for it is of term 1, and n1 leads "
                + "term 3. To see why, let n1 die at this moment, and n5 come back.",
                [new Kill(1), new Heal(), new Start(5)], (_, waited) => waited >= 150),
            new("The others have waited for n1 in vain. n5 asks who would vote for it in term 3, and learns that this term is already "
                + "taken.",
                [new TimeOut(5)], (cluster, _) => cluster[5].Term == 3),
            new("So it stands for election in term 4. Its last entry is of term 2, which is later than term 1: they have to vote for it.",
                [new TimeOut(5)], (cluster, _) => cluster[5].Role == RoleName.Leader),
            new("n5 leads, and its log counts. n1 comes back to follow it.",
                [new Start(1)], (cluster, _) => cluster.Nodes.All(node => node.Commit == 3)),
            End("x=1 was on four of five nodes and is gone. Had n1 counted copies and told its client “done”, that would have been a "
                + "lie. An entry of the leader's own term on a majority rules this out: then n5 could not have won. It commits all before "
                + "it, too."),
        ]),
        new("no-majority", "Without a majority", 9, BeginsWithLeader: true,
        [
            new("n3, n4 and n5 lose power. n1 still leads, for now, and a client writes x=1.",
                [new Kill(3), new Kill(4), new Kill(5), new Put(1, "x=1")], (cluster, _) => cluster.Leader is null),
            new("Two of five are not a majority: x=1 is not committed, and n1 has stopped leading. n1 and n2 ask each other for votes, "
                + "and two are not enough.",
                [], (_, waited) => waited >= 400),
            new("The term is still 1: they only ask, and begin no election that cannot be won. Now n3 comes back.",
                [new Start(3)], (cluster, _) => cluster.Leader is { HasCommittedInTerm: true }),
            End("Three of five are enough. Look at x=1: its client never got an answer, and it was committed after all. A write without "
                + "an answer may have happened or not; the client has to look."),
        ]),
        new("pre-vote", "Back without a fuss", 10, BeginsWithLeader: true,
        [
            new("n5 is cut off. It times out repeatedly, and each time it asks who would vote for it.",
                [new Split([5])], (_, waited) => waited >= 700),
            new("It is still in term 1, for nobody said yes. The network is healed.",
                [new Heal()], (cluster, _) => cluster[5].Leader == 1),
            End("n5 follows n1 again, and n1 stays the leader. Without the pre-vote, n5 would have begun a new term at each attempt. Its "
                + "high term would now have deposed a healthy leader."),
        ]),
        new("joint-consensus", "Joint consensus: other voters", 11, BeginsWithLeader: true,
        [
            new("All five vote. From now on only n1, n2 and n3 shall. n1 writes that as an entry, 12345→123. At this moment n2 and n3 "
                + "are cut off.",
                [new ChangeVoters([1, 2, 3]), new Split([2, 3])],
                (cluster, waited) => waited >= 60 && cluster[4].Log.Count == 2 && cluster[5].Log.Count == 2),
            new("n1, n4 and n5 have the entry: three of the old five. But of the new three only n1 has it. During the change both "
                + "majorities are needed, so it is not committed. The network is healed.",
                [new Heal()], (cluster, _) => cluster[1].Commit >= 2),
            new("Both majorities have it. At once n1 writes the second entry, =123, which ends the change.",
                [], (cluster, _) => cluster.Nodes.All(node => node.Commit == 3)),
            End("n1, n2 and n3 vote; n4 and n5 only receive the log. At no moment could the old five and the new three have elected two "
                + "leaders, because each decision in between needed both."),
        ]),
    ];

    private static Chapter End(string text) => new(text, [], (_, _) => true);
}
