using Lutra.Storage.Scheduling;
using Lutra.Storage.Tables;

namespace Lutra.Node.Replica.Repair;

/// <summary>The stage that replaces the tables while the node's replica is not open.</summary>
/// <param name="prepare">Called before the first step.</param>
/// <param name="done">Called from the stage, with the reason if it failed.</param>
internal sealed class TableInstallation(TableReplacement replacement, Action prepare, Action<IOException?> done) : IStage, IDisposable
{
    private bool hasBegun;
    private bool hasEnded;

    public string Name => "table installation";

    public StageKind Kind => StageKind.Background;

    public bool Step()
    {
        if (hasEnded)
            return false;
        try
        {
            if (!hasBegun)
                prepare();
            hasBegun = true;
            if (replacement.Advance() == Work.Unfinished)
                return true;
            End(null);
        }
        catch (IOException failure)
        {
            End(failure);
        }
        return false;
    }

    public void Dispose() => replacement.Dispose();

    private void End(IOException? failure)
    {
        hasEnded = true;
        replacement.Dispose();
        done(failure);
    }
}
