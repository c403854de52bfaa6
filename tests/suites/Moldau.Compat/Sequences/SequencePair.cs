using Moldau.Compat.Oracle;
using Moldau.Processes;

namespace Moldau.Compat.Sequences;

/// <summary>Two nodes whose coordinators do everything at once, so that the answers do not depend on the time between two requests.</summary>
public sealed class SequencePair : OraclePair
{
    private const int ShortRunMax = 500;

    protected override IReadOnlyDictionary<string, string> ExtraSettings { get; } =
        new Dictionary<string, string>
        {
            ["group.consumer.assignment.interval.ms"] = "0",
            ["group.consumer.min.assignment.interval.ms"] = "0",
            ["group.consumer.assignor.offload.enable"] = "false",
            // The uniform assignor goes by the hashes of ids that are drawn.
            ["group.consumer.assignors"] = "range",
            ["group.streams.assignment.interval.ms"] = "0",
            ["group.streams.assignor.offload.enable"] = "false",
            ["group.streams.initial.rebalance.delay.ms"] = "0",
            ["group.share.assignment.interval.ms"] = "0",
            ["group.share.min.assignment.interval.ms"] = "0",
            ["group.share.record.lock.duration.ms"] = "60000",
            ["offsets.topic.num.partitions"] = "3",
            ["transaction.state.log.num.partitions"] = "3",
            ["share.coordinator.state.topic.num.partitions"] = "3",
        };

    // The groups and transactional ids of all sequences stay in memory, and a long run gains from Java's optimizing compiler.
    protected override KafkaPeer Configure(KafkaPeer peer) => SequenceTests.Count > ShortRunMax ? peer.WithServer("-Xmx2g", "") : peer;
}
