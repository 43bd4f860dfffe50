using Lutra.Abstractions.Streams;
using Lutra.Server.Transport.Http2.Hpack;

namespace Lutra.Server.Transport.Http2.AspNet;

/// <summary>The body of a stream as ASP.NET Core reads it. As in Kestrel, it cannot be read synchronously.</summary>
internal sealed class AspNetRequestBody(Http2Stream stream, AspNetResponse response) : UnseekableStream
{
    private static readonly HeaderField[] Continue = [new(":status", "100")];

    private bool hasBegun;

    public override bool CanRead => true;

    public override bool CanWrite => false;

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (!hasBegun)
            Begin();
        var count = Math.Min(buffer.Length, await stream.Body.WaitAsync(1, cancellationToken));
        stream.Body.Read(buffer.Span[..count]);
        return count;
    }

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override void Flush()
    {
    }

    private void Begin()
    {
        hasBegun = true;
        if (response.HasStarted || !"100-continue".Equals(stream.Head.Find("expect"), StringComparison.OrdinalIgnoreCase))
            return;
        lock (stream.Connection.Gate)
        {
            if (!stream.IsClosed)
                stream.Connection.Output.WriteHeaders(stream.Id, Continue, isLast: false);
        }
    }
}
