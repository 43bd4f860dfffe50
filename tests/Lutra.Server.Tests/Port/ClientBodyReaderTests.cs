using System.Buffers;
using System.IO.Pipelines;
using Lutra.Node.Admission;
using Lutra.Server.Transport.Port;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Lutra.Server.Tests.Port;

public sealed class ClientBodyReaderTests
{
    [Fact]
    public async Task A_reset_stream_is_a_connection_reset_in_every_call()
    {
        var reset = new IOException("The client reset the request stream.");
        var body = new ClientBodyReader(new FailingReader(reset));
        Assert.Same(reset, Assert.Throws<ConnectionResetException>(() => body.TryRead(out _)).InnerException);
        Assert.Same(reset, (await Assert.ThrowsAsync<ConnectionResetException>(() => body.ReadAsync(CancellationToken.None).AsTask())).InnerException);
        Assert.Same(reset, Assert.Throws<ConnectionResetException>(() => body.AdvanceTo(default)).InnerException);
        Assert.Same(reset, Assert.Throws<ConnectionResetException>(() => body.AdvanceTo(default, default)).InnerException);
    }

    [Fact]
    public void Kestrels_refusals_pass_unchanged()
    {
        var refusal = new BadHttpRequestException("Request body too large.", StatusCodes.Status413PayloadTooLarge);
        Assert.Same(refusal, Assert.Throws<BadHttpRequestException>(() => new ClientBodyReader(new FailingReader(refusal)).TryRead(out _)));
        var reset = new ConnectionResetException("Connection reset by peer");
        Assert.Same(reset, Assert.Throws<ConnectionResetException>(() => new ClientBodyReader(new FailingReader(reset)).TryRead(out _)));
    }

    [Fact]
    public async Task Bytes_pass_unchanged()
    {
        var pipe = new Pipe();
        var body = new ClientBodyReader(pipe.Reader);
        Assert.False(body.TryRead(out _));
        await pipe.Writer.WriteAsync("otter"u8.ToArray());
        var read = await body.ReadAsync(CancellationToken.None);
        Assert.Equal("otter"u8.ToArray(), read.Buffer.ToArray());
        body.AdvanceTo(read.Buffer.GetPosition(2), read.Buffer.End);
        await pipe.Writer.CompleteAsync();
        Assert.True(body.TryRead(out read));
        Assert.Equal("ter"u8.ToArray(), read.Buffer.ToArray());
        Assert.True(read.IsCompleted);
    }

    [Theory]
    [InlineData(true, 5, false)]
    [InlineData(true, 2, true)]
    [InlineData(true, null, true)]
    [InlineData(false, 2, false)]
    public async Task A_connection_is_closed_if_its_read_is_left_open(bool isWhole, int? consumedBytes, bool closes)
    {
        var (pipe, connection, http) = (new Pipe(), new Lifetime(), new DefaultHttpContext());
        http.Request.Protocol = HttpProtocol.Http11;
        http.Features.Set<IRequestBodyPipeFeature>(new BodyPipe(pipe.Reader));
        http.Features.Set<IConnectionLifetimeNotificationFeature>(connection);
        await pipe.Writer.WriteAsync("otter"u8.ToArray());
        if (isWhole)
            await pipe.Writer.CompleteAsync();

        using (var body = new ClientBodyReader(http, new ClientAccounts(new LutraNodeOptions()).Embedded, sizeBytesMax: 5))
        {
            var read = await body.ReadAsync(CancellationToken.None);
            if (consumedBytes is { } count)
                body.AdvanceTo(read.Buffer.GetPosition(count));
        }

        Assert.Equal(closes, connection.IsClosing);
    }

    private sealed record BodyPipe(PipeReader Reader) : IRequestBodyPipeFeature;

    private sealed class Lifetime : IConnectionLifetimeNotificationFeature
    {
        public CancellationToken ConnectionClosedRequested { get; set; }

        public bool IsClosing { get; private set; }

        public void RequestClose() => IsClosing = true;
    }

    private sealed class FailingReader(IOException failure) : PipeReader
    {
        public override bool TryRead(out ReadResult result) => throw failure;

        public override ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default) => ValueTask.FromException<ReadResult>(failure);

        public override void AdvanceTo(SequencePosition consumed) => throw failure;

        public override void AdvanceTo(SequencePosition consumed, SequencePosition examined) => throw failure;

        public override void CancelPendingRead() => throw failure;

        public override void Complete(Exception? exception = null) => throw failure;
    }
}
