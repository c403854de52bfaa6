using Microsoft.Extensions.Logging;
using Moldau.Broker.Coordination.Runtime;
using Moldau.Broker.Partitions;
using Moldau.Broker.Scheduling;
using Moldau.Coordinators.Sharing.State;
using Moldau.Runtime;

namespace Moldau.Broker.Coordination.Sharing;

/// <summary>Represents the share coordinator of a node. Thread-safe.</summary>
internal sealed class ShareCoordinator(
    ShareCoordinatorOptions options,
    IPartitionTable partitions,
    IScheduler scheduler,
    Purgatory purgatory,
    ILogger logger
)
{
    /// <summary>Gets the runtime, which routes the operations of a share partition to its shard.</summary>
    public CoordinatorRuntime<ShareStateShard> Shards { get; } =
        new(
            new CoordinatorServices<ShareStateShard>(
                options.Runtime,
                context => new ShareStateShard(options.State, context),
                new StateLogPruning(partitions, scheduler),
                scheduler,
                purgatory,
                logger
            )
        );

    /// <summary>Handles requests for share partitions that this node coordinates. Returns the answers in their order.</summary>
    public Task<ShareStateAnswer[]> HandleAsync(IReadOnlyList<ShareStateRequest> requests) =>
        Shards.ExecuteForEachAsync(
            requests,
            static request => request.Key.ToString(),
            static ofShard => (shard, now, token) => shard.Handle(now, ofShard, token),
            static (_, error) => new ShareStateAnswer(error)
        );
}
