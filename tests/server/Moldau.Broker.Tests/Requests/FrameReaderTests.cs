using System.Buffers.Binary;
using System.Net;
using Moldau.Broker.Requests.Connections;
using Moldau.Protocol;
using Moldau.Runtime;

namespace Moldau.Broker.Tests.Requests;

/// <summary>Frames are read correctly wherever the network splits them, also while a buffer is replaced by a larger one.</summary>
public sealed class FrameReaderTests
{
    private const int Frames = 400,
        FrameBytesMax = 100_000;

    [Theory]
    [InlineData(1, 200, 50)]
    [InlineData(2, 600, 700)]
    [InlineData(3, 3_000, 513)]
    [InlineData(4, 3_000, 100_000)]
    [InlineData(5, 60_000, 20_000)]
    public async Task Frames_are_read_however_the_network_splits_them(int seed, int frameBytesMax, int pieceBytesMax)
    {
        var random = new Random(seed);
        byte[][] sent = [.. Enumerable.Range(0, Frames).Select(_ => Frame(random, random.Next(frameBytesMax)))];
        var pool = new BufferPool();
        using var reader = new FrameReader(new SplitConnection([.. sent.SelectMany(WithSize)], random, pieceBytesMax), pool);
        int next = 0;
        while (await reader.FillAsync())
        {
            while (reader.TryTake(FrameBytesMax, out ReadOnlyMemory<byte> frame))
                Assert.Equal(sent[next++], frame.ToArray());
            if (random.Next(3) == 0)
                reader.ReleaseIfEmpty();
        }

        Assert.Equal((Frames, true), (next, reader.IsEmpty));
    }

    [Fact]
    public async Task After_a_spurious_wake_up_no_buffer_is_held()
    {
        var pool = new BufferPool();
        using var reader = new FrameReader(
            new SplitConnection([0, 0, 0, 0], new Random(6), 1, spuriousWakeUps: 3, () => Assert.NotEqual(0, pool.IdleBytes)),
            pool
        );
        Assert.True(await reader.FillAsync());
        Assert.False(reader.IsEmpty);
    }

    [Theory]
    [InlineData(2_000_000)]
    [InlineData(100_000_000)]
    public async Task The_buffer_grows_with_the_bytes_that_arrive_and_not_with_the_announced_size(int announced)
    {
        byte[] sent = new byte[3_000_000];
        BinaryPrimitives.WriteInt32BigEndian(sent, announced);
        // Four bytes at first, then as much as there is room for.
        var connection = new SplitConnection(sent, new Random(7), int.MaxValue) { FirstBytes = 4 };
        using var reader = new FrameReader(connection, new BufferPool());
        int receives = 0;
        for (; reader.ReceivedBytes < 2_000_000; receives++)
        {
            long before = reader.ReceivedBytes;
            Assert.True(await reader.FillAsync());
            Assert.InRange(connection.LastRoom, 1, Math.Max(Limits.ReceiveBufferBytes, 8 * before));
        }

        Assert.InRange(receives, 2, 8);
    }

    /// <summary>TLS delivers one or two records at a time.</summary>
    [Fact]
    public async Task A_large_frame_that_arrives_in_small_pieces_is_copied_only_a_few_times()
    {
        const int size = 20_000_000;
        var connection = new SplitConnection(WithSize(new byte[size]), new Random(8), 16_384);
        using var reader = new FrameReader(connection, new BufferPool());
        int replaced = 0;
        for (long room = 0; await reader.FillAsync() && !reader.TryTake(size, out _); room = connection.LastRoom)
        {
            if (connection.LastRoom > room)
                replaced++;
        }

        Assert.Equal(size + sizeof(int), reader.ReceivedBytes);
        Assert.InRange(replaced, 1, 12);
    }

    private static byte[] Frame(Random random, int bytes)
    {
        byte[] frame = new byte[bytes];
        random.NextBytes(frame);
        return frame;
    }

    private static byte[] WithSize(byte[] frame)
    {
        byte[] sized = new byte[sizeof(int) + frame.Length];
        BinaryPrimitives.WriteInt32BigEndian(sized, frame.Length);
        frame.CopyTo(sized, sizeof(int));
        return sized;
    }

    private sealed class SplitConnection(
        byte[] bytes,
        Random random,
        int pieceBytesMax,
        int spuriousWakeUps = 0,
        Action? whenWaitingAgain = null
    ) : IConnection
    {
        private int given;
        private int wakeUps;

        /// <summary>Gets the bytes of the first receive; 0: any number.</summary>
        public int FirstBytes { get; init; }

        /// <summary>Gets the free bytes of the buffer at the last receive.</summary>
        public int LastRoom { get; private set; }

        public EndPoint Remote { get; } = new IPEndPoint(IPAddress.Loopback, 1);

        public EndPoint Local { get; } = new IPEndPoint(IPAddress.Loopback, 2);

        public ValueTask WaitReadableAsync(CancellationToken cancellation)
        {
            if (wakeUps > 0)
                whenWaitingAgain?.Invoke();
            return ValueTask.CompletedTask;
        }

        public ValueTask<int> ReceiveIfAnyAsync(PooledBuffer target, CancellationToken cancellation) =>
            wakeUps++ < spuriousWakeUps ? ValueTask.FromResult(-1) : ReceiveAsync(target.Memory, cancellation);

        public ValueTask<int> ReceiveAsync(Memory<byte> target, CancellationToken cancellation)
        {
            Assert.NotEqual(0, target.Length);
            LastRoom = target.Length;
            int piece = given == 0 && FirstBytes > 0 ? FirstBytes : 1 + random.Next(pieceBytesMax);
            int count = Math.Min(Math.Min(target.Length, bytes.Length - given), piece);
            bytes.AsMemory(given, count).CopyTo(target);
            given += count;
            return ValueTask.FromResult(count);
        }

        public ValueTask SendAsync(IReadOnlyList<WireSegment> segments, CancellationToken cancellation) =>
            throw new NotSupportedException();

        public void Abort() { }

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }
}
