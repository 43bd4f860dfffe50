using Lutra.Keyspace.Apply;
using Lutra.Keyspace.Model;
using Lutra.Simulation.Cluster;
using Lutra.Simulation.Machine.Scheduling;
using Lutra.Standby.Takeover;

namespace Lutra.Simulation.Runs.Takeovers;

/// <summary>A request to the source, which runs there.</summary>
/// <param name="IsPosition">It only reads the source's cluster id and revision.</param>
internal sealed record Call(Action Request, bool IsPosition = false) : TakeoverStep;

internal sealed record Sleep(double Millis) : TakeoverStep;

/// <summary>
/// Performs sequences of <see cref="Call"/>, <see cref="Sleep"/> and <see cref="TakeoverStep.Propose"/> in a node's process, all at the
/// same time, until one of them ends or fails.
/// </summary>
internal sealed class StepRunner(SimulatedNode node, SourceModel source)
{
    private static readonly TimeSpan timeout = TimeSpan.FromSeconds(1);

    private readonly SimulatedProcess process = node.Process!;
    private bool hasEnded;

    public bool IsRunning => !hasEnded && process.IsAlive;

    /// <summary>The state after the last command that was proposed.</summary>
    public FollowState? Proposed { get; private set; }

    public void Start(IEnumerable<TakeoverStep> steps) => Resume(steps.GetEnumerator(), TimeSpan.Zero);

    public void End() => hasEnded = true;

    private void Resume(IEnumerator<TakeoverStep> steps, TimeSpan delay) => process.After(delay, () =>
    {
        if (hasEnded || !steps.MoveNext())
            End();
        else
            Perform(steps);
    });

    private void Perform(IEnumerator<TakeoverStep> steps)
    {
        switch (steps.Current)
        {
            case Sleep sleep:
                Resume(steps, TimeSpan.FromMilliseconds(sleep.Millis));
                break;
            case Call call:
                var isAnswered = false;
                process.After(timeout, () => hasEnded |= !isAnswered);
                source.Send(call.Request, call.IsPosition, () =>
                {
                    isAnswered = true;
                    Resume(steps, TimeSpan.Zero);
                });
                break;
            case TakeoverStep.Propose propose:
                node.Requests.Write(propose.Command, idempotencyKey: null, response =>
                {
                    Proposed = (response.Result as FollowResult)?.State;
                    hasEnded |= !response.IsDone;
                    Resume(steps, TimeSpan.Zero);
                });
                break;
            default:
                throw new InvalidOperationException($"{steps.Current} cannot be performed.");
        }
    }
}
