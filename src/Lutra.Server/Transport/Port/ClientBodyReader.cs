using System.Buffers;
using System.IO.Pipelines;
using Lutra.Node.Admission;
using Lutra.Server.Transport.Http2;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;

namespace Lutra.Server.Transport.Port;

/// <summary>
/// Reads a request's body and reports a disconnected client always as <see cref="ConnectionResetException"/>. For a reset HTTP/2 stream
/// Kestrel throws a plain <see cref="IOException"/> from any call, possibly before it cancels the request. Memory for a large body is
/// reserved before more than its beginning is read.
/// </summary>
internal sealed class ClientBodyReader : PipeReader, IDisposable
{
    private readonly PipeReader body;
    private readonly HttpContext? http;
    private readonly ClientAccount? client;
    private readonly long sizeBytesMax;
    private IRequestBody? stream;
    private Reservation? reserved;
    private long keptBytes;

    // What is left of a body that has arrived in full.
    private ReadOnlySequence<byte> rest;
    private volatile bool isReading;
    private volatile bool isTooSlow;

    /// <summary>Reads without reserving memory.</summary>
    public ClientBodyReader(PipeReader body) => this.body = body;

    /// <param name="sizeBytesMax">Reserved for a large body that does not announce its size.</param>
    public ClientBodyReader(HttpContext http, ClientAccount client, long sizeBytesMax)
        : this(http.Request.BodyReader)
    {
        (this.http, this.client, this.sizeBytesMax) = (http, client, sizeBytesMax);
        keptBytes = http.Request.ContentLength ?? 0;
        http.Response.RegisterForDispose(this);
    }

    private bool NeedsMemory => keptBytes > AdmissionLimits.SmallBytes && reserved is null && client is not null;

    /// <summary>Called when a part of the body is no longer in use; otherwise its memory is released with the response.</summary>
    public void Release()
    {
        stream?.Expect(0);
        reserved?.Dispose();
        reserved = null;
    }

    /// <summary>Called when a stream ends, which may be before its last message. It keeps the connection usable.</summary>
    public void DiscardRest()
    {
        if (!isReading && !rest.IsEmpty && TryRead(out var read))
            AdvanceTo(read.Buffer.End);
    }

    public override bool TryRead(out ReadResult result)
    {
        result = default;
        if (NeedsMemory)
            return false;
        try
        {
            isReading = true;
            if (!body.TryRead(out result))
                return isReading = false;
            Received(result, CancellationToken.None);
            return true;
        }
        catch (IOException failure) when (failure is not ConnectionResetException)
        {
            throw Classify(failure);
        }
    }

    public override async ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default)
    {
        cancellationToken.ThrowIfCancellationRequested();
        if (NeedsMemory)
            await ReserveAsync(client!, http!, cancellationToken);
        try
        {
            // After a read that was cancelled by its token, Kestrel fails to read the rest of the body.
            isReading = true;
            using var cancelling = cancellationToken.UnsafeRegister(static reader => ((PipeReader)reader!).CancelPendingRead(), this);
            var result = await body.ReadAsync(CancellationToken.None);
            Received(result, cancellationToken);
            return result;
        }
        catch (IOException failure) when (failure is not ConnectionResetException)
        {
            throw Classify(failure);
        }
    }

    public override void AdvanceTo(SequencePosition consumed) => AdvanceTo(consumed, consumed);

    public override void AdvanceTo(SequencePosition consumed, SequencePosition examined)
    {
        if (consumed.Equals(examined))
        {
            keptBytes = 0;
            reserved?.EndTransfer();
        }

        if (!rest.IsEmpty)
            rest = rest.Slice(consumed) is { IsEmpty: false } left ? left : default;
        try
        {
            body.AdvanceTo(consumed, examined);
            isReading = false;
        }
        catch (IOException failure) when (failure is not ConnectionResetException)
        {
            throw Classify(failure);
        }
    }

    public override void CancelPendingRead()
    {
        try
        {
            body.CancelPendingRead();
        }
        catch (Exception aborted) when (aborted is OperationCanceledException or IOException)
        {
            // That ends the read too.
        }
    }

    public override void Complete(Exception? exception = null) => body.Complete(exception);

    public void Dispose()
    {
        Release();

        // The client has gone, and Kestrel's read of the connection is still open. It would log a stack trace at the next request.
        if (http is not null && (isReading || !rest.IsEmpty) && HttpProtocol.IsHttp11(http.Request.Protocol))
            http.Features.Get<IConnectionLifetimeNotificationFeature>()?.RequestClose();
    }

    private async ValueTask ReserveAsync(ClientAccount account, HttpContext request, CancellationToken cancellationToken)
    {
        // The beginning of the body arrives while it waits. An HTTP/2 stream is charged for that already.
        stream = request.Features.Get<IRequestBody>();
        var unreadBytes = stream is null ? account.Accounts.Limits.ReadBufferBytes + AdmissionLimits.CallBytes : 0;
        account.Charge(unreadBytes);
        try
        {
            var length = (int)Math.Min(request.Request.ContentLength ?? sizeBytesMax, sizeBytesMax);
            reserved = await (stream?.AdmitAsync(account, length, length, cancellationToken) ?? account.ReserveRequestAsync(length, cancellationToken));
            reserved.BeginTransfer(StopWaiting);
        }
        finally
        {
            account.Release(unreadBytes);
        }
    }

    private void StopWaiting()
    {
        isTooSlow = true;
        if (isReading)
            CancelPendingRead();
        else
            http!.Abort();
    }

    private void Received(ReadResult result, CancellationToken cancellationToken)
    {
        keptBytes = result.Buffer.Length;
        rest = result.IsCompleted ? result.Buffer : default;
        if (result.IsCompleted || !(isTooSlow || cancellationToken.IsCancellationRequested))
            return;
        AdvanceTo(result.Buffer.End);
        Release();
        cancellationToken.ThrowIfCancellationRequested();
        throw ClientAccount.TooSlow();
    }

    private IOException Classify(IOException failure)
    {
        // Kestrel reports a chunk size that overflows as a plain IOException too.
        if (failure is not (BadHttpRequestException or { InnerException: OverflowException }))
            return new ConnectionResetException(failure.Message, failure);

        // Kestrel closes the connection after a malformed body, but announces that only in responses of its own.
        if (http is { Response.HasStarted: false } && HttpProtocol.IsHttp11(http.Request.Protocol))
            http.Response.Headers.Connection = "close";
        return failure as BadHttpRequestException ?? new BadHttpRequestException(failure.Message, failure);
    }
}
