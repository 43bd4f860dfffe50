using Lutra.Storage.Tables.Reading;

namespace Lutra.Storage.Tests.Tables;

public sealed class BlockMemoryTests
{
    private const int Capacity = 64 * 1024;

    [Fact]
    public void The_memory_of_a_block_goes_to_the_next_one_of_about_its_size()
    {
        var memory = new BlockMemory(Capacity);
        var first = memory.TryRent(8000)!;
        var address = AddressOf(first);
        memory.Return(first);
        Assert.Throws<ObjectDisposedException>(() => first.GetSpan().Length);

        var second = memory.TryRent(8100)!;
        Assert.Equal(address, AddressOf(second));
        Assert.Equal(8100, second.GetSpan().Length);
        memory.Return(second);
        memory.FreeUnused();
    }

    [Fact]
    public void Blocks_of_all_sizes_together_stay_within_the_capacity()
    {
        var memory = new BlockMemory(Capacity);
        var random = new Random(1);
        var rented = new Queue<NativeBuffer>();
        for (var i = 0; i < 10_000; i++)
        {
            if (memory.TryRent(random.Next(1, Capacity / 4)) is { } buffer)
                rented.Enqueue(buffer);
            else
                memory.Return(rented.Dequeue());
            Assert.Equal(rented.Sum(each => (long)BlockMemory.Reserved(each.SizeBytes)), memory.UsedBytes);
            Assert.InRange(memory.UsedBytes + memory.UnusedBytes, 0, Capacity);
        }
        while (rented.TryDequeue(out var last))
            memory.Return(last);
        memory.FreeUnused();
        Assert.Equal(0, memory.UsedBytes + memory.UnusedBytes);
    }

    [Fact]
    public void The_memory_of_sizes_that_no_longer_occur_is_given_back()
    {
        var memory = new BlockMemory(capacityBytes: 1 << 30);
        for (var sizeBytes = 16 << 10; sizeBytes < 400 << 10; sizeBytes += 1 << 10)
        {
            memory.Return(memory.TryRent(sizeBytes)!);
            Assert.InRange(memory.UnusedBytes, 0, 17 << 20);
        }

        memory.FreeUnused();
    }

    [Fact]
    public void The_memory_of_many_evicted_blocks_is_kept_beside_a_block_of_a_new_size()
    {
        var memory = new BlockMemory(capacityBytes: 1 << 30);
        Enumerable.Range(0, 64).Select(_ => memory.TryRent(1 << 20)!).ToList().ForEach(memory.Return);
        memory.Return(memory.TryRent(1 << 10)!);
        Assert.Equal((64 << 20) + (1 << 10), memory.UnusedBytes);
        memory.FreeUnused();
    }

    private static unsafe nint AddressOf(NativeBuffer buffer)
    {
        using var pin = buffer.Pin();
        return (nint)pin.Pointer;
    }
}
