namespace Lutra.Node.Replica.Inputs;

/// <summary>An input for the loop. Once taken it belongs to the loop, which dispatches on its type.</summary>
internal abstract class LoopInput
{
    /// <summary>The next older input in the inbox's linked list.</summary>
    internal LoopInput? Earlier { get; set; }

    /// <summary>Called instead of processing this input, because the loop has ended.</summary>
    internal abstract void Refuse();
}

/// <summary>Two inputs that the loop takes in the same step, in this order.</summary>
internal sealed class PairInput(LoopInput first, LoopInput second) : LoopInput
{
    public LoopInput First => first;

    public LoopInput Second => second;

    internal override void Refuse()
    {
        first.Refuse();
        second.Refuse();
    }
}

/// <summary>An action to run on the loop, for inputs that are too rare to deserve a type.</summary>
internal sealed class ActionInput(Action action) : LoopInput
{
    public Action Action => action;

    internal override void Refuse()
    {
    }
}
