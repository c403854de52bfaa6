using Microsoft.Extensions.Logging;
using Moldau.Broker.Configuration;
using Moldau.Broker.Controllers;
using Moldau.Broker.Publishing;
using Moldau.Metadata.Configuration;
using Moldau.Metadata.Image;
using Moldau.Runtime;
using Moldau.Storage;
using Moldau.Storage.Directories;

namespace Moldau.Broker.Recovery.Tails;

/// <summary>Represents what the comparison of tails uses of its node.</summary>
internal sealed record TailServices(
    NodeOptions Options,
    DynamicConfig DynamicConfig,
    MetadataCache Metadata,
    ActiveControllerChannel Controller,
    MarkedReplicas Uncompared,
    IScheduler Scheduler,
    ILogger Logger
)
{
    /// <summary>Gets whether the broker goes on only when no replica was left out.</summary>
    public bool IsStrict => Options.Values.Get(MoldauKeys.StrictRecoveryEnable);

    /// <summary>Gets whether replicas count only what they have flushed.</summary>
    public bool IsDurable => Options.Durability == FlushPolicy.Fsync;

    /// <summary>Returns whether a comparison has shown an older copy. Without flushes, a crash may take committed records too.</summary>
    public bool HasGoneBack(ComparedReplica replica) => replica.LacksCommitted && (IsDurable || IsStrict);

    /// <summary>Returns the other registered brokers of a partition for which this one could be elected.</summary>
    public int[] WitnessesOf(PartitionRegistration partition) =>
        partition.IsCandidate(Options.NodeId)
            ? [.. partition.Replicas.Where(broker => broker != Options.NodeId && Metadata.Image.Cluster.Broker(broker) is not null)]
            : [];
}
