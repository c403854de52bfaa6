using System.Net;
using Moldau.Protocol;
using Moldau.Runtime;

namespace Moldau.Testing.Nodes;

/// <summary>Represents a connection of a <see cref="NodeNetwork"/>. While the network is paused, calls wait before they begin.</summary>
internal sealed class NodeConnection(NodeNetwork network, IConnection inner) : IConnection
{
    public EndPoint Remote => inner.Remote;

    public EndPoint Local => inner.Local;

    public long SentBytes => inner.SentBytes;

    public bool HasOtherAddresses => inner.HasOtherAddresses;

    public TimeSpan TurnTime => inner.TurnTime;

    public TimeSpan WaitTime => inner.WaitTime;

    public bool HasPeerClosed => inner.HasPeerClosed;

    public void MarkSilent() => inner.MarkSilent();

    public ValueTask WaitReadableAsync(CancellationToken cancellation)
    {
        return network.Paused is { } paused ? WaitAsync() : inner.WaitReadableAsync(cancellation);

        async ValueTask WaitAsync()
        {
            await paused.WaitAsync(cancellation);
            await inner.WaitReadableAsync(cancellation);
        }
    }

    public ValueTask<int> ReceiveAsync(Memory<byte> target, CancellationToken cancellation)
    {
        return network.Paused is { } paused ? WaitAsync() : inner.ReceiveAsync(target, cancellation);

        async ValueTask<int> WaitAsync()
        {
            await paused.WaitAsync(cancellation);
            return await inner.ReceiveAsync(target, cancellation);
        }
    }

    public ValueTask<int> ReceiveIfAnyAsync(PooledBuffer target, CancellationToken cancellation)
    {
        return network.Paused is { } paused ? WaitAsync() : inner.ReceiveIfAnyAsync(target, cancellation);

        async ValueTask<int> WaitAsync()
        {
            await paused.WaitAsync(cancellation);
            return await inner.ReceiveIfAnyAsync(target, cancellation);
        }
    }

    public ValueTask SendAsync(IReadOnlyList<WireSegment> segments, CancellationToken cancellation)
    {
        return network.Paused is { } paused ? WaitAsync() : inner.SendAsync(segments, cancellation);

        async ValueTask WaitAsync()
        {
            await paused.WaitAsync(cancellation);
            await inner.SendAsync(segments, cancellation);
        }
    }

    public bool TryPutOff(IPutOff work) => inner.TryPutOff(work);

    public ValueTask YieldAsync() => inner.YieldAsync();

    public bool HasPeerEnded(int unreadBytes) => inner.HasPeerEnded(unreadBytes);

    public void Abort()
    {
        network.Remove(this);
        inner.Abort();
    }

    public void Discard()
    {
        network.Remove(this);
        inner.Discard();
    }

    public ValueTask DisposeAsync()
    {
        network.Remove(this);
        return inner.DisposeAsync();
    }
}
