using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using Lutra.Recipes.StateMachines.Json;
using Lutra.Recipes.StateMachines.Log;

namespace Lutra;

/// <summary>Opens and reverts replicated state machines.</summary>
public static class StateMachineExtensions
{
    /// <summary>
    /// Opens this process's copy of a state machine, and returns once it has caught up. The first process creates the state machine from a
    /// new <typeparamref name="TState"/>. Open it once and share it.
    /// </summary>
    /// <param name="prefix">Where its log and snapshots are stored, such as <c>seats/</c>. Nothing else may write there.</param>
    /// <exception cref="StateMachineException">JSON would lose a part of the types, or what is stored cannot be loaded.</exception>
    /// <exception cref="LutraException">The store denies access, or was unavailable until the timeout.</exception>
    [RequiresUnreferencedCode(JsonExtensions.NeedsReflection), RequiresDynamicCode(JsonExtensions.NeedsReflection)]
    public static ValueTask<Replicated<TState, TCommand, TResult>> ReplicateAsync<TState, TCommand, TResult>(
        this ILutraClient client, string prefix, StateMachineOptions? options = null, CancellationToken cancellationToken = default)
        where TState : class, IStateMachine<TCommand, TResult>, new() =>
        OpenAsync<TState, TCommand, TResult>(client, prefix, StateJson.Reflected, options, cancellationToken);

    /// <param name="json">A source-generated context with the types of the state and the command, for trimming and Native AOT.</param>
    /// <inheritdoc cref="ReplicateAsync{TState, TCommand, TResult}(ILutraClient, string, StateMachineOptions, CancellationToken)"/>
    [OverloadResolutionPriority(-1)] // A bare new() means the options.
    public static ValueTask<Replicated<TState, TCommand, TResult>> ReplicateAsync<TState, TCommand, TResult>(
        this ILutraClient client, string prefix, JsonSerializerContext json, StateMachineOptions? options = null,
        CancellationToken cancellationToken = default)
        where TState : class, IStateMachine<TCommand, TResult>, new() =>
        OpenAsync<TState, TCommand, TResult>(client, prefix, json.Options, options, cancellationToken);

    /// <summary>
    /// Returns a state machine to the state that it had at an earlier revision of the store. This also repairs one whose keys were changed
    /// by something else. Running copies fail their calls for a moment, and then load that state. If it is interrupted, call it again.
    /// </summary>
    /// <exception cref="StateMachineException">The prefix had no intact state machine at that revision.</exception>
    /// <exception cref="LutraException">The revision was compacted, or the store is unavailable or denies access.</exception>
    public static async ValueTask RevertStateMachineAsync(
        this ILutraClient client, string prefix, Revision revision, CancellationToken cancellationToken = default)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(revision.Value, nameof(revision));
        var stored = new StoredMachine(client, prefix);
        var past = await stored.ReadPastAsync(StoredMachine.KeysAt(client, revision, cancellationToken)).ConfigureAwait(false)
            ?? throw new StateMachineException($"There was no intact state machine under '{stored.Prefix}' at revision {revision}.");
        await stored.RevertAsync(past, cancellationToken).ConfigureAwait(false);
    }

    private static async ValueTask<Replicated<TState, TCommand, TResult>> OpenAsync<TState, TCommand, TResult>(
        ILutraClient client, string prefix, JsonSerializerOptions json, StateMachineOptions? options, CancellationToken cancellationToken)
        where TState : class, IStateMachine<TCommand, TResult>, new()
    {
        var replicated = new Replicated<TState, TCommand, TResult>(client, prefix, json, options ?? new());
        try
        {
            await replicated.ReadAsync(_ => true, cancellationToken).ConfigureAwait(false);
            return replicated;
        }
        catch
        {
            await replicated.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }
}
