using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Microsoft.Win32.SafeHandles;
using Moldau.Protocol;

namespace Moldau.Runtime.Tests;

public sealed class SocketTransportTests : IDisposable
{
    private readonly SocketTransport transport = new();
    private readonly string path = Path.GetTempFileName();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose() => File.Delete(path);

    [Fact]
    public void A_port_cannot_be_bound_twice()
    {
        using IListener listener = transport.Listen("127.0.0.1", 0);
        IOException refused = Assert.Throws<IOException>(() => transport.Listen("127.0.0.1", listener.Local.Port));
        Assert.Contains("choose another port", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void An_address_of_another_machine_cannot_be_listened_on() => Assert.Throws<IOException>(() => transport.Listen("192.0.2.1", 0));

    [Fact]
    public async Task A_connection_to_a_port_without_a_listener_is_refused()
    {
        int port;
        using (IListener listener = transport.Listen("127.0.0.1", 0))
            port = listener.Local.Port;
        await Assert.ThrowsAsync<IOException>(async () => await transport.ConnectAsync("127.0.0.1", port, Token));
    }

    [Fact]
    public async Task A_port_can_be_bound_again_while_old_connections_are_in_TIME_WAIT()
    {
        IListener listener = transport.Listen("127.0.0.1", 0);
        (IConnection client, IConnection server) = await ConnectAsync(listener);
        await server.DisposeAsync();
        await client.DisposeAsync();
        listener.Dispose();
        using IListener again = transport.Listen("127.0.0.1", listener.Local.Port);
        Assert.Equal(listener.Local.Port, again.Local.Port);
    }

    [Fact]
    public async Task A_disposed_listener_accepts_no_connections()
    {
        IListener listener = transport.Listen("127.0.0.1", 0);
        ValueTask<IConnection?> accept = listener.AcceptAsync(Token);
        listener.Dispose();
        Assert.Null(await accept);
    }

    [Fact]
    public async Task Pending_and_later_calls_on_an_aborted_connection_fail()
    {
        using IListener listener = transport.Listen("127.0.0.1", 0);
        (IConnection client, IConnection server) = await ConnectAsync(listener);
        ValueTask wait = server.WaitReadableAsync(Token);
        server.Abort();
        await Assert.ThrowsAsync<IOException>(async () => await wait);
        await Assert.ThrowsAsync<IOException>(async () => await server.SendAsync([new WireSegment(new byte[1])], Token));
        await client.DisposeAsync();
    }

    [Fact]
    public async Task A_region_beyond_the_end_of_its_file_fails_the_send()
    {
        using IListener listener = transport.Listen("127.0.0.1", 0);
        (IConnection client, IConnection server) = await ConnectAsync(listener);
        using TestFile file = NewFile(100_000);
        await PrimeAsync(client, server);
        foreach (int length in new[] { 1_000, 50_000 })
        {
            await Assert.ThrowsAsync<EndOfStreamException>(async () =>
                await server.SendAsync([new WireSegment(new FileRegion(file, 99_990, length))], Token)
            );
        }

        server.Abort();
        client.Abort();
    }

    [Fact]
    public async Task A_small_send_buffer_blocks_a_large_send_until_the_client_reads()
    {
        using IListener listener = new SocketTransport { AcceptedSendBufferBytes = 8192 }.Listen("127.0.0.1", 0);
        (IConnection client, IConnection server) = await ConnectAsync(listener);
        await PrimeAsync(client, server);
        byte[] sent = new byte[1_000_000];
        Task send = server.SendAsync([new WireSegment(sent)], Token).AsTask();
        // With the system's default size the buffer would accept all of it at once.
        Assert.False(send.IsCompleted);
        Assert.Equal(sent, await ReceiveAsync(client, sent.Length));
        await send;
        await server.DisposeAsync();
        await client.DisposeAsync();
    }

    // Accepted and opened connections have different implementations.
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Segments_of_every_size_and_kind_arrive_in_order_byte_for_byte(bool isAccepted)
    {
        using IListener listener = transport.Listen("127.0.0.1", 0);
        (IConnection client, IConnection server) = await ConnectAsync(listener);
        using TestFile file = NewFile(6_000_000);
        using TestFile simulated = NewFile(6_000_000, hasHandle: false);
        if (!isAccepted)
            (client, server) = (server, client);
        await PrimeAsync(client, server);
        var random = new Random(5);
        for (int round = 0; round < 30; round++)
        {
            List<WireSegment> segments = [.. Enumerable.Range(0, random.Next(1, 40)).Select(_ => Any(random, file, simulated))];
            byte[] expected =
            [
                .. segments.SelectMany(segment => segment.Region is { } region ? region.ReadAll() : segment.Memory.ToArray()),
            ];
            Task send = server.SendAsync(segments, Token).AsTask();
            Assert.Equal(expected, await ReceiveAsync(client, expected.Length));
            await send;
        }

        await server.DisposeAsync();
        Assert.Equal(0, await client.ReceiveAsync(new byte[1], Token));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(5)]
    [InlineData(6)]
    public async Task The_last_bytes_and_the_end_of_the_stream_are_received_in_any_order_of_events(int atATime)
    {
        using IListener listener = transport.Listen("127.0.0.1", 0);
        for (int round = 0; round < 200; round++)
        {
            (IConnection client, IConnection server) = await ConnectAsync(listener);
            Task leaving = LeaveAsync(client);
            // In every other round both have arrived before the first wait.
            if (round % 2 == 0)
                await leaving;
            byte[] received = new byte[atATime];
            int count,
                all = 0;
            do
            {
                await server.WaitReadableAsync(Token);
                all += count = await server.ReceiveAsync(received, Token);
            } while (count > 0);
            Assert.Equal(5, all);
            await leaving;
            await server.DisposeAsync();
        }

        static async Task LeaveAsync(IConnection client)
        {
            await client.SendAsync([new WireSegment(new byte[5])], Token);
            await client.DisposeAsync();
        }
    }

    [Fact]
    public async Task A_connection_works_after_a_cancelled_wait()
    {
        using IListener listener = transport.Listen("127.0.0.1", 0);
        (IConnection client, IConnection server) = await ConnectAsync(listener);
        for (int round = 0; round < 3; round++)
        {
            using var cancelled = new CancellationTokenSource();
            Task wait = WaitInVainAsync(server, cancelled.Token);
            cancelled.Cancel();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => wait);
            await PrimeAsync(client, server);
        }

        await client.DisposeAsync();
        await server.DisposeAsync();

        // The event of data that was received without a wait may arrive afterwards.
        static async Task WaitInVainAsync(IConnection server, CancellationToken cancellation)
        {
            using PooledBuffer buffer = new BufferPool().Rent(1);
            while (true)
            {
                await server.WaitReadableAsync(cancellation);
                Assert.Equal(-1, await server.ReceiveIfAnyAsync(buffer, cancellation));
            }
        }
    }

    // Many connections on few threads, with events in every order. A lost wake-up shows as a test that does not end.
    [Fact]
    public Task Many_connections_get_every_response_whether_deferred_or_not() => EchoToManyAsync(transport.Listen("127.0.0.1", 0));

    [Fact]
    public async Task Many_connections_get_every_response_without_io_uring()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "needs epoll");
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        socket.Listen();
        var loop = new PollLoop("without io_uring", ring: null);
        await EchoToManyAsync(new SocketListener(socket, new BufferPool(), () => loop));
    }

    [Fact]
    public async Task Small_responses_wait_while_the_buffers_of_their_clients_are_full()
    {
        const int Connections = 10,
            Bytes = 1_000_000,
            AnswerBytes = 500;
        using IListener listener = new SocketTransport { AcceptedSendBufferBytes = 8192 }.Listen("127.0.0.1", 0);
        await Task.WhenAll(
            Enumerable
                .Range(0, Connections)
                .Select(async number =>
                {
                    (IConnection client, IConnection server) = await ConnectAsync(listener);
                    Task echo = EchoAsync(server, static () => 1, AnswerBytes);
                    byte[] sent = new byte[Bytes];
                    new Random(number).NextBytes(sent);
                    Task send = client.SendAsync([new WireSegment(sent)], Token).AsTask();
                    while (((TcpConnection)server).Socket.Poll(0, SelectMode.SelectWrite))
                        await Task.Yield();
                    Assert.Equal(sent, await ReceiveAsync(client, sent.Length));
                    await send;
                    await client.DisposeAsync();
                    await echo;
                })
        );
    }

    private async Task EchoToManyAsync(IListener listened)
    {
        const int Connections = 60,
            Rounds = 500;
        using IListener listener = listened;
        int putOff = 0;
        await Task.WhenAll(
            Enumerable
                .Range(0, Connections)
                .Select(async number =>
                {
                    (IConnection client, IConnection server) = await ConnectAsync(listener);
                    Task echo = EchoAsync(server, () => Interlocked.Increment(ref putOff));
                    var random = new Random(number);
                    for (int round = 0; round < Rounds; round++)
                    {
                        byte[] sent = new byte[round % 50 == 0 ? random.Next(1, 300_000) : random.Next(1, 300)];
                        random.NextBytes(sent);
                        Task send = client.SendAsync([new WireSegment(sent)], Token).AsTask();
                        Assert.Equal(sent, await ReceiveAsync(client, sent.Length));
                        await send;
                    }

                    await client.DisposeAsync();
                    await echo;
                })
        );
        Assert.True(!OperatingSystem.IsLinux() || putOff > 0);
    }

    private static async Task EchoAsync(IConnection server, Func<int> countPutOff, int answerBytesMax = int.MaxValue)
    {
        await using IConnection closing = server;
        using PooledBuffer buffer = new BufferPool().Rent(1);
        while (true)
        {
            await server.WaitReadableAsync(Token);
            int count = await server.ReceiveIfAnyAsync(buffer, Token);
            if (count == 0)
                return;
            for (int done = 0, bytes; done < count; done += bytes)
            {
                bytes = Math.Min(answerBytesMax, count - done);
                var answer = new Answer(server, buffer.Memory.Slice(done, bytes));
                if (!server.TryPutOff(answer))
                    answer.Run();
                else if (countPutOff() % 100 == 0)
                    await StayAsync(server, answer);
                await answer.Sent;
            }
        }
    }

    // A thread that serves one connection for long runs overdue deferred work before it receives more.
    private static async Task StayAsync(IConnection server, Answer answer)
    {
        long since = Stopwatch.GetTimestamp();
        while (Stopwatch.GetElapsedTime(since) <= TransportLimits.PutOffLongest)
            Thread.SpinWait(10);
        ValueTask next = server.WaitReadableAsync(Token);
        Assert.True(answer.HasRun);
        await next;
    }

    private static WireSegment Any(Random random, TestFile file, TestFile simulated)
    {
        int size = random.Next(4) switch
        {
            0 => random.Next(3),
            1 => random.Next(5_000),
            2 => random.Next(40_000),
            _ => random.Next(700_000),
        };
        if (random.Next(3) > 0)
            return new WireSegment(new FileRegion(random.Next(2) == 0 ? file : simulated, random.Next(6_000_000 - size), size));
        byte[] memory = new byte[size];
        random.NextBytes(memory);
        return new WireSegment(memory);
    }

    private async Task<(IConnection Client, IConnection Server)> ConnectAsync(IListener listener)
    {
        ValueTask<IConnection?> accept = listener.AcceptAsync(Token);
        IConnection client = await transport.ConnectAsync("127.0.0.1", listener.Local.Port, Token);
        return (client, (await accept)!);
    }

    // A server receives before it sends, which makes its socket non-blocking.
    private static async Task PrimeAsync(IConnection client, IConnection server)
    {
        await client.SendAsync([new WireSegment(new byte[1])], Token);
        await server.WaitReadableAsync(Token);
        Assert.Equal(1, await server.ReceiveAsync(new byte[10], Token));
    }

    private static async Task<byte[]> ReceiveAsync(IConnection connection, int length)
    {
        byte[] received = new byte[length];
        int count = 0;
        while (count < length)
        {
            int more = await connection.ReceiveAsync(received.AsMemory(count), Token);
            Assert.NotEqual(0, more);
            count += more;
        }

        return received;
    }

    private TestFile NewFile(int length, bool hasHandle = true)
    {
        byte[] content = new byte[length];
        new Random(length).NextBytes(content);
        File.WriteAllBytes(path, content);
        return new TestFile(path, hasHandle);
    }

    private sealed class Answer(IConnection connection, ReadOnlyMemory<byte> bytes) : IPutOff
    {
        private readonly TaskCompletionSource sent = new();

        public Task Sent => sent.Task;

        public bool HasRun { get; private set; }

        public async void Run()
        {
            HasRun = true;
            try
            {
                await connection.SendAsync([new WireSegment(bytes)], Token);
                sent.SetResult();
            }
            catch (Exception e)
            {
                sent.SetException(e);
            }
        }
    }

    private sealed class TestFile(string path, bool hasHandle) : IRegionFile, IDisposable
    {
        private readonly SafeFileHandle handle = File.OpenHandle(path);

        public SafeFileHandle? Handle => hasHandle ? handle : null;

        public int Read(long position, Span<byte> target) => RandomAccess.Read(handle, target, position);

        public void Release() { }

        public void Dispose() => handle.Dispose();
    }
}
