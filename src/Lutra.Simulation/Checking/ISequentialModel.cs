namespace Lutra.Simulation.Checking;

/// <summary>A model of a store that executes one operation at a time.</summary>
/// <typeparam name="TState">A value type: equal states behave the same.</typeparam>
/// <typeparam name="TOperation">A request and its response.</typeparam>
internal interface ISequentialModel<TState, TOperation>
    where TState : IEquatable<TState>
{
    TState Initial { get; }

    /// <summary>
    /// Returns the state after <paramref name="operation"/>, or false if its response is impossible in this state. An unknown response fits
    /// every state.
    /// </summary>
    bool TryApply(TState state, TOperation operation, bool isUnknown, out TState next);
}
