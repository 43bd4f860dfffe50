using System.CommandLine;
using Lutra.Cli.Output;
using Lutra.Node.Model.Reports;
using Lutra.Protocol.Operators;
using Lutra.Server.Doctor;
using Lutra.Server.Text;

namespace Lutra.Cli.Commands.Follow;

/// <summary>
/// Shows the plan of a takeover, starts it and reports its end. Run again, it joins the takeover in whatever phase that is.
/// </summary>
internal sealed class FollowTakeoverCommand : FollowClientCommand
{
    private readonly Option<bool> force = new("--force")
    {
        Description = "Take over from a source that is lost. Its last writes may be missing, and the revision jumps ahead",
    };

    private readonly Confirmation confirmation = new("Show the plan");

    public FollowTakeoverCommand()
        : base("takeover", "Freezes the source, applies its last revisions and begins to accept writes")
    {
        Add(force);
        confirmation.AddTo(this);
    }

    protected override async Task<ExitCode> RunAsync(
        FollowClient cluster, ParseResult parsed, TextWriter text, CancellationToken cancellationToken)
    {
        var (state, isForced) = (await cluster.StateAsync(), parsed.GetValue(force));
        if (state.Phase != FollowPhases.TakenOver && (isForced || state.Phase != FollowPhases.Freezing))
        {
            if (isForced)
                await ShowForcedPlanAsync(cluster, state, text);
            else if (!await ShowPlanAsync(cluster, text))
                return ExitCode.Error;
            if (confirmation.IsDryRun(parsed))
                return ExitCode.Ok;
            if (!await confirmation.GetAsync(parsed, "Take over?", cancellationToken))
                return ExitCode.Error;
            await cluster.RequestAsync(isForced ? OperatorPaths.FollowForce : OperatorPaths.FollowTakeover);
        }
        else if (state.Phase == FollowPhases.Freezing && confirmation.IsDryRun(parsed))
        {
            await text.WriteLineAsync("A takeover is already in progress.", CancellationToken.None);
            return ExitCode.Ok;
        }

        state = await cluster.UntilAsync(now => now.Phase is not (FollowPhases.Freezing or FollowPhases.Thawing));
        if (state.Phase == FollowPhases.TakenOver)
            return await ReportAsync(cluster, state, text);
        ErrorOutput.Write($"This cluster has not taken over, and has not left the source frozen. {state.Reason}");
        return ExitCode.Error;
    }

    /// <returns>False if the takeover is refused.</returns>
    private static async Task<bool> ShowPlanAsync(FollowClient cluster, TextWriter text)
    {
        await cluster.UntilAsync(now => now.Phase != FollowPhases.Thawing);
        await text.WriteLineAsync("Comparing the hashes ...");
        var state = await cluster.CompareAsync();
        if (state.LastComparison!.Outcome == ComparisonOutcomes.KeysDiffer)
        {
            ErrorOutput.Write($"{FollowText.Of(state.LastComparison)} Nothing was changed. Run 'lutra doctor'.");
            return false;
        }

        string[] lines =
        [
            FollowText.Of(state.LastComparison),
            .. await cluster.FindingsAsync(int.MaxValue),
            "The takeover will:",
            $"  1. freeze {state.Source} with the alarm CORRUPT, so that its writes and health checks fail;",
            "  2. apply its last revisions and leases. If its users change meanwhile, the takeover is given up;",
            "  3. accept writes, and give all leases their full time to live. From here on it cannot be aborted;",
            "  4. compare the hashes at the source's final revision.",
            FollowText.FrozenSource,
        ];
        foreach (var line in lines)
            await text.WriteLineAsync(line);
        if (await cluster.LacksOwnAddressesAsync())
        {
            await text.WriteLineAsync(
                "Warning: no member of the source answers at its own address. If a load balancer drops the frozen members, this cluster "
                + $"can neither finish the takeover nor lift the freeze. {FollowText.ThawByHand}");
        }

        return true;
    }

    private static async Task ShowForcedPlanAsync(FollowClient cluster, FollowReport state, TextWriter text)
    {
        foreach (var line in await cluster.FindingsAsync(int.MaxValue))
            await text.WriteLineAsync(line);
        var known = state.SourceRevision > state.Revision ? $" The source is known to have reached revision {state.SourceRevision}." : "";
        var since = state.Lag is { } lag ? $"in the last {FollowText.Lag(lag)}"
            : state.Applied is { } applied ? $"since about {Figures.Time(applied)}"
            : "so far";
        await text.WriteLineAsync(
            $"This cluster has revision {state.Revision}. What {state.Source} has written {since} may be lost.{known}");
        await text.WriteLineAsync("The revision will jump ahead and the history will be compacted, so that clients list their keys again.");
        await text.WriteLineAsync(state.SourceReplaced switch
        {
            true => "Another cluster answers at the source's addresses. It will not be frozen: until you stop it, both accept writes.",
            false => "The source answers, and will be frozen just after the takeover. What it accepts until then is lost too.",
            null => "This cannot stop a source that is only cut off: until a node reaches and freezes it, both stores accept writes.",
        });
        await text.WriteLineAsync(FollowText.FrozenSource);
        if (state.FreezeExposesUsers)
            await text.WriteLineAsync(FollowText.ExposedUsers);
    }

    private static async Task<ExitCode> ReportAsync(FollowClient cluster, FollowReport state, TextWriter text)
    {
        await text.WriteLineAsync($"{FollowText.Summary(state)} This cluster accepts writes.");
        if (state.Configured)
            state = await cluster.UntilAsync(now => now is { SourceAnswers: false } or { SourceAnswers: true, Forced: true }
                or { SourceAnswers: true, LastComparison.Final: true } or { Configured: false } or { Failure: not null });
        if (state.LastComparison is { Final: true } comparison)
            await text.WriteLineAsync(FollowText.Of(comparison));
        else if (!state.Forced)
            ErrorOutput.Hint("The source does not respond, so the hashes at its final revision are not compared yet.");
        if (state.SourceReplaced == true)
            ErrorOutput.Hint("Another cluster answers at the source's addresses, and is not frozen. Move its clients here, then stop it.");
        if (state.Failure is { } refusal)
            ErrorOutput.Hint($"The source can be neither checked nor frozen, and may accept writes: {refusal}");
        else if (state.SourceAnswers == true)
            ErrorOutput.Hint("The source still answers reads, with stale data. Move its clients to this cluster now, then stop it.");
        return state.LastComparison is { Final: true, Outcome: ComparisonOutcomes.KeysDiffer } ? ExitCode.Error : ExitCode.Ok;
    }
}
