namespace Lutra.Simulation.Checking;

internal enum RegisterCall
{
    Put,
    Get,
    Delete,

    /// <summary>Writes only if the register holds the expected value.</summary>
    CompareAndSet,
}

/// <summary>One request on a key, with its response.</summary>
/// <param name="Value">Put and compare-and-set: the new value. Get: the value that was read; null if there was none.</param>
/// <param name="Expected">Compare-and-set: the expected value; null for an empty register.</param>
/// <param name="Succeeded">Compare-and-set: whether the value was as expected. Delete: whether there was a value.</param>
internal readonly record struct RegisterOperation(RegisterCall Call, string? Value = null, string? Expected = null, bool Succeeded = true);

/// <summary>The state of a register.</summary>
/// <param name="Value">Null if the register is empty.</param>
internal readonly record struct RegisterState(string? Value);

/// <summary>A model of one key: a register that may be empty.</summary>
internal static class RegisterModel
{
    public static RegisterState Initial => default;

    /// <summary>
    /// Returns the state after <paramref name="operation"/>, or false if its response is impossible in this state. An unknown response fits
    /// every state.
    /// </summary>
    public static bool TryApply(RegisterState state, RegisterOperation operation, bool isUnknown, out RegisterState next)
    {
        next = state;
        switch (operation.Call)
        {
            case RegisterCall.Put:
                next = new RegisterState(operation.Value);
                return true;
            case RegisterCall.Get:
                return isUnknown || state.Value == operation.Value;
            case RegisterCall.Delete:
                next = default;
                return isUnknown || operation.Succeeded == state.Value is not null;
            default:
                var holds = state.Value == operation.Expected;
                if (holds)
                    next = new RegisterState(operation.Value);
                return isUnknown || holds == operation.Succeeded;
        }
    }
}
