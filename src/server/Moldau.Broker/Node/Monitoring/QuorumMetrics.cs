using Moldau.Broker.Metrics;
using Moldau.Broker.Publishing;
using Moldau.Broker.Quorum;
using static Moldau.Broker.Metrics.MetricFamily;

namespace Moldau.Broker.Node.Monitoring;

/// <summary>Measures this node's part in the metadata quorum, and how much of the metadata it has applied.</summary>
internal sealed class QuorumMetrics(RaftNode raft, MetadataCache metadata, TimeProvider time, int nodeId)
{
    private const string Raft = "kafka.server.RaftMetrics.",
        Applied = "kafka.server.broker_metadata_metrics.last_applied_record_",
        Controller = "kafka.controller.KafkaController.";

    private readonly RecentRate growth = new(time, raft.LogEndOffset);

    /// <summary>Returns the metrics.</summary>
    /// <param name="isController">Whether to repeat those about the applied metadata under their names on controllers.</param>
    public IEnumerable<MetricFamily> Create(bool isController) =>
        isController ? [.. OfNode(), .. Rates(), .. OfController()] : [.. OfNode(), .. Rates()];

    private IEnumerable<MetricFamily> OfNode() =>
        [
            Gauge($"{Raft}current_leader", "1", "Node id of the leader of the KRaft quorum; -1 if there is none.", () =>
                raft.Status.LeaderId
            ),
            Gauge($"{Raft}current_epoch", "1", "Epoch of the KRaft quorum. It rises with each election.", () => raft.Status.Epoch),
            Gauge($"{Raft}high_watermark", "{record}", "Offset below which the metadata log is committed.", () =>
                raft.Status.HighWatermark
            ),
            Gauge($"{Raft}log_end_offset", "{record}", "End of this node's copy of the metadata log.", () => raft.LogEndOffset),
            Gauge($"{Raft}number_of_voters", "{voter}", "Voters of the KRaft quorum.", () => raft.Status.Voters.Nodes.Length),
            Gauge(
                $"{Raft}current_state",
                "1",
                "Always 1; the label says what this node is in the KRaft quorum: leader, follower, observer or unattached.",
                sink => sink.Add(1, "current_state", StateOf(raft.Status))
            ),
            Gauge($"{Applied}offset", "{record}", "Offset of the last metadata record that the node has applied.", () =>
                metadata.Image.Provenance.LastContainedOffset
            ),
            Gauge($"{Applied}timestamp", "ms", "Time of the last metadata record that the node has applied, since the Unix epoch.", () =>
                metadata.Image.Provenance.LastContainedLogTimeMs
            ),
            Gauge($"{Applied}lag_ms", "ms", "Age of the last metadata record that the node has applied.", () => LagMs),
            Gauge("moldau.metadata.pending_records", "{record}", "Committed metadata records that the node has not applied yet.", () =>
                Math.Max(0, raft.Status.HighWatermark - 1 - metadata.Image.Provenance.LastContainedOffset)
            ),
        ];

    private IEnumerable<MetricFamily> Rates() =>
        [
            Gauge($"{Raft}append_records_rate", "{record}", "Metadata records that this node appends per second as the leader.", () =>
                Growth(asLeader: true)
            ),
            Gauge($"{Raft}fetch_records_rate", "{record}", "Metadata records that this node fetches per second from the leader.", () =>
                Growth(asLeader: false)
            ),
        ];

    private double Growth(bool asLeader) => raft.Status.LeaderId == nodeId == asLeader ? growth.Of(raft.LogEndOffset) : 0;

    private IEnumerable<MetricFamily> OfController() =>
        [
            Gauge(
                $"{Controller}LastAppliedRecordOffset",
                "{record}",
                "Offset of the last metadata record that the controller has applied.",
                () => metadata.Image.Provenance.LastContainedOffset
            ),
            Gauge(
                $"{Controller}LastAppliedRecordTimestamp",
                "ms",
                "Time of the last metadata record that the controller has applied, since the Unix epoch.",
                () => metadata.Image.Provenance.LastContainedLogTimeMs
            ),
            Gauge(
                $"{Controller}LastAppliedRecordLagMs",
                "ms",
                "Age of the last metadata record that the controller has applied; 0 on the active one.",
                () => metadata.ControllerId == nodeId ? 0 : LagMs
            ),
            Gauge($"{Controller}LastCommittedRecordOffset", "{record}", "Offset of the last committed metadata record.", () =>
                Math.Max(0, raft.Status.HighWatermark - 1)
            ),
        ];

    // Nothing was applied yet: the age would be that of the Unix epoch.
    private double? LagMs =>
        metadata.Image.IsEmpty
            ? null
            : Math.Max(0, time.GetUtcNow().ToUnixTimeMilliseconds() - metadata.Image.Provenance.LastContainedLogTimeMs);

    private string StateOf(QuorumStatus status) =>
        status.LeaderId == nodeId ? "leader"
        : status.LeaderId < 0 ? "unattached"
        : status.Voters.Nodes.Any(voter => voter.Id == nodeId) ? "follower"
        : "observer";
}
