using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Client.Consuming;
using Moldau.Connect.Sinks;
using Moldau.Protocol;

namespace Moldau.Connect.Hosting.Running;

/// <summary>
/// Holds the partitions of one sink task with their topics and commits, and commits offsets with their marks. Not thread-safe.
/// </summary>
internal sealed class SinkPartitions(KafkaClient client, Consumer consumer, string group)
{
    private readonly Dictionary<TopicPartition, Held> held = [];
    private ClusterSnapshot? checkedSnapshot;

    public IReadOnlyCollection<TopicPartition> All => held.Keys;

    private string ClusterId => client.Snapshot.ClusterId ?? "";

    public bool Contains(TopicPartition partition) => held.ContainsKey(partition);

    public SinkAssignment AssignmentOf(TopicPartition partition) => held[partition].Assignment;

    /// <summary>Returns the offset that this task has last committed, or null.</summary>
    public long? CommittedOffset(TopicPartition partition) => held.GetValueOrDefault(partition)?.Sent?.Offset;

    public void SetNote(TopicPartition partition, string? note) => held[partition].Note = note;

    public bool Remove(TopicPartition partition) => held.Remove(partition);

    public void Clear() => held.Clear();

    public async Task<SinkTopic> DescribeAsync(string topic, CancellationToken cancellation) =>
        (await DescribeAsync([topic], cancellation))[topic];

    /// <summary>Reads the topics and the commits of newly assigned partitions.</summary>
    public async Task AddAsync(TopicPartition[] partitions, CancellationToken cancellation)
    {
        ILookup<string, TopicPartition> byTopic = partitions.ToLookup(static partition => partition.Topic);
        Dictionary<string, SinkTopic> topics = await DescribeAsync([.. byTopic.Select(static each => each.Key)], cancellation);
        // Those of other tasks too: an added partition has no mark of its own.
        TopicPartition[] all =
        [
            .. topics.SelectMany(
                static topic => Enumerable.Range(0, topic.Value.Partitions),
                static (topic, number) => new TopicPartition(topic.Key, number)
            ),
        ];
        IReadOnlyList<CommittedOffset> offsets = await client.Admin.Groups.OffsetsAsync(group, [.. all.Union(partitions)], cancellation);
        foreach (IGrouping<string, CommittedOffset> ofTopic in offsets.GroupBy(static each => each.Partition.Topic))
            Add(byTopic[ofTopic.Key], topics[ofTopic.Key], [.. ofTopic]);
        checkedSnapshot = null;
    }

    /// <summary>
    /// Returns a topic that was created again since it was assigned, or null. The consumer would go on with the new topic.
    /// </summary>
    public string? FindRecreated()
    {
        ClusterSnapshot snapshot = client.Snapshot;
        if (ReferenceEquals(snapshot, checkedSnapshot))
            return null;
        foreach ((TopicPartition partition, Held each) in held)
        {
            Uuid id = snapshot.Topic(partition.Topic)?.Id ?? Uuid.Zero;
            if (id != Uuid.Zero && id != each.Assignment.Topic.Id)
                return partition.Topic;
        }
        checkedSnapshot = snapshot;
        return null;
    }

    /// <summary>Returns whether a commit would change what this task has last committed.</summary>
    public bool IsNew(TopicPartition partition, long offset) => held[partition].Sent != new SinkCommit(offset, held[partition].Note);

    /// <exception cref="KafkaException">The commit has failed.</exception>
    public async Task CommitAsync(IReadOnlyDictionary<TopicPartition, long> offsets, CancellationToken cancellation)
    {
        if (offsets.Count == 0)
            return;
        CommittedOffset[] marked = [.. offsets.Select(each => new CommittedOffset(each.Key, each.Value, Metadata: $"{MarkOf(each.Key)}"))];
        await consumer.CommitAsync(marked, cancellation);
        foreach ((TopicPartition partition, long offset) in offsets)
            held[partition].Sent = new(offset, held[partition].Note);
    }

    private void Add(IEnumerable<TopicPartition> partitions, SinkTopic topic, CommittedOffset[] offsets)
    {
        Dictionary<TopicPartition, SinkCommit> commits = [];
        HashSet<TopicPartition> outdated = [];
        int firstPartitions = topic.Partitions;
        foreach (CommittedOffset offset in offsets)
        {
            offset.ThrowIfFailed();
            CommitMark? mark = CommitMark.Parse(offset.Metadata);
            // Deleting a topic deletes its offsets, but a task may have committed once more before it noticed.
            if (mark is not null && mark.ClusterId == ClusterId && mark.TopicId != topic.Id)
            {
                outdated.Add(offset.Partition);
            }
            else if (offset.Offset >= 0)
            {
                commits[offset.Partition] = new(offset.Offset, mark?.Note);
                firstPartitions = Math.Min(firstPartitions, mark?.FirstPartitions ?? int.MaxValue);
            }
        }
        foreach (TopicPartition partition in partitions)
        {
            SinkCommit? commit = commits.GetValueOrDefault(partition);
            held[partition] = new(new(topic, firstPartitions, commit)) { Note = commit?.Note };
            // All these records were written after the sink had begun, so auto.offset.reset=latest must not skip them.
            if (outdated.Contains(partition) || (commit is null && partition.Partition >= firstPartitions))
                consumer.Seek(partition, OffsetSpec.Earliest);
        }
    }

    private async Task<Dictionary<string, SinkTopic>> DescribeAsync(string[] names, CancellationToken cancellation)
    {
        Dictionary<string, SinkTopic> topics = [];
        foreach (TopicMetadata topic in await client.Admin.Topics.DescribeAsync(names, cancellation))
        {
            topic.ThrowIfFailed();
            topics[topic.Name] = new(topic.Id, topic.Partitions.Count);
        }
        return topics;
    }

    private CommitMark MarkOf(TopicPartition partition)
    {
        Held each = held[partition];
        return new(ClusterId, each.Assignment.Topic.Id, each.Assignment.FirstPartitions, each.Note);
    }

    private sealed class Held(SinkAssignment assignment)
    {
        public SinkAssignment Assignment => assignment;

        public string? Note { get; set; }

        public SinkCommit? Sent { get; set; }
    }
}
