namespace Lutra.Node.Loop;

/// <summary>This node gave up its own empty cluster for one that added it. Its host opens the same folder again.</summary>
internal sealed class YieldedException() : LutraException(LutraError.Stopped, "This node is discarding its empty cluster and restarting to join the one that added it.");
