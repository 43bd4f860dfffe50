// Without this symbol the compiler omits [Pure] from the assembly, and CA1806 cannot report a caller's discarded steps.
#define CONTRACTS_FULL

using System.Diagnostics.Contracts;
using Lutra.Recipes.Transactions;

namespace Lutra;

/// <summary>
/// Builds a transaction: <c>client.Transaction().If(When.Missing("a")).Then(Do.Put("a", "1")).Else(Do.Get("a")).RunAsync()</c>. Immutable:
/// each step returns a new one.
/// </summary>
public sealed class Transaction
{
    private readonly ILutraClient client;
    private readonly TransactionOperation operation;

    // To notice a caller that takes the steps for changes of this object.
    private readonly int thread = Environment.CurrentManagedThreadId;
    private Transaction? latestStep;
    private Transaction? latestCondition;
    private bool isUsed;

    internal Transaction(ILutraClient client, TransactionOperation operation) => (this.client, this.operation) = (client, operation);

    /// <summary>The operation to send, which can also be nested in another transaction.</summary>
    /// <exception cref="InvalidOperationException">It lacks a condition, because the result of <c>If</c> was discarded.</exception>
    public TransactionOperation Operation
    {
        get
        {
            isUsed = true;
            return latestCondition is { IsDiscarded: true } || Array.Exists(Bypassed, condition => condition.IsDiscarded)
                ? throw new InvalidOperationException(
                    "This transaction lacks a condition, because the result of If was discarded. Write t = t.If(...), or chain the steps.")
                : operation;
        }
    }

    /// <summary>Results of <c>If</c> on earlier steps that nothing had used when this transaction went on without them.</summary>
    private Transaction[] Bypassed { get; init; } = [];

    private bool IsDiscarded => !isUsed || latestCondition is { IsDiscarded: true };

    /// <summary>Returns a transaction with further conditions. All of them must be true.</summary>
    [Pure]
    public Transaction If(params ReadOnlySpan<Compare> conditions) =>
        latestCondition = Step(operation with { Compares = [.. operation.Compares, .. conditions] }, isCondition: true);

    /// <summary>Returns a transaction with further operations to execute if all conditions are true.</summary>
    [Pure]
    public Transaction Then(params ReadOnlySpan<Operation> operations) =>
        Step(operation with { Then = [.. operation.Then, .. operations] });

    /// <summary>Returns a transaction with further operations to execute if a condition is false.</summary>
    [Pure]
    public Transaction Else(params ReadOnlySpan<Operation> operations) =>
        Step(operation with { Else = [.. operation.Else, .. operations] });

    /// <summary>Sends the transaction to the store.</summary>
    /// <exception cref="InvalidOperationException">The result of one of its steps was discarded.</exception>
    /// <inheritdoc cref="ILutraClient.PutAsync" path="/exception"/>
    public ValueTask<TransactionResult> RunAsync(WriteOptions options = default, CancellationToken cancellationToken = default) =>
        operation is { Then: [], Else: [] } && HasDiscardedStep()
            ? throw new InvalidOperationException(
                "This transaction has no operations. If, Then and Else return a new transaction: chain them, or assign their results.")
            : ExpiringOperation.TransactAsync(client, Operation, options, cancellationToken);

    private bool HasDiscardedStep()
    {
        var last = latestStep;
        while (last?.latestStep is { } next)
            last = next;
        return last is { isUsed: false };
    }

    private Transaction Step(TransactionOperation next, bool isCondition = false)
    {
        isUsed = true;

        // Threads that share a transaction may each be adding a condition of their own.
        var passed = latestCondition is { IsDiscarded: true } last && (!isCondition || last.thread == Environment.CurrentManagedThreadId)
            ? last
            : null;
        return latestStep = new(client, next) { Bypassed = passed is null ? Bypassed : [.. Bypassed, passed] };
    }
}
