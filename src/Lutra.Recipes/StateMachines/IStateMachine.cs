using Lutra.StateMachines;

namespace Lutra;

/// <summary>
/// An application's state, of which every process keeps a copy. The copies stay equal because each applies the same commands in the same
/// order. The state and the commands are stored as JSON.
/// </summary>
/// <typeparam name="TCommand">A request to change the state. For several kinds, use a base type with <c>[JsonDerivedType]</c>.</typeparam>
/// <typeparam name="TResult">What the caller of a command gets.</typeparam>
public interface IStateMachine<in TCommand, out TResult> : IInspectedState
{
    /// <summary>
    /// Executes a command. It runs in every process, and again after a restart, so it must depend only on the state and its arguments, and
    /// must change nothing but the state. An exception goes to the command's caller; the changes that were made before it stay.
    /// </summary>
    TResult Apply(TCommand command, CommandContext context);
}

/// <summary>What a command may depend on besides the state. It is the same in every process.</summary>
/// <param name="Time">The submitter's clock, in UTC. It can go back between commands, because the clocks of processes differ.</param>
/// <param name="Version">The enabled version of the state machine. Behaviour that a later version adds must depend on it.</param>
public readonly record struct CommandContext(DateTimeOffset Time, int Version);
