using System.Text;
using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Protocol;
using Moldau.Streams.Contract;

namespace Moldau.Streams.Instances;

/// <summary>A copy of a committed offset, with the id that its topic had.</summary>
internal sealed record OffsetCopy(TaskOffset Offset, string TopicId);

/// <summary>
/// The compacted topic that gets a copy of each committed offset, in the same transaction. Offsets expire, and tools replace them without their
/// metadata, which has the clocks and the names of the state. The key is "topic partition", and the value "offset topic-id metadata".
/// </summary>
internal sealed class CheckpointTopic(Topology topology)
{
    public string Name { get; } = topology.Graph.CheckpointTopic;

    /// <summary>Gets whether the application has state that its offsets must fit.</summary>
    public bool IsNeeded { get; } = topology.SubTopologies.Any(static sub => sub.Stores.Count > 0);

    /// <summary>Gets the configuration. Small segments keep the part short that is not compacted.</summary>
    public IReadOnlyDictionary<string, string> Configs { get; } =
        new Dictionary<string, string> { ["cleanup.policy"] = "compact", ["segment.bytes"] = "16777216" };

    public ProducerRecord RecordOf(CommittedOffset offset, Uuid topicId) =>
        new(
            Name,
            Encoding.UTF8.GetBytes($"{offset.Partition.Topic} {offset.Partition.Partition}"),
            Encoding.UTF8.GetBytes($"{offset.Offset} {topicId} {offset.Metadata}")
        )
        {
            Partition = 0,
        };

    /// <summary>Returns the last committed copy for each partition.</summary>
    public async Task<Dictionary<TopicPartition, OffsetCopy>> ReadAsync(InstanceContext context, CancellationToken cancellation)
    {
        var own = new TopicPartition(Name, 0);
        long end = (await LogOffsets.FindAsync(context.Client, [own], OffsetSpec.Latest, IsolationLevel.ReadUncommitted, cancellation))[
            own
        ];
        Dictionary<TopicPartition, OffsetCopy> copies = [];
        if (end == 0)
            return copies;
        await using var consumer = new Consumer(context.Client, context.Clients.Reader);
        consumer.Assign([own]);
        consumer.Seek(own, OffsetSpec.Earliest);
        while (!(consumer.Position(own) >= end))
        {
            foreach (ConsumedRecord record in await consumer.PollAsync(InstanceContext.RetryPause / 20, cancellation))
            {
                OffsetCopy copy = Parse(record);
                copies[copy.Offset.Partition] = copy;
            }
        }

        return copies;
    }

    private OffsetCopy Parse(in ConsumedRecord record) =>
        Encoding.UTF8.GetString(record.Key.Span).Split(' ') is [var topic, var partition]
        && Encoding.UTF8.GetString(record.Value.Span).Split(' ') is [var offset, var id, var metadata]
        && int.TryParse(partition, out int number)
        && long.TryParse(offset, out long position)
            ? new OffsetCopy(new TaskOffset(new TopicPartition(topic, number), position, metadata), id)
            : throw new TopologyException(
                $"the record at offset {record.Offset} of '{Name}' is no checkpoint: only the application may write to that topic"
            );
}
