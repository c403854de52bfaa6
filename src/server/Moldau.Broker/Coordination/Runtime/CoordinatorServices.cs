using Microsoft.Extensions.Logging;
using Moldau.Broker.Scheduling;
using Moldau.Coordinators.Runtime;
using Moldau.Runtime;

namespace Moldau.Broker.Coordination.Runtime;

/// <summary>Represents what the shards of a coordinator share on a node.</summary>
/// <param name="Options">The options of the coordinator.</param>
/// <param name="NewShard">Creates the shard of a partition.</param>
/// <param name="Questions">Sends the questions of shards to other nodes.</param>
/// <param name="Scheduler">Runs the loops of the shards.</param>
/// <param name="Purgatory">Wakes the loops for their timers.</param>
/// <param name="Logger">The node's logger.</param>
internal sealed record CoordinatorServices<TShard>(
    CoordinatorOptions Options,
    Func<IShardContext, TShard> NewShard,
    IShardQuestions Questions,
    IScheduler Scheduler,
    Purgatory Purgatory,
    ILogger Logger
)
{
    /// <summary>
    /// Maximum number of partitions of a coordinator that are read at the same time. Each needs <c>offsets.load.buffer.size</c>, 5 MB by
    /// default.
    /// </summary>
    private const int ReadsAtOnce = 4;

    /// <summary>Gets the turns in which partitions are read.</summary>
    public LoadTurns LoadTurns { get; } = new(ReadsAtOnce);
}
