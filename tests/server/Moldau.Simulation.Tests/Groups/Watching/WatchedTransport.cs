using System.Buffers.Binary;
using System.Net;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime;

namespace Moldau.Simulation.Tests.Groups.Watching;

/// <summary>The network of a client whose messages are watched. Nothing is changed or delayed.</summary>
internal sealed class WatchedTransport(ITransport network, string client, IMessageWatch watch) : ITransport
{
    public async ValueTask<IConnection> ConnectAsync(string host, int port, CancellationToken cancellation) =>
        new WatchedConnection(await network.ConnectAsync(host, port, cancellation), client, host, watch);

    public IReadOnlyList<IPAddress> AddressesOf(string host) => network.AddressesOf(host);

    public IListener Listen(string host, int port) => network.Listen(host, port);
}

/// <summary>The client's side of a watched connection.</summary>
internal sealed class WatchedConnection(IConnection connection, string client, string node, IMessageWatch watch) : IConnection
{
    private readonly FrameBuffer requests = new(),
        responses = new();
    private readonly Dictionary<int, Exchange> asked = [];

    public EndPoint Remote => connection.Remote;

    public EndPoint Local => connection.Local;

    public long SentBytes => connection.SentBytes;

    public bool HasPeerClosed => connection.HasPeerClosed;

    public ValueTask WaitReadableAsync(CancellationToken cancellation) => connection.WaitReadableAsync(cancellation);

    public async ValueTask<int> ReceiveAsync(Memory<byte> target, CancellationToken cancellation)
    {
        int count = await connection.ReceiveAsync(target, cancellation);
        responses.Add(target.Span[..count]);
        while (responses.Take() is { } frame)
            ReadResponse(frame);
        return count;
    }

    public ValueTask SendAsync(IReadOnlyList<WireSegment> segments, CancellationToken cancellation)
    {
        foreach (WireSegment segment in segments)
            requests.Add(segment.Memory.Span);
        while (requests.Take() is { } frame)
            ReadRequest(frame);
        return connection.SendAsync(segments, cancellation);
    }

    public void Abort() => connection.Abort();

    public void Discard() => connection.Discard();

    public ValueTask DisposeAsync() => connection.DisposeAsync();

    private void ReadRequest(byte[] frame)
    {
        if (!MessageFrame.TryPeek(frame, out ApiKey key, out short version, out int correlationId) || !watch.Watches(key))
            return;
        WireReader reader = new(frame);
        MessageFrame.ReadRequestHeader(ref reader, new RequestHeader());
        IRequest request = MessageCatalog.CreateRequest(key)!;
        request.Read(ref reader, version);
        var exchange = new Exchange(client, node, request, version);
        asked.Add(correlationId, exchange);
        watch.Asked(exchange);
    }

    private void ReadResponse(byte[] frame)
    {
        if (!asked.Remove(BinaryPrimitives.ReadInt32BigEndian(frame), out Exchange? exchange))
            return;
        WireReader reader = new(frame);
        MessageFrame.ReadResponseHeader(ref reader, exchange.Request.Key, exchange.Version);
        IResponse response = MessageCatalog.CreateResponse(exchange.Request.Key)!;
        response.Read(ref reader, exchange.Version);
        watch.Answered(exchange, response);
    }
}
