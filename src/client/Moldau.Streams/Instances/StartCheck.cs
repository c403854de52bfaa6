using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Protocol;
using Moldau.Streams.Contract;
using Moldau.Streams.Formats;
using Moldau.Streams.Tasks;
using Moldau.Streams.Topologies;

namespace Moldau.Streams.Instances;

/// <summary>
/// Checks that the application can continue exactly, before the instance creates a topic, opens a store or joins the group. After a refusal
/// everything is as it was, also for the instances that run.
/// </summary>
internal sealed class StartCheck(InstanceContext context)
{
    private readonly Topology topology = context.Topology;
    private readonly ChangelogEnds changelogs = new(context);
    private readonly HashSet<string> warned = [];

    /// <exception cref="TopologyException">It cannot.</exception>
    /// <exception cref="Client.KafkaException">The cluster does not answer, or the answer is not certain yet.</exception>
    public async Task RunAsync(TaskLayout layout, Dictionary<string, TopicMetadata> topics, CancellationToken cancellation)
    {
        if (topology.SubTopologies.Count == 0)
            return;
        CommittedState state = await CommittedState.CompleteAsync(
            context,
            await CommittedState.ReadOffsetsAsync(context, null, isStable: false, cancellation),
            topology
                .SubTopologies.SelectMany(static sub => sub.SourceTopics)
                .SelectMany(topic => PartitionsOf(topic, layout.Partitions[topic])),
            topic => topics.GetValueOrDefault(topic)?.Id,
            cancellation
        );
        foreach (string warning in DeployCheck.Verify(topology, layout, state.Offsets, topics.ContainsKey).Where(warned.Add))
            context.Logger.StateIncomplete(context.ApplicationId, warning);
        (TaskOffset Offset, OffsetMetadata Metadata)[] commits =
        [
            .. state.Offsets.Select(static each => (each, OffsetMetadata.Parse(each.Metadata))),
        ];
        foreach ((string topic, string name) in topology.Graph.RepartitionNames.Where(each => !topics.ContainsKey(each.Key)))
        {
            if (Array.Exists(commits, each => each.Offset.Offset > 0 && StateCheck.HasRepartition(each.Metadata, name)))
                changelogs.RefuseMissing(
                    name,
                    $"the repartition topic '{topic}' was deleted, so the application has lost records and offsets"
                );
        }

        var marks =
            from sub in topology.SubTopologies
            from task in commits
                .Where(each => sub.SourceTopics.Contains(each.Offset.Partition.Topic))
                .GroupBy(static each => each.Offset.Partition.Partition)
            from store in sub.Stores
            let end = ChangelogMarks.Find(task.Select(static each => each.Metadata), store.Name)
            where end > 0
            select (store.Name, new TopicPartition(store.Topic, task.Key), end);
        await CheckChangelogsAsync([.. marks], topics, cancellation);
    }

    private static IEnumerable<TopicPartition> PartitionsOf(string topic, int count) =>
        Enumerable.Range(0, count).Select(number => new TopicPartition(topic, number));

    private async Task CheckChangelogsAsync(
        (string Store, TopicPartition Changelog, long End)[] marks,
        Dictionary<string, TopicMetadata> topics,
        CancellationToken cancellation
    )
    {
        TopicPartition[] existing =
        [
            .. marks
                .Select(static mark => mark.Changelog)
                .Where(each => each.Partition < topics.GetValueOrDefault(each.Topic)?.Partitions.Count),
        ];
        Dictionary<TopicPartition, long> ends = await LogOffsets.FindAsync(
            context.Client,
            existing,
            OffsetSpec.Latest,
            IsolationLevel.ReadUncommitted,
            cancellation
        );
        foreach ((string store, TopicPartition changelog, long committed) in marks)
        {
            if (ends.TryGetValue(changelog, out long end))
                changelogs.Check(store, changelog, end, committed);
            else
                changelogs.RefuseMissing(store, $"the changelog {changelog} was deleted, so the store '{store}' has lost records");
        }
    }
}
