using Moldau.Coordinators.Transactions;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Controllers;

/// <summary>Allocates producer ids from blocks that the controller assigns (KIP-730). No id is assigned twice. Thread-safe.</summary>
internal sealed class ProducerIdAllocator(IControllerChannel controller, int nodeId, Func<long> brokerEpoch) : IProducerIds
{
    /// <summary>The number of ids left with which the next block is requested, so that nobody has to wait for it.</summary>
    private const int LowStock = 100;

    private readonly Lock gate = new();
    private long next,
        end;
    private (long Start, long End)? reserve;
    private Task<bool>? fetching;

    /// <summary>Returns the next id; null when the controller has not assigned a block.</summary>
    public async ValueTask<ProducerId?> NextAsync()
    {
        while (await PrepareAsync())
        {
            if (Take() is var id && id != ProducerId.None)
                return id;
        }

        return null;
    }

    /// <summary>Waits until there is an id. Returns false if the controller has not assigned a block.</summary>
    public async ValueTask<bool> PrepareAsync()
    {
        Task<bool> fetch;
        lock (gate)
        {
            if (next < end || reserve is not null)
                return true;
            fetch = Fetch();
        }

        return await fetch;
    }

    /// <summary>Requests a block if there is no id, without waiting for it.</summary>
    public void Stock()
    {
        lock (gate)
        {
            if (next == end && reserve is null)
                Fetch();
        }
    }

    public ProducerId Take()
    {
        lock (gate)
        {
            if (next == end && reserve is { } block)
                ((next, end), reserve) = (block, null);
            if (end - next <= LowStock && reserve is null)
                Fetch();
            return next < end ? new ProducerId(next++) : ProducerId.None;
        }
    }

    // Tested by the task's state, because a fetch may complete before its task is stored here.
    private Task<bool> Fetch() => fetching is { IsCompleted: false } ? fetching : fetching = FetchAsync();

    private async Task<bool> FetchAsync()
    {
        AllocateProducerIdsResponse? block = await controller.SendOwnAsync(
            new AllocateProducerIdsRequest { BrokerId = nodeId, BrokerEpoch = brokerEpoch() }
        );
        lock (gate)
        {
            if (block is not { ErrorCode: (short)ErrorCode.None })
                return false;
            reserve = (block.ProducerIdStart, block.ProducerIdStart + block.ProducerIdLen);
            return true;
        }
    }
}
