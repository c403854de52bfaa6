using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Client.Connections;
using Moldau.Operations.Balancing;
using Moldau.Operations.Permissions;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security;

namespace Moldau.Operations.Clusters;

/// <summary>Limits the rate at which moved partitions are copied, with the configuration keys that Kafka's own tools use.</summary>
internal sealed class ReplicationThrottle(IClusterAccess session)
{
    private const string LeaderRate = "leader.replication.throttled.rate",
        FollowerRate = "follower.replication.throttled.rate";
    private const string LeaderReplicas = "leader.replication.throttled.replicas",
        FollowerReplicas = "follower.replication.throttled.replicas";

    // Longer lists make metadata records large. The limit then applies to all replicas of the topic that are not in sync.
    private const int ListedReplicas = 1000;
    private const string AllReplicas = "*";

    // The keys that this instance has set. After short moves, brokers may not show them yet.
    private readonly Dictionary<ConfigResource, string[]> written = [];

    /// <summary>Sets the rate of each broker, and applies it to planned moves and to those in progress.</summary>
    public Task SetAsync(
        long bytesPerSecond,
        IEnumerable<PlannedMove> moves,
        IReadOnlyDictionary<TopicPartition, PartitionReassignment> inProgress
    ) =>
        SetAsync(
            bytesPerSecond,
            [
                .. moves.Select(move => OngoingReassignments.Forecast(move, inProgress.GetValueOrDefault(move.Partition))),
                .. inProgress.Values,
            ]
        );

    /// <summary>Returns whether the replicas of all these topics are limited. A topic that was deleted needs no limit.</summary>
    public async Task<bool> CoversAsync(IEnumerable<string> topics) =>
        (await TopicLimitsAsync(topics)).All(static topic => topic.Limits.Length > 0);

    /// <summary>
    /// Returns the rates that limit the copies of topics, in words; none if their replicas are not limited, or the user may not see
    /// that. They may be those of another tool, or of an interrupted command.
    /// </summary>
    public async Task<IReadOnlyList<string>> DescribeAsync(IReadOnlyCollection<string> topics)
    {
        try
        {
            return (await TopicLimitsAsync(topics)).Any(static topic => topic.Limits.Length > 0)
                ?
                [
                    .. from broker in await BrokerLimitsAsync()
                    from limit in broker.Limits
                    select $"{limit.Name}={limit.Value} of broker {broker.Resource.Name}",
                ]
                : [];
        }
        catch (KafkaException e) when (AccessErrors.IsRefusal(e.Code))
        {
            // Moves end without this knowledge too.
            return [];
        }
    }

    /// <summary>Returns the different rates that brokers have, in bytes per second.</summary>
    public async Task<IReadOnlyList<string?>> RatesAsync() =>
        [.. (await BrokerLimitsAsync()).SelectMany(static broker => broker.Limits).Select(static limit => limit.Value).Distinct()];

    /// <summary>Returns whether a broker has a rate of its own, or a topic has limited replicas.</summary>
    public async Task<bool> IsSetAsync() =>
        (await TopicLimitsAsync((await AllTopicsAsync()).Select(static topic => topic.Name)))
            .Concat(await BrokerLimitsAsync())
            .Any(static each => each.Limits.Length > 0);

    /// <summary>Removes all limits, also those that an interrupted command left behind.</summary>
    /// <returns>The brokers that may keep theirs, because they are down and no other broker takes the change for them.</returns>
    public async Task<IReadOnlyList<int>> ClearAsync()
    {
        IReadOnlyList<TopicMetadata> topics = await AllTopicsAsync();
        foreach ((ConfigResource resource, ConfigEntry[] limits) in await TopicLimitsAsync(topics.Select(static topic => topic.Name)))
            await DeleteAsync(resource, limits);
        ClusterDescription cluster = await session.Admin.Cluster.DescribeAsync(session.Cancellation);
        // Before 4.0, Apache Kafka does not list brokers that are down.
        SortedSet<int> down =
        [
            .. cluster.Fenced.Select(static broker => broker.Id),
            .. topics.SelectMany(static topic => topic.Partitions).SelectMany(static each => each.Replicas),
        ];
        foreach (BrokerEndpoint broker in cluster.Brokers)
            _ = await TryClearAsync(broker) ? down.Remove(broker.Id) : down.Add(broker.Id);
        List<int> kept = [];
        foreach (int broker in down)
        {
            if (!await TryClearThroughOtherAsync(broker))
                kept.Add(broker);
        }

        return kept;
    }

    private async Task<IReadOnlyList<TopicMetadata>> AllTopicsAsync()
    {
        await Visibility.RequireTopicsAsync(session);
        return await session.Admin.Topics.ListAsync(session.Cancellation);
    }

    // A broker that has just died is still listed.
    private async Task<bool> TryClearAsync(BrokerEndpoint broker)
    {
        try
        {
            await session.Client.Cluster.BrokerAsync(broker.Id, LinkPurpose.General, session.Cancellation);
            await DeleteAsync(Resource(broker), await LimitsOfAsync(broker));
            return true;
        }
        catch (KafkaException e) when (e is KafkaConnectionException or KafkaTimeoutException or { IsRetriable: true })
        {
            return false;
        }
    }

    // Brokers of Apache Kafka and of earlier releases change only their own configuration.
    private async Task<bool> TryClearThroughOtherAsync(int broker)
    {
        var request = new IncrementalAlterConfigsRequest();
        IncrementalAlterConfigsRequest.AlterConfigsResource resource = request.Resources.Add();
        (resource.ResourceType, resource.ResourceName) = ((sbyte)ConfigResourceType.Broker, $"{broker}");
        foreach (string key in (string[])[LeaderRate, FollowerRate])
        {
            IncrementalAlterConfigsRequest.AlterableConfig config = resource.Configs.Add();
            (config.Name, config.ConfigOperation, config.Value) = (key, (sbyte)ConfigOperation.Delete, null);
        }

        KafkaConnection other = await session.Client.Cluster.AnyAsync(isRepeated: false, session.Cancellation);
        IncrementalAlterConfigsResponse response = await other.SendAsync(request, cancellation: session.Cancellation);
        return response.Responses.All(static each => (ErrorCode)each.ErrorCode is ErrorCode.None or ErrorCode.BrokerIdNotRegistered);
    }

    private async Task SetAsync(long bytesPerSecond, PartitionReassignment[] moves)
    {
        foreach (BrokerEndpoint broker in (await session.Admin.Cluster.DescribeAsync(session.Cancellation)).Brokers)
            await WriteAsync(Resource(broker), [Set(LeaderRate, $"{bytesPerSecond}"), Set(FollowerRate, $"{bytesPerSecond}")]);
        foreach (
            IGrouping<string, PartitionReassignment> topic in moves.GroupBy(static move => move.Partition.Topic, StringComparer.Ordinal)
        )
        {
            string leaders = List(topic, static move => move.Replicas.Except(move.Adding)),
                followers = List(topic, static move => move.Adding);
            await WriteAsync(
                new ConfigResource(ConfigResourceType.Topic, topic.Key),
                [Set(LeaderReplicas, leaders), Set(FollowerReplicas, followers)]
            );
        }
    }

    private async Task<IReadOnlyList<(ConfigResource Resource, ConfigEntry[] Limits)>> TopicLimitsAsync(IEnumerable<string> topics) =>
        [
            .. from topic in await Visibility.RequireConfigsAsync(session, topics, [LeaderReplicas, FollowerReplicas])
            select (
                new ConfigResource(ConfigResourceType.Topic, topic.Key),
                topic.Value.Where(static entry => entry.Source == ConfigSource.DynamicTopic).ToArray()
            ),
        ];

    private async Task<IReadOnlyList<(ConfigResource Resource, ConfigEntry[] Limits)>> BrokerLimitsAsync()
    {
        List<(ConfigResource, ConfigEntry[])> found = [];
        foreach (BrokerEndpoint broker in (await session.Admin.Cluster.DescribeAsync(session.Cancellation)).Brokers)
            found.Add((Resource(broker), await LimitsOfAsync(broker)));
        return found;
    }

    private async Task<ConfigEntry[]> LimitsOfAsync(BrokerEndpoint broker) =>
        [
            .. from entry in await BrokerSettings.EntriesAsync(session, broker.Id)
            where entry is { Name: LeaderRate or FollowerRate, Source: ConfigSource.DynamicBroker }
            select entry,
        ];

    private Task WriteAsync(ConfigResource resource, ConfigChange[] limits)
    {
        written[resource] = [.. limits.Select(static limit => limit.Name)];
        return AlterAsync(resource, limits);
    }

    private async Task DeleteAsync(ConfigResource resource, ConfigEntry[] limits)
    {
        IEnumerable<string> keys = limits.Select(static limit => limit.Name).Union(written.GetValueOrDefault(resource, []));
        ConfigChange[] changes = [.. keys.Select(static key => new ConfigChange(key, ConfigOperation.Delete, null))];
        if (changes.Length > 0)
            await AlterAsync(resource, changes);
    }

    private async Task AlterAsync(ConfigResource resource, ConfigChange[] changes)
    {
        try
        {
            await session.Admin.Configs.AlterAsync(resource, changes, cancellation: session.Cancellation);
        }
        catch (KafkaException e) when (resource.Type == ConfigResourceType.Topic && e.Code == ErrorCode.UnknownTopicOrPartition)
        {
            // The topic was deleted meanwhile, and its settings with it.
        }
    }

    private static ConfigResource Resource(BrokerEndpoint broker) => new(ConfigResourceType.Broker, $"{broker.Id}");

    private static ConfigChange Set(string key, string value) => new(key, ConfigOperation.Set, value);

    private static string List(IEnumerable<PartitionReassignment> moves, Func<PartitionReassignment, IEnumerable<int>> replicas)
    {
        string[] items = [.. moves.SelectMany(move => replicas(move).Select(broker => $"{move.Partition.Partition}:{broker}")).Distinct()];
        return items.Length > ListedReplicas ? AllReplicas : string.Join(',', items);
    }
}
