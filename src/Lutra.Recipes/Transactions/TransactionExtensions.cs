namespace Lutra;

/// <summary>Starts transactions and reads their results.</summary>
public static class TransactionExtensions
{
    /// <summary>Starts an empty transaction.</summary>
    public static Transaction Transaction(this ILutraClient client) => new(client, new TransactionOperation([], [], []));

    /// <summary>The result of the read at index <paramref name="at"/> of the executed branch.</summary>
    /// <exception cref="InvalidCastException">That operation is not a read.</exception>
    /// <exception cref="IndexOutOfRangeException">The branch has no such operation.</exception>
    public static RangeResult Read(this TransactionResult result, int at) => (RangeResult)result.Results[at];

    /// <summary>The first key of the read at index <paramref name="at"/> of the executed branch, or null if it found none.</summary>
    /// <inheritdoc cref="Read" path="/exception"/>
    public static KeyValue? ReadKey(this TransactionResult result, int at) => result.Read(at).KeyValues is [var only, ..] ? only : null;
}
