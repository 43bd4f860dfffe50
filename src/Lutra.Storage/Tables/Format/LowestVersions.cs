namespace Lutra.Storage.Tables.Format;

/// <summary>
/// The lowest version in a table for each first byte of a key, so that a reader of an old version skips the tables that were written since.
/// It is not stored: tables from before the start of the process are searched.
/// </summary>
internal sealed class LowestVersions
{
    private readonly ulong[] ofFirstByte = [.. Enumerable.Repeat(ulong.MaxValue, byte.MaxValue + 1)];

    public void Add(ReadOnlySpan<byte> key, ulong version) => Of(key) = Math.Min(Of(key), version);

    public bool AreAllAbove(ReadOnlySpan<byte> key, ulong version) => Of(key) > version;

    private ref ulong Of(ReadOnlySpan<byte> key) => ref ofFirstByte[key.IsEmpty ? 0 : key[0]];
}
