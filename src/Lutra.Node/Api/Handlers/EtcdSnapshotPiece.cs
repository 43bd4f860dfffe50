namespace Lutra.Node.Api.Handlers;

/// <summary>A piece of a snapshot in etcd's format.</summary>
/// <param name="Bytes">Valid until the next piece.</param>
/// <param name="LeftBytes">The size of the rest of the image, without the final hash.</param>
internal readonly record struct EtcdSnapshotPiece(ReadOnlyMemory<byte> Bytes, long LeftBytes);
