using System.Diagnostics.CodeAnalysis;
using System.Runtime.ExceptionServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using Lutra.Recipes.StateMachines.Json;

namespace Lutra;

/// <summary>
/// Runs a state machine in a unit test, without a store. Each command is also applied to copies that were loaded from snapshots, as in
/// processes that have restarted, and their results and states are compared. Not thread-safe.
/// </summary>
[RequiresUnreferencedCode(JsonExtensions.NeedsReflection), RequiresDynamicCode(JsonExtensions.NeedsReflection)]
public sealed class StateMachineTester<TState, TCommand, TResult>
    where TState : class, IStateMachine<TCommand, TResult>, new()
{
    // A copy may behave differently only several commands after it was loaded, as when a HashSet fills a gap, so copies are kept.
    private const int CopiesMax = 32;

    private readonly StateJson<TState, TCommand, TResult> json;
    private readonly List<(long LoadedBefore, object State)> copies = [];
    private long commands;

    /// <summary>Begins with a new <typeparamref name="TState"/>.</summary>
    /// <param name="json">The context that the application passes to <c>ReplicateAsync</c>, if any.</param>
    /// <exception cref="StateMachineException">JSON would lose a part of the types.</exception>
    public StateMachineTester(JsonSerializerContext? json = null) => this.json = new(json?.Options ?? StateJson.Reflected);

    /// <summary>The copy that has applied all commands without being reloaded. Change it only with commands.</summary>
    public TState State { get; } = new();

    /// <summary>The <see cref="CommandContext.Version"/> of the following commands. Default: 1.</summary>
    public int Version { get; set; } = 1;

    /// <summary>The <see cref="CommandContext.Time"/> of the following commands. Default: the start of the year 2000.</summary>
    public DateTimeOffset Time { get; set; } = new(2000, 1, 1, 0, 0, 0, TimeSpan.Zero);

    /// <summary>Applies a command and returns its result. If <c>Apply</c> throws, the caller gets that exception.</summary>
    /// <exception cref="StateMachineException">A reloaded copy has another result or state.</exception>
    public TResult Apply(TCommand command)
    {
        var (encoded, context) = (json.Encode(command), new CommandContext(Time, Version));
        if (copies.Count == CopiesMax)
            copies.RemoveAt((int)(commands % CopiesMax));
        copies.Add((++commands, json.Load(json.Save(State))));

        var outcome = json.Apply(State, encoded, context);
        var (expectedOutcome, expectedState) = (Encode(outcome), json.Save(State));
        foreach (var (loadedBefore, copy) in copies)
        {
            Compare("result", Encode(json.Apply(copy, encoded, context)), expectedOutcome, loadedBefore);
            Compare("state", json.Save(copy), expectedState, loadedBefore);
        }

        json.Verify(expectedState, JsonFingerprint.Of(expectedState));
        if (outcome.Thrown is { } thrown)
            ExceptionDispatchInfo.Throw(thrown);
        return (TResult)outcome.Result!;

        void Compare(string what, byte[] actual, byte[] expected, long loadedBefore)
        {
            if (JsonFingerprint.Difference(actual, expected, showsValues: true) is { } difference)
            {
                throw new StateMachineException(
                    $"Command {commands} ({command}) gives another {what} in a copy that was loaded before command {loadedBefore}: "
                    + $"{difference}. Look for clocks, random numbers, static fields, the order of a HashSet or Dictionary, "
                    + "and data that JSON does not restore.");
            }
        }
    }

    private static byte[] Encode(CommandOutcome outcome) =>
        JsonSerializer.SerializeToUtf8Bytes(outcome.Thrown?.GetType().Name ?? outcome.Result, StateJson.Reflected);
}
