using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Protocol;
using Moldau.Streams.Formats;
using Moldau.Streams.Tasks;

namespace Moldau.Streams.Instances;

/// <summary>Deletes what an application has in the cluster. Instances drop their files themselves, because the topic ids change.</summary>
internal static class ApplicationReset
{
    private const int LooksMax = 100;

    public static async Task RunAsync(KafkaClient client, Topology topology, CancellationToken cancellation)
    {
        GroupDescription group = await client.Admin.Groups.DescribeAsync(topology.ApplicationId, cancellation);
        if (group.Error != ErrorCode.GroupIdNotFound)
            new ItemResult($"group '{group.Id}'", group.Error, null).ThrowIfFailed();
        if (group.Members.Count > 0)
            throw new InvalidOperationException(
                $"'{group.Id}' has members on {string.Join(", ", group.Members.Select(static member => member.Host).Distinct())}: stop all instances first. One that was killed is a member until its session has expired"
            );

        // Topics first: offsets without their state are refused at the next start, and state without its offsets would count records twice.
        string[] topics =
        [
            .. TopicSetup
                .InternalTopicsOf(topology)
                .Keys.Except(topology.OptionalTopics)
                .Union(await FindFormerTopicsAsync(client, topology, cancellation)),
            .. await FindOptionalTopicsAsync(client, topology, cancellation),
        ];
        await DeleteTopicsAsync(client, topics, cancellation);
        if (await client.Admin.Groups.DeleteAsync(topology.ApplicationId, cancellation) is { Error: not ErrorCode.GroupIdNotFound } deleted)
            deleted.ThrowIfFailed();
    }

    // An application that may not describe these topics runs without them.
    private static async Task<IEnumerable<string>> FindOptionalTopicsAsync(
        KafkaClient client,
        Topology topology,
        CancellationToken cancellation
    ) =>
        (await client.Admin.Topics.DescribeAsync([new CheckpointTopic(topology).Name, .. topology.OptionalTopics], cancellation))
            .Where(static topic => topic.Error != ErrorCode.TopicAuthorizationFailed)
            .Select(static topic => topic.Name);

    // By the names in the committed offsets. The prefix of the application would also match the topics of "shop-eu" for "shop".
    private static async Task<IEnumerable<string>> FindFormerTopicsAsync(
        KafkaClient client,
        Topology topology,
        CancellationToken cancellation
    )
    {
        IReadOnlyList<CommittedOffset> offsets = await client.Admin.Groups.OffsetsAsync(topology.ApplicationId, null, cancellation);
        return offsets
            .Select(static offset => OffsetMetadata.Parse(offset.Metadata))
            .SelectMany(static metadata => StateCheck.NamesIn(metadata).Concat(StateCheck.RetiredIn(metadata)))
            .Union(topology.Forgotten)
            .SelectMany(topology.Graph.InternalTopicsNamed)
            .Except(topology.ExternalSourceTopics.Concat(topology.OutputTopics))
            .Except(topology.GlobalStores.Select(static store => store.Topic));
    }

    private static async Task DeleteTopicsAsync(KafkaClient client, string[] topics, CancellationToken cancellation)
    {
        foreach (ItemResult result in await client.Admin.Topics.DeleteAsync(topics, cancellation))
        {
            if (result.Error != ErrorCode.UnknownTopicOrPartition)
                result.ThrowIfFailed();
        }

        // Brokers learn of the deletion a little later, and an instance that starts before would find the old topics.
        for (int looks = 0; looks < LooksMax; looks++)
        {
            if ((await client.Admin.Topics.DescribeAsync(topics, cancellation)).All(static topic => topic.Error != ErrorCode.None))
                return;
            await client.Scheduler.Delay(InstanceContext.RetryPause / 10, cancellation);
        }
    }
}
