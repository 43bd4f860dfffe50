namespace Lutra;

/// <summary>
/// A state machine cannot be replicated as it is: its copies differ, JSON loses a part of it, its keys were changed, or this process lacks
/// its version. Retrying does not help. The message says what to do.
/// </summary>
public sealed class StateMachineException : Exception
{
    internal StateMachineException(string message, Exception? inner = null)
        : base(message, inner)
    {
    }
}
