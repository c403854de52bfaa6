using Moldau.Protocol;
using Moldau.Runtime;

namespace Moldau.Broker.Requests.Connections;

/// <summary>A pool of writers for responses, shared by all connections, so that an idle connection holds none. Thread-safe.</summary>
internal sealed class ResponseWriters
{
    private readonly LoopPool<WireWriter> idle = new(TransportLimits.PutOffAtOnce, Limits.IdleWriters);

    public WireWriter Rent() => idle.Take() ?? new WireWriter();

    public void Return(WireWriter writer)
    {
        writer.Reset();
        if (!idle.TryReturn(writer))
            writer.Dispose();
    }
}
