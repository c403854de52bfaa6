using Moldau.Runtime;

namespace Moldau.Broker.Insight;

/// <summary>Counts what a client holds of each share of the memory budget that connections use.</summary>
internal sealed class ClientMemory
{
    public MemoryHolder Produce { get; } = new();

    public MemoryHolder Requests { get; } = new();

    public MemoryHolder Responses { get; } = new();
}
