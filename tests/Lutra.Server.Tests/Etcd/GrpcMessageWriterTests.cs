using Lutra.Server.Etcd.Grpc;

namespace Lutra.Server.Tests.Etcd;

public sealed class GrpcMessageWriterTests
{
    // Thousands of watchers of one key begin their messages at once, and then wait for their turns.
    [Fact]
    public void A_large_message_takes_no_memory_before_it_is_written()
    {
        const int Calls = 1000;
        var before = GC.GetAllocatedBytesForCurrentThread();
        for (var call = 0; call < Calls; call++)
            new GrpcMessageWriter(stream: null!, headers: [], counters: null).Begin(100_000);
        Assert.InRange((GC.GetAllocatedBytesForCurrentThread() - before) / Calls, 0, 1024);
    }
}
