using System.Buffers;
using Lutra.Server.Results;

namespace Lutra.Server.Etcd.Grpc;

/// <summary>The messages that the client receives in one call, independent of the transport. It may be flushed within a message.</summary>
internal abstract class MessageWriter : ResponseOutput
{
    /// <summary>Starts a message; the caller then writes exactly <paramref name="sizeBytes"/> bytes.</summary>
    public abstract IBufferWriter<byte> Begin(int sizeBytes);
}
