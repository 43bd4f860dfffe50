namespace Lutra.Keyspace.Model;

/// <summary>The outcome of a command: a refusal, or success with an optional result.</summary>
internal readonly record struct Outcome(OperationResult? Result, Refusal? Refusal)
{
    public static Outcome Refused(LutraError error, string message) => new(null, new Refusal(error, message));
}
