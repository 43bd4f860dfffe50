using System.Buffers;
using Lutra.Server.Calls.Results;
using Lutra.Server.Transport.Http2;
using Microsoft.AspNetCore.Http;

namespace Lutra.Server.Rest.Replies;

/// <summary>The body of a response. Until its first flush a failure can still change the status, and a body without one gets its length.</summary>
internal sealed class RestOutput(HttpResponse response, string contentType) : ResponseOutput
{
    public SegmentedBuffer Body { get; } = new();

    /// <summary>Writes a whole body, with its length.</summary>
    public static void Send(HttpResponse target, string mediaType, ReadOnlySpan<byte> body)
    {
        target.ContentType = mediaType;
        target.ContentLength = body.Length;
        target.BodyWriter.Write(body);
    }

    public override async ValueTask<bool> FlushAsync(CancellationToken cancellationToken)
    {
        // The response may have no length now, so the call finds its size here.
        response.HttpContext.Features.Set(this);
        MoveBody();
        return !(await response.BodyWriter.FlushAsync(cancellationToken)).IsCompleted;
    }

    public override void EndResult()
    {
        if (!response.HasStarted)
            response.ContentLength = Body.Length;
        MoveBody();
    }

    public override void Abort() => response.HttpContext.Abort();

    private void MoveBody()
    {
        if (!response.HasStarted)
            response.ContentType = contentType;
        SentBytes += Body.Length;
        Body.MoveTo(response.BodyWriter);
    }
}
