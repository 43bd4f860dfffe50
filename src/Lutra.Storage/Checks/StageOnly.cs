using System.Runtime.CompilerServices;
using Lutra.Storage.Scheduling;

namespace Lutra.Storage.Checks;

/// <summary>
/// Checks "Loop only" and the like for one object, if <see cref="Rule.IsChecked"/>. It looks at the stage and not at the thread, because
/// stages share threads, and the simulator has only one.
/// </summary>
/// <remarks>
/// Until that stage has called, anybody may: the object is still being set up, or belongs to a tool that has no stages. A simulation may
/// also call between two events, when the whole node stands still.
/// </remarks>
/// <param name="stageName">The <see cref="IStage.Name"/> of the stage that may call.</param>
internal sealed class StageOnly(string stageName)
{
    public const string Loop = "loop";
    public const string Applier = "applier";

    [ThreadStatic]
    private static Caller current;

    // The stage, once it has called.
    private Caller owner;

    /// <summary>Whatever this thread calls until the result is disposed, it calls under this name.</summary>
    public static Turn Enter(string name, bool isSimulated = false)
    {
        var turn = new Turn(current);
        current = new Caller(name, isSimulated);
        return turn;
    }

    public void Check([CallerMemberName] string member = "")
    {
        if (!Rule.IsChecked)
            return;
        var isBetweenEvents = current.Name is null && owner.IsSimulated;
        if (owner.Name is null && current.Name == stageName)
            owner = current;
        else if (owner.Name is not null && current.Name != stageName && !isBetweenEvents)
            throw Rule.Broken($"{member} is for the {stageName} only, but was called by {current.Name ?? "no stage"}.");
    }

    internal readonly record struct Caller(string? Name, bool IsSimulated);

    /// <param name="outer">A stage may step inside the step of another one; see <see cref="IScheduler.Offer"/>.</param>
    internal readonly ref struct Turn(Caller outer)
    {
        public void Dispose() => current = outer;
    }
}
