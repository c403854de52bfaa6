using Moldau.Protocol;

namespace Moldau.Runtime.Tests;

public sealed class BufferPoolTests
{
    private readonly BufferPool pool = new();

    [Fact]
    public void Returning_a_buffer_twice_breaks_an_invariant()
    {
        PooledBuffer buffer = pool.Rent(100);
        buffer.Dispose();
        Assert.Throws<InvariantViolationException>(buffer.Dispose);
    }

    [Theory]
    [InlineData(0, 4096)]
    [InlineData(1, 4096)]
    [InlineData(4096, 4096)]
    [InlineData(4097, 8192)]
    [InlineData(100_000, 131_072)]
    [InlineData(2 * 1024 * 1024, 2 * 1024 * 1024)]
    [InlineData(2 * 1024 * 1024 + 1, 2 * 1024 * 1024 + 1)]
    public void A_buffer_has_the_smallest_size_class_that_fits(int asked, int expected) =>
        Assert.Equal(expected, pool.Rent(asked).Capacity);

    [Fact]
    public void The_buffer_returned_last_is_rented_first()
    {
        PooledBuffer first = pool.Rent(10),
            second = pool.Rent(10);
        first.Dispose();
        second.Dispose();
        Assert.Same(second, pool.Rent(10));
        Assert.Same(first, pool.Rent(10));
    }

    [Fact]
    public void A_size_class_keeps_a_limited_number_of_idle_bytes()
    {
        PooledBuffer[] rented = [.. Enumerable.Range(0, 12).Select(_ => pool.Rent(TransportLimits.LargestBufferBytes))];
        foreach (PooledBuffer buffer in rented)
            buffer.Dispose();
        Assert.Equal(TransportLimits.IdleBytesPerClass, pool.IdleBytes);
    }

    [Fact]
    public void Idle_and_leased_buffers_of_all_sizes_together_stay_within_the_share()
    {
        var budget = new MemoryBudget(192 << 20);
        (BufferPool shared, MemoryShare share) = (budget.Buffers, budget.SocketBuffers);
        for (int round = 0; round < 2; round++)
        {
            for (int bytes = TransportLimits.LargestBufferBytes; bytes >= TransportLimits.SmallestBufferBytes; bytes /= 2)
                Enumerable.Repeat(bytes, (4 << 20) / bytes).Select(shared.Rent).ToList().ForEach(static buffer => buffer.Dispose());
            Assert.InRange(shared.IdleBytes, (share.Limit / 2) - TransportLimits.SmallestBufferBytes, share.Limit / 2);
            List<PooledBuffer> leased = [.. Enumerable.Range(0, 100).Select(_ => shared.RentUpTo(256 * 1024, 4096))];
            Assert.InRange(share.Used, share.Limit * 3 / 4, share.Limit);
            leased.ForEach(static buffer => buffer.Dispose());
            shared.Trim();
            shared.Trim();
            Assert.Equal(0, share.Used);
        }
    }

    [Fact]
    public void Idle_large_buffers_leave_room_for_small_ones()
    {
        var bounded = new BufferPool(new MemoryShare("test", 8 << 20));
        foreach (int bytes in (int[])[2 << 20, 1 << 20, 1 << 19, 1 << 18])
            Enumerable.Repeat(bytes, 4).Select(bounded.Rent).ToList().ForEach(static buffer => buffer.Dispose());
        PooledBuffer small = bounded.Rent(16 * 1024);
        small.Dispose();
        Assert.Same(small, bounded.Rent(16 * 1024));
    }

    [Fact]
    public void A_buffer_larger_than_every_class_is_not_kept()
    {
        pool.Rent(TransportLimits.LargestBufferBytes + 1).Dispose();
        Assert.Equal(0, pool.IdleBytes);
    }

    [Fact]
    public void Trimming_drops_buffers_not_used_since_the_last_call_and_keeps_the_others()
    {
        PooledBuffer[] burst = [.. Enumerable.Range(0, 8).Select(_ => pool.Rent(4096))];
        foreach (PooledBuffer buffer in burst)
            buffer.Dispose();
        pool.Trim();
        for (int i = 0; i < 5; i++)
        {
            PooledBuffer one = pool.Rent(4096),
                two = pool.Rent(4096);
            one.Dispose();
            two.Dispose();
        }

        pool.Trim();
        Assert.Equal(2 * 4096, pool.IdleBytes);
        pool.Trim();
        Assert.Equal(0, pool.IdleBytes);
    }
}
