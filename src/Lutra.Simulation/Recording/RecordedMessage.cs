namespace Lutra.Simulation.Recording;

/// <summary>A frame from one machine to another.</summary>
/// <param name="IsOfConsensus">False for forwarded commands, parts of a state, and messages of cluster formation.</param>
internal sealed record RecordedMessage(string From, string To, string Text, bool IsOfConsensus, TimeSpan Sent)
{
    /// <summary>Null if it has not arrived.</summary>
    public TimeSpan? Arrived { get; set; }
}
