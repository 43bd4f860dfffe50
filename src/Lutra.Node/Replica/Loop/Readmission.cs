using Lutra.Node.Formation.Identity;
using Lutra.Node.Model.Options;
using Lutra.Node.Replica.Context;
using Lutra.Raft;

namespace Lutra.Node.Replica.Loop;

/// <summary>
/// The way back for a node that runs on an older copy of its directory. It waits outside the cluster for a <see cref="MemberSurvey"/>, and
/// then takes part within a <see cref="VoteFloor"/> until it has caught up. After a restart it begins again. Loop only.
/// </summary>
internal sealed class Readmission(NodeContext context, LutraNodeOptions options, RaftNode raft, Witness witness)
{
    // How long a node waits for all answers before it reports or accepts a risk, and for a leader before it asks again.
    private const int PatienceElectionTimeouts = 5;

    private VoteFloor? floor;
    private string? learnerAhead;
    private long hadLeaderMillis;
    private bool acceptsLoss;

    /// <summary>Set while the node waits.</summary>
    public MemberSurvey? Survey { get; private set; }

    public bool IsCatchingUp => floor is not null;

    /// <summary>What keeps the node waiting and what the operator can do, or null.</summary>
    public string? Obstacle { get; private set; }

    private long PatienceMillis => PatienceElectionTimeouts * (long)options.ElectionTimeoutMillis;

    public bool Admits(Message message) => floor?.Admits(message, raft) != false;

    /// <summary>Called while the directory is an older copy. Unless the node is catching up, no peer is connected.</summary>
    public void Tick(long nowMillis)
    {
        if (floor is null)
            Wait(Survey ??= new MemberSurvey(raft, witness, nowMillis), nowMillis);
        else if (floor.IsReachedBy(raft))
        {
            witness.Own.Acquit(acceptsLoss);
            (floor, acceptsLoss) = (null, false);
            context.Log(NodeEventLevel.Information, "This node has caught up from an older copy of its directory.");
        }
        else if (raft.Leader is not null)
            hadLeaderMillis = nowMillis;
        else if (nowMillis - hadLeaderMillis > PatienceMillis)
            AskAgain();
    }

    // The log that set the floor may have been rolled back too.
    private void AskAgain()
    {
        floor = null;
        if (learnerAhead is null)
            return;
        Report($"This node waits, because the newest log is that of node {learnerAhead}, a learner, which cannot lead. Stop that node. "
            + "To keep its writes, run 'lutra recover' on its directory. "
            + $"To lose them, start the other nodes once with {options.Names[OptionTable.AcceptOlderCopy]}, and replace it.");
    }

    private void Wait(MemberSurvey survey, long nowMillis)
    {
        survey.Tick(nowMillis);
        var (diverged, risk) = (survey.Diverged, survey.Risk);
        if (diverged is null && risk is null)
            CatchUp(survey, nowMillis);
        else if (nowMillis - survey.BeganMs < PatienceMillis)
            return;
        else if (diverged is not null)
        {
            Report($"This node waits, because its directory and that of node {diverged} have run in different copies of the cluster, "
                + "which cannot be merged. Stop the nodes whose writes you do not want to keep, and replace them.");
        }
        else if (options.AcceptOlderCopy && survey.HasMetMember)
        {
            context.Log(NodeEventLevel.Warning, $"This node continues from an older copy of its directory, although {risk}.");
            acceptsLoss = true;
            CatchUp(survey, nowMillis);
        }
        else
        {
            Report($"This node waits, because {risk}. Start every member with its newest directory. "
                + $"If the others have a leader, you can run 'lutra member replace {options.Label}' and start this node empty. "
                + $"Or start it once with {options.Names[OptionTable.AcceptOlderCopy]}, and lose the writes that no running member has.");
        }
    }

    private void CatchUp(MemberSurvey survey, long nowMillis)
    {
        (floor, hadLeaderMillis, Survey, Obstacle) = (survey.Floor, nowMillis, null, null);
        learnerAhead = survey.LearnerAhead;
        witness.SkipMissingStarts();
        // This also ends the term of a leader that still counts on what the node had acknowledged.
        raft.AdvanceTerm(floor.Term);
    }

    private void Report(string obstacle)
    {
        if (obstacle != Obstacle)
            context.Log(NodeEventLevel.Warning, obstacle);
        Obstacle = obstacle;
    }
}
