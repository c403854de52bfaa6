using System.Net;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime;

namespace Moldau.Simulation.Tests.Registries;

/// <summary>Holds back the markers that coordinators send to other nodes: transactions are decided, but readers do not learn how.</summary>
internal sealed class LateMarkers
{
    private readonly SimulatedWorld world;
    private TaskCompletionSource? held;

    /// <summary>Initializes the fault, before processes are started.</summary>
    public LateMarkers(SimulatedWorld world)
    {
        this.world = world;
        world.Network.Seam = network => new HoldingTransport(network, this);
    }

    public async Task HoldAsync(TimeSpan time)
    {
        world.Driver.Note($"holds markers back for {time}");
        TaskCompletionSource released = held = new(TaskCreationOptions.RunContinuationsAsynchronously);
        await world.Driver.Scheduler.Delay(time);
        held = null;
        released.SetResult();
    }

    private sealed class HoldingTransport(ITransport network, LateMarkers markers) : ITransport
    {
        public async ValueTask<IConnection> ConnectAsync(string host, int port, CancellationToken cancellation) =>
            new HoldingConnection(await network.ConnectAsync(host, port, cancellation), markers);

        public IReadOnlyList<IPAddress> AddressesOf(string host) => network.AddressesOf(host);

        public IListener Listen(string host, int port) => network.Listen(host, port);
    }

    private sealed class HoldingConnection(IConnection connection, LateMarkers markers) : IConnection
    {
        public EndPoint Remote => connection.Remote;

        public EndPoint Local => connection.Local;

        public long SentBytes => connection.SentBytes;

        public bool HasPeerClosed => connection.HasPeerClosed;

        public ValueTask WaitReadableAsync(CancellationToken cancellation) => connection.WaitReadableAsync(cancellation);

        public ValueTask<int> ReceiveAsync(Memory<byte> target, CancellationToken cancellation) =>
            connection.ReceiveAsync(target, cancellation);

        public async ValueTask SendAsync(IReadOnlyList<WireSegment> segments, CancellationToken cancellation)
        {
            if (markers.held is { } held && IsMarker(segments[0].Memory.Span))
                await held.Task;
            await connection.SendAsync(segments, cancellation);
        }

        public void Abort() => connection.Abort();

        public void Discard() => connection.Discard();

        public ValueTask DisposeAsync() => connection.DisposeAsync();

        private static bool IsMarker(ReadOnlySpan<byte> frame) =>
            frame.Length > MessageFrame.SizeBytes
            && MessageFrame.TryPeek(frame[MessageFrame.SizeBytes..], out ApiKey key, out _, out _)
            && key == ApiKey.WriteTxnMarkers;
    }
}
