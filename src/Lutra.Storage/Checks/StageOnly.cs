using System.Runtime.CompilerServices;
using Lutra.Storage.Scheduling;

namespace Lutra.Storage.Checks;

/// <summary>
/// Checks "Loop only" and the like for one object, if <see cref="Rule.IsChecked"/>. It looks at the stage and not at the thread, because
/// stages share threads, and the simulator has only one. Until that stage has called, anybody may: the object is still being set up, or
/// belongs to a tool that has no stages.
/// </summary>
/// <param name="stageName">The <see cref="IStage.Name"/> of the stage that may call.</param>
internal sealed class StageOnly(string stageName)
{
    public const string Loop = "loop";
    public const string Applier = "applier";

    [ThreadStatic]
    private static IStage? stepping;

    private volatile bool hasStageCalled;

    /// <summary>Whatever this thread calls until the result is disposed, it calls as <paramref name="stage"/>.</summary>
    public static Turn Enter(IStage stage)
    {
        var turn = new Turn(stepping);
        stepping = stage;
        return turn;
    }

    public void Check([CallerMemberName] string member = "")
    {
        if (!Rule.IsChecked)
            return;
        if (stepping?.Name == stageName)
            hasStageCalled = true;
        else if (hasStageCalled)
            throw Rule.Broken($"{member} is for the {stageName} only, but was called by {stepping?.Name ?? "no stage"}.");
    }

    /// <param name="outer">A stage may step inside the step of another one; see <see cref="IScheduler.Offer"/>.</param>
    internal readonly ref struct Turn(IStage? outer)
    {
        public void Dispose() => stepping = outer;
    }
}
