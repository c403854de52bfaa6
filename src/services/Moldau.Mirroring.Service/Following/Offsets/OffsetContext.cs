using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Protocol;

namespace Moldau.Mirroring.Service.Following.Offsets;

/// <summary>Contains what all groups of one pass share. Read-only once the groups are copied.</summary>
internal sealed class OffsetContext(FollowerPass pass, CancellationToken cancellation)
{
    public FollowerPass Pass => pass;

    public GroupRequests Source { get; } = new(pass.Source, cancellation);

    public GroupRequests Here { get; } = new(pass.Host.Here, cancellation);

    /// <summary>Gets the topics of the pass, by name.</summary>
    public Dictionary<string, MirrorTopic> Topics { get; } = pass.Topics.ToDictionary(static each => each.Name, StringComparer.Ordinal);

    /// <summary>Gets the names of the topics for which each group has a note.</summary>
    public ILookup<string, string> NotedTopics { get; } =
        (
            from note in OffsetNote.In(pass.StateLog.State, pass.Mirror.Definition.Name)
            join topic in pass.Topics on note.TopicId equals topic.Id
            select (note.Group, topic.Name)
        ).ToLookup(static each => each.Group, static each => each.Name, StringComparer.Ordinal);

    /// <summary>Gets the partitions whose copy has begun and not stopped.</summary>
    public Dictionary<TopicPartition, CopiedRange?> Copies { get; } = [];

    /// <summary>Reads <see cref="Copies"/>.</summary>
    public async Task ReadCopiesAsync()
    {
        Dictionary<TopicPartition, long> firsts = (
            from topic in pass.Topics
            from each in topic.Image.Partitions
            let position = pass.StateLog.State.PositionOf($"{topic.Id}", each.Key)
            where each.Value.Leader >= 0 && position is { IsBegun: true, Stop: null or { IsAccepted: true } }
            select KeyValuePair.Create(new TopicPartition(topic.Name, each.Key), position.Start)
        ).ToDictionary();
        Dictionary<TopicPartition, long> starts = await ListAsync(pass.Host.Here, firsts.Keys, OffsetSpec.Earliest);
        foreach ((TopicPartition partition, long end) in await ListAsync(pass.Host.Here, starts.Keys, OffsetSpec.Latest))
        {
            // The empty batches below the first copied offset are trimmed a moment after they are appended.
            if (Math.Max(starts[partition], firsts[partition]) is var start && start <= end)
                Copies[partition] = new CopiedRange(start, end);
        }
    }

    /// <summary>Returns the log starts of the source, as far as it tells them.</summary>
    public Task<Dictionary<TopicPartition, long>> SourceStartsAsync(IEnumerable<TopicPartition> partitions) =>
        ListAsync(pass.Source, partitions, OffsetSpec.Earliest);

    /// <summary>Checks that offsets which were read by the names of topics are not those of later topics.</summary>
    /// <exception cref="KafkaException">The source no longer has one of the topics.</exception>
    public async Task CheckTopicsAsync(IEnumerable<MirrorTopic> topics)
    {
        if (topics.Select(static each => each.Name).Distinct().ToArray() is not { Length: > 0 } names)
            return;
        foreach (TopicMetadata now in await pass.Source.Admin.Topics.DescribeAsync(names, cancellation))
        {
            if (Topics[now.Name].Source.TopicId is var pinned && pinned != Uuid.Zero && pinned != now.Id)
                throw new MirrorException(ErrorCode.InconsistentTopicId, $"the source has just deleted or recreated {now.Name}");
        }
    }

    private async Task<Dictionary<TopicPartition, long>> ListAsync(
        KafkaClient client,
        IEnumerable<TopicPartition> partitions,
        OffsetSpec spec
    ) =>
        (await client.Admin.Partitions.ListOffsetsAsync(partitions, spec, cancellation: cancellation))
            .Where(static each => each.Error == ErrorCode.None)
            .ToDictionary(static each => each.Partition, static each => each.Offset);
}
