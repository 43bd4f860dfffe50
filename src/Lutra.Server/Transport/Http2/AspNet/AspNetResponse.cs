using System.Globalization;
using System.IO.Pipelines;
using Lutra.Server.Transport.Http2.Hpack;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Lutra.Server.Transport.Http2.AspNet;

/// <summary>The response of a stream as ASP.NET Core writes it.</summary>
internal sealed class AspNetResponse : HttpResponseFeature, IHttpResponseBodyFeature
{
    private static readonly HeaderField Ok = new(":status", "200") { IsShared = true };
    private static DateField lastDate = new(DateTimeOffset.UnixEpoch);

    private readonly Http2Stream stream;
    private readonly SegmentedBuffer unsent = new();
    private readonly Stack<(Func<object, Task> Run, object State)> starting = new();
    private readonly Stack<(Func<object, Task> Run, object State)> completed = new();
    private bool hasStarted;

    public AspNetResponse(Http2Stream stream) => (this.stream, Writer) = (stream, new BodyWriter(this));

    public override bool HasStarted => hasStarted;

    public PipeWriter Writer { get; }

    public Stream Stream => field ??= Writer.AsStream(leaveOpen: true);

    public override void OnStarting(Func<object, Task> callback, object state) => starting.Push((callback, state));

    public override void OnCompleted(Func<object, Task> callback, object state) => completed.Push((callback, state));

    public async Task StartAsync(CancellationToken cancellationToken = default) => await Writer.FlushAsync(cancellationToken);

    public Task SendFileAsync(string path, long offset, long? count, CancellationToken cancellationToken = default) =>
        SendFileFallback.SendFileAsync(Stream, path, offset, count, cancellationToken);

    public void DisableBuffering()
    {
    }

    Task IHttpResponseBodyFeature.CompleteAsync() => EndAsync();

    public async Task EndAsync() => stream.End(await TakeHeadersAsync(), TakeBody());

    /// <summary>Runs what the pipeline has registered for the end of the request, however it has ended.</summary>
    public async Task CleanUpAsync()
    {
        unsent.Clear();
        while (completed.TryPop(out var callback))
            await callback.Run(callback.State);
    }

    private SegmentedBuffer TakeBody()
    {
        if (HttpMethods.IsHead(stream.Head.Method))
            unsent.Clear();
        return unsent;
    }

    private async ValueTask<HeaderField[]?> TakeHeadersAsync()
    {
        if (hasStarted)
            return null;
        while (starting.TryPop(out var callback))
            await callback.Run(callback.State);
        hasStarted = true;
        var date = Volatile.Read(ref lastDate);
        if (TimeProvider.System.GetUtcNow() is var now && now.ToUnixTimeSeconds() != date.Second)
            Volatile.Write(ref lastDate, date = new DateField(now));
        var status = StatusCode == StatusCodes.Status200OK ? Ok : new(":status", StatusCode.ToString(CultureInfo.InvariantCulture));
        var fields = new List<HeaderField>(2 + Headers.Count) { status, date.Field };
        foreach (var (name, values) in Headers)
        {
            foreach (var value in values)
            {
                // Fields that HTTP/2 forbids, such as Connection, are left out.
                if (new HeaderField(name.ToLowerInvariant(), value ?? "") is { IsValid: true } field)
                    fields.Add(field);
            }
        }

        return [.. fields];
    }

    private sealed class DateField(DateTimeOffset time)
    {
        public long Second { get; } = time.ToUnixTimeSeconds();

        public HeaderField Field { get; } = new("date", time.ToString("r", CultureInfo.InvariantCulture));
    }

    private sealed class BodyWriter(AspNetResponse response) : PipeWriter
    {
        public override bool CanGetUnflushedBytes => true;

        public override long UnflushedBytes => response.unsent.Length;

        public override Memory<byte> GetMemory(int sizeHint = 0) => response.unsent.GetMemory(sizeHint);

        public override Span<byte> GetSpan(int sizeHint = 0) => response.unsent.GetSpan(sizeHint);

        public override void Advance(int bytes) => response.unsent.Advance(bytes);

        public override async ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default)
        {
            cancellationToken.ThrowIfCancellationRequested();
            return new(isCanceled: false, isCompleted: !await response.stream.SendAsync(await response.TakeHeadersAsync(), response.TakeBody(), cancellationToken));
        }

        public override void CancelPendingFlush() => response.stream.Abort();

        public override void Complete(Exception? exception = null)
        {
            if (exception is not null)
                response.stream.Abort();
        }
    }
}
