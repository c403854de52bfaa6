using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Broker.Configuration;
using Moldau.Broker.Handlers;
using Moldau.Broker.Requests;
using Moldau.Broker.Requests.Connections;
using Moldau.Broker.Tests.Node;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime;

namespace Moldau.Broker.Tests.Requests;

/// <summary>The connections of one socket thread take turns.</summary>
public sealed class TurnTests
{
    [Fact]
    public async Task A_connection_that_always_has_requests_leaves_the_thread_to_the_others()
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        end.CancelAfter(TimeSpan.FromMinutes(2));
        var scheduler = new ThreadPoolScheduler(TimeProvider.System, (_, failure) => throw failure);
        var parts = new ServerParts(
            new NetworkOptions(),
            new HandlerTable([new SaslHandshakeHandler()]),
            scheduler,
            new BufferPool(),
            new ResponseWriters(),
            NullLogger.Instance,
            failure => throw failure
        );
        using IListener listener = new SocketTransport().Listen("127.0.0.1", 0);

        // One for each socket thread, so that the last connection shares its thread with one of them.
        List<Socket> greedy = [];
        for (int i = 0; i < Environment.ProcessorCount; i++)
            greedy.Add(await OpenAsync(listener, parts, accepted => new GreedyConnection(accepted, end.Token), end.Token));
        foreach (Socket one in greedy)
            await one.SendAsync(new byte[1], end.Token);

        using Socket modest = await OpenAsync(listener, parts, accepted => accepted, end.Token);
        byte[] request = Requests(1),
            answer = new byte[100];
        for (int i = 0; i < 20; i++)
        {
            await modest.SendAsync(request, end.Token);
            Assert.NotEqual(0, await modest.ReceiveAsync(answer, end.Token));
        }

        await end.CancelAsync();
        foreach (Socket one in greedy)
            one.Dispose();
    }

    // Two receives with three requests each.
    [Theory]
    [InlineData(0, 0)]
    [InlineData(2, 6)]
    public async Task A_connection_yields_after_each_request_once_its_turn_is_long(int turnMs, int yields)
    {
        var scheduler = new ThreadPoolScheduler(TimeProvider.System, (_, failure) => throw failure);
        var parts = new ServerParts(
            new NetworkOptions(),
            new HandlerTable([new SaslHandshakeHandler()]),
            scheduler,
            new BufferPool(),
            new ResponseWriters(),
            NullLogger.Instance,
            failure => throw failure
        );
        var script = new ScriptedConnection(Requests(3), times: 2) { TurnTime = TimeSpan.FromMilliseconds(turnMs) };
        await new ClientConnection(script, new ListenerEndpoint("PLAINTEXT", "PLAINTEXT", "", 0, ListenerKind.Broker), parts).RunAsync();
        Assert.Equal(yields, script.Yields);
    }

    private static async Task<Socket> OpenAsync(
        IListener listener,
        ServerParts parts,
        Func<IConnection, IConnection> wrap,
        CancellationToken end
    )
    {
        var client = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        await client.ConnectAsync(new IPEndPoint(IPAddress.Loopback, listener.Local.Port), end);
        IConnection accepted = wrap((await listener.AcceptAsync(end))!);
        _ = new ClientConnection(accepted, new ListenerEndpoint("PLAINTEXT", "PLAINTEXT", "", 0, ListenerKind.Broker), parts).RunAsync();
        return client;
    }

    private static byte[] Requests(int count) =>
        [.. Enumerable.Range(0, count).SelectMany(i => RawClient.Encode(new SaslHandshakeRequest { Mechanism = "x" }, 1, i))];

    // On the thread of a real connection, once that has received something: requests without end, whose answers are taken at once.
    private sealed class GreedyConnection(IConnection real, CancellationToken end) : IConnection
    {
        private readonly byte[] requests = Requests(100);
        private bool hasBegun;

        public EndPoint Remote => real.Remote;

        public EndPoint Local => real.Local;

        public TimeSpan TurnTime => real.TurnTime;

        public ValueTask YieldAsync() => real.YieldAsync();

        public ValueTask WaitReadableAsync(CancellationToken cancellation)
        {
            if (hasBegun)
                return default;
            hasBegun = true;
            return real.WaitReadableAsync(cancellation);
        }

        public ValueTask<int> ReceiveAsync(Memory<byte> target, CancellationToken cancellation)
        {
            if (end.IsCancellationRequested)
                return new ValueTask<int>(0);
            requests.CopyTo(target);
            return new ValueTask<int>(requests.Length);
        }

        public ValueTask SendAsync(IReadOnlyList<WireSegment> segments, CancellationToken cancellation) => default;

        public void Abort() => real.Abort();

        public ValueTask DisposeAsync() => real.DisposeAsync();
    }
}
