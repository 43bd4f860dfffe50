namespace Lutra.Abstractions.Watches;

/// <summary>Lets the reader of a watch ask for its progress at once. A request may get lost, as during a reconnection.</summary>
internal sealed class ProgressRequests
{
    /// <summary>Set by a watch that supports requests. Any thread may call it, even after the watch has ended.</summary>
    public Action? Send { get; set; }
}
