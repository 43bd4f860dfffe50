using Lutra.Node.Model;
using Lutra.Node.Peers.Messages;
using Lutra.Node.Platform;
using Lutra.Node.Replica.Inputs;
using Lutra.Node.Replica.Loop;

namespace Lutra.Node.Api.Handlers;

/// <summary>Takes membership changes of this process.</summary>
internal sealed class MemberHandler(NodeLoop loop, NodeClock clock, LutraNodeOptions options)
{
    /// <summary>A change may have to wait for other changes, for a leader and for two commits.</summary>
    private const int TimeoutMillisMin = 30_000;

    private readonly Completions completions = new(loop.Boundary);

    public async ValueTask<MemberChangeResult> ChangeAsync(MemberChange change, CancellationToken cancellationToken)
    {
        var answer = await AskAsync(change, cancellationToken).ConfigureAwait(false);
        return new MemberChangeResult(answer.Member.ToString(), answer.Changed, StatusReport.ListOf(answer.Members, Cluster, answer.Leader));
    }

    public async ValueTask<string> MoveLeaderAsync(string? to, CancellationToken cancellationToken)
    {
        var answer = await AskAsync(new MoveLeader(to), cancellationToken).ConfigureAwait(false);
        return answer.Members.Members.FirstOrDefault(member => member.Node is not null && member.Node == answer.Leader)?.Label ?? "";
    }

    private string Cluster => loop.Formation.Begun!.Cluster.ToString();

    private async Task<MemberChangeOutcome> AskAsync(MemberChange change, CancellationToken cancellationToken)
    {
        var asked = new AwaitedChange(completions)
        {
            Change = change,
            DeadlineMillis = clock.NowMillis + Math.Max(TimeoutMillisMin, options.RequestTimeoutMillis),
        };
        loop.Post(asked);
        var answer = await asked.Answer.WaitAsync(cancellationToken).ConfigureAwait(false);
        return answer.Error is { } error ? throw NodeRefusal.Of(loop, error, answer.Message ?? "") : answer;
    }

    private sealed class AwaitedChange(Completions completions) : ClientMemberChange, ICompletion
    {
        private readonly TaskCompletionSource<MemberChangeOutcome> source = new();
        private MemberChangeOutcome? answer;

        public Task<MemberChangeOutcome> Answer => source.Task;

        public override void Answered(MemberChangeOutcome answer)
        {
            this.answer = answer;
            completions.Add(this);
        }

        public void Run() => source.TrySetResult(answer!);
    }
}
