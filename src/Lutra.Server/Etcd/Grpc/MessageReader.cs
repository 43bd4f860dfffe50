namespace Lutra.Server.Etcd.Grpc;

/// <summary>The messages that the client sends in one call, independent of the transport.</summary>
internal abstract class MessageReader
{
    /// <summary>The last message; valid until the next read.</summary>
    public ReadOnlyMemory<byte> Message { get; protected set; }

    /// <summary>Waits for the next message. Returns false when the client has completed its side.</summary>
    public abstract ValueTask<bool> ReadAsync(CancellationToken cancellationToken);

    /// <summary>Frees the memory of the last message.</summary>
    public virtual void Release() => Message = default;
}
