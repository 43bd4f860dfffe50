using System.Buffers;
using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using Lutra.Server.Transport.Sockets;
using Microsoft.AspNetCore.Connections;

namespace Lutra.Server.Tests.Port;

/// <summary>A client's connection below TLS and HTTP.</summary>
public sealed class ClientSocketTests : IAsyncLifetime
{
    private const int UnreadBytesMax = 16 * 1024;

    // More than the kernel buffers.
    private const int ManyBytes = 32 * 1024 * 1024;

    private readonly Socket client = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
    private ConnectionContext server = null!;

    private PipeReader Input => server.Transport.Input;

    private SocketWriter Output => server.Features.Get<SocketWriter>()!;

    public async ValueTask InitializeAsync()
    {
        using var listening = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        listening.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        listening.Listen();
        await using var listener = new ClientListener(listening, MemoryPool<byte>.Shared, UnreadBytesMax);
        await client.ConnectAsync(listener.EndPoint);
        server = (await listener.AcceptAsync())!;
        var next = listener.AcceptAsync();
        await listener.UnbindAsync();
        Assert.Null(await next);
    }

    public async ValueTask DisposeAsync()
    {
        client.Dispose();
        await server.DisposeAsync();
    }

    [Fact]
    public async Task What_was_written_is_sent_before_the_connection_closes()
    {
        var bytes = Incompressible.Bytes(ManyBytes);
        Output.Write(bytes);
        var closing = server.DisposeAsync();
        using var received = new MemoryStream();
        await using var stream = new NetworkStream(client);
        await stream.CopyToAsync(received);
        await closing;
        Assert.True(bytes.AsSpan().SequenceEqual(received.ToArray()));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task An_idle_connection_does_not_keep_what_it_has_sent(int segments)
    {
        const int SegmentBytes = 128 * 1024;
        using var memory = new TrackedPool();
        using var sending = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        using var listening = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        listening.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        listening.Listen();
        await sending.ConnectAsync(listening.LocalEndPoint!);
        await using var received = new NetworkStream(await listening.AcceptAsync(), ownsSocket: true);
        var writer = new SocketWriter(memory);
        var running = writer.RunAsync(sending);

        for (var at = 0; at < segments; at++)
            writer.Advance(writer.GetMemory(SegmentBytes).Length);
        await Task.WhenAll(writer.FlushAsync().AsTask(), received.ReadExactlyAsync(new byte[segments * SegmentBytes]).AsTask());
        await Poll.UntilAsync(memory.AreAllCollected);
        writer.Stop();
        await running;
    }

    [Fact]
    public async Task Long_requests_and_the_end_arrive_after_many_short_requests()
    {
        await using var input = Input.AsStream(leaveOpen: true);
        int[] shortOnes = [.. Enumerable.Range(100, 20)];
        int[] sizes = [.. shortOnes, 511, 512, .. shortOnes, 513, .. shortOnes, 10_000, .. shortOnes];
        foreach (var size in sizes)
        {
            var sent = Incompressible.Bytes(size);
            var received = new byte[size];
            await client.SendAsync(sent.AsMemory());
            await input.ReadExactlyAsync(received);
            Assert.Equal(sent, received);
        }

        client.Shutdown(SocketShutdown.Send);
        Assert.Equal(0, await input.ReadAsync(new byte[1]));
    }

    [Fact]
    public async Task Receiving_pauses_at_the_limit_and_loses_nothing()
    {
        var bytes = Incompressible.Bytes(1024 * 1024);
        var sending = client.SendAsync(bytes.AsMemory());
        for (var at = 0; at < bytes.Length;)
        {
            var read = (await Input.ReadAsync()).Buffer;
            await Task.Yield();
            Assert.InRange(read.Length, 1, UnreadBytesMax);
            Assert.True(bytes.AsSpan(at, (int)read.Length).SequenceEqual(read.ToArray()));
            at += (int)read.Length;
            Input.AdvanceTo(read.End);
        }

        Assert.Equal(bytes.Length, await sending);
    }

    [Fact]
    public async Task A_client_that_closes_is_noticed_without_a_read()
    {
        client.Shutdown(SocketShutdown.Send);
        await Poll.UntilAsync(() => server.ConnectionClosed.IsCancellationRequested);
        Assert.True((await Input.ReadAsync()).IsCompleted);
    }

    [Fact]
    public async Task A_reset_ends_a_flush_that_waits_for_the_client()
    {
        Output.Write(new byte[ManyBytes]);
        var flushing = Output.SendNowAsync(Output);
        Assert.False(flushing.IsCompleted);
        client.Close(timeout: 0);
        Assert.True((await flushing).IsCompleted);
        await Poll.UntilAsync(() => server.ConnectionClosed.IsCancellationRequested);
    }

    [Fact]
    public async Task An_abort_ends_reading_and_flushing_and_resets_the_connection()
    {
        Output.Write(new byte[ManyBytes]);
        var (flushing, reading) = (Output.FlushAsync().AsTask(), Input.ReadAsync().AsTask());
        var reason = new ConnectionAbortedException("Test.");
        server.Abort(reason);
        Assert.Same(reason, await Assert.ThrowsAsync<ConnectionAbortedException>(() => reading));
        Assert.True((await flushing).IsCompleted);
        await using var stream = new NetworkStream(client);
        await Assert.ThrowsAsync<IOException>(() => stream.CopyToAsync(Stream.Null));
    }

    [Fact]
    public async Task An_abort_without_a_reason_closes_the_connection_in_order()
    {
        server.Abort(null!);
        Assert.Equal(0, await client.ReceiveAsync(new byte[1]));
    }

    [Fact]
    public async Task The_flushes_of_a_layer_above_do_not_wait_for_the_client()
    {
        // Like TLS, it writes and flushes each of its segments.
        var outer = PipeWriter.Create(Output.AsStream(leaveOpen: true));
        outer.Write(new byte[ManyBytes]);
        var flushing = Output.SendNowAsync(outer);
        Assert.Equal((0, false), (outer.UnflushedBytes, flushing.IsCompleted));
        await using var stream = new NetworkStream(client);
        await stream.ReadExactlyAsync(new byte[ManyBytes]);
        Assert.False((await flushing).IsCompleted);
    }

    [Fact]
    public async Task Only_a_flush_that_asks_for_it_runs_the_reader()
    {
        var handOver = new HandOver();
        var pipe = new Pipe(new PipeOptions(readerScheduler: handOver, useSynchronizationContext: false));
        var gate = new Lock();
        Assert.True(await RunsUnderLockAsync(() => handOver.FlushAsync(pipe.Writer).AsTask()));
        Assert.False(await RunsUnderLockAsync(() => pipe.Writer.FlushAsync().AsTask()));
        Assert.False(await RunsUnderLockAsync(pipe.Reader.CancelPendingRead));

        Task<bool> RunsUnderLockAsync(Action wake)
        {
            var reading = ReadAsync();
            pipe.Writer.Write("x"u8);
            lock (gate)
                wake();
            return reading.WaitAsync(TimeSpan.FromMinutes(2));
        }

        async Task<bool> ReadAsync()
        {
            pipe.Reader.AdvanceTo((await pipe.Reader.ReadAsync()).Buffer.End);
            return gate.IsHeldByCurrentThread;
        }
    }

    /// <summary>Gives out new arrays, and keeps none.</summary>
    private sealed class TrackedPool : MemoryPool<byte>
    {
        private readonly List<WeakReference> arrays = [];

        public override int MaxBufferSize => int.MaxValue;

        public override IMemoryOwner<byte> Rent(int minBufferSize = -1)
        {
            var array = new byte[minBufferSize];
            arrays.Add(new(array));
            return new Owner { Memory = array };
        }

        public bool AreAllCollected()
        {
            GC.Collect();
            return !arrays.Exists(array => array.IsAlive);
        }

        protected override void Dispose(bool disposing)
        {
        }

        private sealed class Owner : IMemoryOwner<byte>
        {
            public Memory<byte> Memory { get; set; }

            public void Dispose() => Memory = default;
        }
    }
}
