namespace Lutra.Keyspace.Layout;

/// <summary>Whether a key is attached to a lease: one byte.</summary>
internal static class AttachmentRecord
{
    public const byte Attached = 1, Detached = 2;

    public static ReadOnlyMemory<byte> AttachedBytes { get; } = new[] { Attached };

    public static bool IsAttached(ReadOnlySpan<byte> value) => value is [Attached];

    public static bool IsDetached(ReadOnlySpan<byte> value) => value is [Detached];
}
