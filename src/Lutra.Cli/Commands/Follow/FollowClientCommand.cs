using System.CommandLine;
using System.Diagnostics;
using Lutra.Cli.Client;
using Lutra.Cli.Output;
using Lutra.Node.Model.Reports;
using Lutra.Protocol.Operators;
using Lutra.Server.Doctor;

namespace Lutra.Cli.Commands.Follow;

/// <summary>Base of the commands of <c>lutra follow</c>. As JSON, each prints the state that it has left.</summary>
internal abstract class FollowClientCommand : ClientCommand
{
    protected FollowClientCommand(string name, string description)
        : base(name, description) => HasNoTransport();

    /// <param name="text">For what people read.</param>
    protected abstract Task<ExitCode> RunAsync(
        FollowClient cluster, ParseResult parsed, TextWriter text, CancellationToken cancellationToken);

    protected sealed override async Task<ExitCode> RunAsync(
        ILutraClient client, ParseResult parsed, ResultWriter writer, CancellationToken cancellationToken)
    {
        await using var reports = ReportsOf(parsed);
        var cluster = new FollowClient(reports, EndpointsOf(parsed), cancellationToken);
        var code = await RunAsync(cluster, parsed, writer.IsJson ? Console.Error : Console.Out, cancellationToken);
        if (writer.IsJson)
            ResultWriter.Json(cluster.Json);
        return code;
    }
}

internal sealed class FollowStatusCommand() : FollowClientCommand(
    "status", "Shows the phase, the lag and the last comparison with the source")
{
    protected override async Task<ExitCode> RunAsync(
        FollowClient cluster, ParseResult parsed, TextWriter text, CancellationToken cancellationToken)
    {
        var state = await cluster.StateAsync();
        var comparison = state is { Phase: not FollowPhases.Following, LastComparison: { } last } ? FollowText.Of(last) : null;
        var id = state is { Phase: FollowPhases.Freezing or FollowPhases.Thawing or FollowPhases.TakenOver, StandbyId: { } name }
            ? $"The source knows this cluster as the standby {name}."
            : null;
        string?[] lines = [FollowText.Summary(state), state.Failure, comparison, .. state.Obstacles, id];
        foreach (var line in lines.OfType<string>().Concat(state.Discarded ? await cluster.SavedCopiesAsync() : []))
            await text.WriteLineAsync(line, CancellationToken.None);
        return state is { Phase: FollowPhases.Diverged or FollowPhases.Refused } or { Failure: not null }
            or { LastComparison.Outcome: ComparisonOutcomes.KeysDiffer } or { Phase: FollowPhases.TakenOver, Obstacles: not [] }
            ? ExitCode.Error
            : ExitCode.Ok;
    }
}

internal sealed class FollowCompareCommand() : FollowClientCommand("compare", "Compares the hash of all revisions with the source's now")
{
    protected override async Task<ExitCode> RunAsync(
        FollowClient cluster, ParseResult parsed, TextWriter text, CancellationToken cancellationToken)
    {
        await cluster.StateAsync();
        var comparison = (await cluster.CompareAsync()).LastComparison!;
        await text.WriteLineAsync(FollowText.Of(comparison), CancellationToken.None);
        return comparison.Outcome == ComparisonOutcomes.Equal ? ExitCode.Ok : ExitCode.Error;
    }
}

internal sealed class FollowAbortCommand() : FollowClientCommand(
    "abort", "Ends an unfinished takeover, so that the source accepts writes again")
{
    protected override async Task<ExitCode> RunAsync(
        FollowClient cluster, ParseResult parsed, TextWriter text, CancellationToken cancellationToken)
    {
        var before = await cluster.StateAsync();
        await cluster.RequestAsync(OperatorPaths.FollowAbort);
        var (began, timeout) = (Stopwatch.GetTimestamp(), TimeoutOf(parsed));
        var after = await cluster.UntilAsync(state => state.Phase != FollowPhases.Thawing || Stopwatch.GetElapsedTime(began) > timeout);
        if (after.Phase == FollowPhases.Thawing)
        {
            throw new LutraException(
                LutraError.Unavailable,
                "This cluster will not take over, but has not reached the source, which may still be frozen. It keeps trying. "
                + FollowText.ThawByHand);
        }

        await text.WriteLineAsync(before.Phase is FollowPhases.Freezing or FollowPhases.Thawing
            ? $"The takeover is aborted. {FollowText.Summary(after)}"
            : $"No takeover is under way. {FollowText.Summary(after)}", CancellationToken.None);
        return ExitCode.Ok;
    }
}
