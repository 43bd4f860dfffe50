using Lutra.Keyspace;
using Lutra.Keyspace.Commands;
using Lutra.Node.Admission;

namespace Lutra.Node.Api;

/// <summary>The phases of a write on its way to the log, in their order. Most writes need only the last.</summary>
internal enum WritePhase
{
    /// <summary>A new cluster sets its feature level a tick after its first election, and has the default limits until then.</summary>
    AwaitLevel,

    /// <summary>A single member reads the keys of a write before it accepts it, which should not block on a slow disk.</summary>
    LoadKeys,

    /// <summary>An expensive write is proposed once it has room in the <see cref="WriteWindow"/>.</summary>
    EnterWindow,

    Propose,
}

/// <summary>Decides which phases a write needs, for both the fast and the slow path. It has no effects. Thread-safe.</summary>
internal static class WriteRoute
{
    /// <summary>The first necessary phase from the given one on. The node changes while a write waits, so ask again afterwards.</summary>
    public static WritePhase Next(NodeHost host, in OperationRequest request, WritePhase from = WritePhase.AwaitLevel)
    {
        if (from <= WritePhase.AwaitLevel && AwaitsLevel(host, request.Operation))
            return WritePhase.AwaitLevel;

        // Writes of the embedding program must keep their order, so they wait neither for the disk nor for the window.
        if (!WriteWindow.Limits(request.Client))
            return WritePhase.Propose;
        if (from <= WritePhase.LoadKeys && host.ColdReads is not null && host.Writes.ChecksKeys)
            return WritePhase.LoadKeys;
        return WriteWindow.Limits(request.Client, request.Operation, request.Write) ? WritePhase.EnterWindow : WritePhase.Propose;
    }

    /// <summary>Writes that wait for space may fill the window, and must not keep out the deletion that would free it.</summary>
    public static bool BypassesWindow(NodeHost host, Operation operation) =>
        host.Writes.AwaitsSpace && !Growth.Needs(new WriteCommand(operation));

    private static bool AwaitsLevel(NodeHost host, Operation operation) =>
        (host.Options.RequestSizeBytesMax > LutraLimits.RequestSizeBytesMax || host.Options.OperationsMax > KeyspaceLimits.OperationsMax)
        && (host.Standing is null || host.Keyspace.FeatureLevel == 0)
        && (OperationRules.Check(operation) is not null || WriteWindow.SizeOf(operation) > LutraLimits.RequestSizeBytesMax);
}
