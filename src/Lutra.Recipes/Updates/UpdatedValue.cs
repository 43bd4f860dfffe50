using System.Text;
using Lutra.Abstractions.Text;
using Lutra.Recipes.Transactions;

namespace Lutra.Recipes.Updates;

/// <summary>The value that a key will have if an update commits.</summary>
/// <param name="Bytes">Null if the key will not exist.</param>
/// <param name="KeepsLease">False once the update has deleted the key, even if it then writes it again.</param>
internal readonly record struct UpdatedValue(ReadOnlyMemory<byte>? Bytes, bool KeepsLease)
{
    // Replacement characters would be written back, and so destroy a binary value.
    private static readonly UTF8Encoding StrictUtf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    /// <summary>Set if the update creates the key with a time to live. Later changes in the same commit keep it.</summary>
    public TimeSpan? TimeToLive { get; init; }

    public string? Text => Bytes is { } bytes ? StrictUtf8.GetString(bytes.Span) : null;

    public static UpdatedValue Of(KeyValue? found) => new(found?.Value, KeepsLease: true);

    /// <summary>The result of writing a value.</summary>
    /// <param name="timeToLive">Applies only if the key does not exist.</param>
    public UpdatedValue Put(ReadOnlyMemory<byte> bytes, TimeSpan? timeToLive) =>
        this with { Bytes = bytes, TimeToLive = Bytes is null ? timeToLive : TimeToLive };

    /// <summary>The operation that turns what was read into this value; null if nothing changes.</summary>
    public Operation? WriteOf(ReadOnlyMemory<byte> key, KeyValue? found) => (found, Bytes) switch
    {
        (null, null) => null,
        (_, { } bytes) when TimeToLive is { } timeToLive => ExpiringOperation.Of(new PutOperation(key, bytes), timeToLive),
        (null, { } bytes) => new PutOperation(key, bytes),
        (_, null) => new DeleteOperation(KeyRange.Single(key)),
        (_, { } bytes) when Content.Same(found.Value, bytes) && (KeepsLease || found.Lease == 0) => null,
        (_, { } bytes) => new PutOperation(key, bytes, IgnoreLease: KeepsLease),
    };
}
