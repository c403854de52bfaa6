using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Client.Admin;

/// <summary>Defines the type of a leader election. The values are those of the Kafka protocol.</summary>
public enum ElectionType : sbyte
{
    /// <summary>Elects the preferred leader, which is the first replica, if it is in sync.</summary>
    Preferred = 0,

    /// <summary>Elects a replica that is alive, for partitions without a leader: on Moldau the longest. Records may be lost.</summary>
    Unclean = 1,
}

/// <summary>Represents the result of an election or a reassignment for one partition.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Error"><see cref="ErrorCode.None"/> for success, otherwise the error code.</param>
/// <param name="Message">The error message of the broker, if there is one.</param>
public sealed record PartitionResult(TopicPartition Partition, ErrorCode Error, string? Message)
{
    /// <summary>Throws if the call has failed for the partition.</summary>
    /// <exception cref="KafkaException">The call has failed.</exception>
    public void ThrowIfFailed()
    {
        if (Error != ErrorCode.None)
            throw KafkaException.Of(Error, Partition.ToString(), Message);
    }
}

/// <summary>Represents a reassignment in progress.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Replicas">The node ids of all current replicas.</param>
/// <param name="Adding">The node ids of the replicas that are being added.</param>
/// <param name="Removing">The node ids of the replicas that are removed when the new ones are in sync.</param>
public sealed record PartitionReassignment(
    TopicPartition Partition,
    IReadOnlyList<int> Replicas,
    IReadOnlyList<int> Adding,
    IReadOnlyList<int> Removing
);

/// <summary>Elects leaders and assigns replicas to brokers. See <see cref="AdminClient"/>.</summary>
public sealed class ReplicaAdmin
{
    // Controllers refuse a request that changes more than 10,000 partitions.
    private const int PartitionsPerRequest = 1000;
    private readonly AdminRequests requests;
    private readonly TopicAdmin topics;
    private readonly ReplicaDirectories directories;

    internal ReplicaAdmin(AdminRequests requests, TopicAdmin topics, ClusterAdmin cluster)
    {
        directories = new ReplicaDirectories(requests, cluster);
        this.requests = requests;
        this.topics = topics;
    }

    /// <summary>
    /// Elects leaders (ElectLeaders). For all partitions, the result contains only those that needed an election. Too many elections for
    /// one request are spread over several. The message of an unclean election names the replicas that could not be compared.
    /// </summary>
    /// <param name="type">The type of the election.</param>
    /// <param name="partitions">The partitions; null for all.</param>
    /// <param name="cancellation">Stops waiting.</param>
    /// <exception cref="KafkaException">A request has failed as a whole. Earlier ones have been carried out.</exception>
    public Task<IReadOnlyList<PartitionResult>> ElectLeadersAsync(
        ElectionType type,
        IReadOnlyCollection<TopicPartition>? partitions = null,
        CancellationToken cancellation = default
    ) => ElectAsync(type, partitions, null, cancellation);

    /// <summary>Elects leaders for a caller that knows how far a backup would fill the empty replicas.</summary>
    internal async Task<IReadOnlyList<PartitionResult>> ElectAsync(
        ElectionType type,
        IReadOnlyCollection<TopicPartition>? partitions,
        ILookup<TopicPartition, long>? savedEnds,
        CancellationToken cancellation
    )
    {
        try
        {
            return await ElectOnceAsync(type, partitions, savedEnds, cancellation);
        }
        catch (KafkaException e) when (IsTooLarge(e, partitions?.Count))
        {
            IEnumerable<TopicPartition> all = partitions
                ?? (await topics.ListAsync(cancellation)).SelectMany(static topic =>
                    topic.Partitions.Select(partition => new TopicPartition(topic.Name, partition.Number))
                );
            IReadOnlyList<PartitionResult> results = await InPortionsAsync(all, portion =>
                ElectOnceAsync(type, portion, savedEnds, cancellation)
            );
            return partitions is null ? [.. results.Where(static result => result.Error != ErrorCode.ElectionNotNeeded)] : results;
        }
    }

    /// <summary>
    /// Starts to move partitions to other brokers (AlterPartitionReassignments). The moves continue after the call. Too many moves for one
    /// request are spread over several.
    /// </summary>
    /// <param name="targets">The node ids of the new replicas of each partition, starting with the preferred leader; null cancels a
    /// reassignment in progress.</param>
    /// <param name="mayChangeFactor">Whether the replication factor may change.</param>
    /// <param name="cancellation">Stops waiting.</param>
    /// <exception cref="KafkaException">A request has failed as a whole. Earlier ones have been carried out.</exception>
    public async Task<IReadOnlyList<PartitionResult>> ReassignAsync(
        IReadOnlyDictionary<TopicPartition, IReadOnlyList<int>?> targets,
        bool mayChangeFactor = true,
        CancellationToken cancellation = default
    )
    {
        try
        {
            return await ReassignOnceAsync(targets, mayChangeFactor, cancellation);
        }
        catch (KafkaException e) when (IsTooLarge(e, targets.Count))
        {
            return await InPortionsAsync(targets, portion => ReassignOnceAsync(portion, mayChangeFactor, cancellation));
        }
    }

    /// <summary>Returns the reassignments in progress (ListPartitionReassignments).</summary>
    /// <exception cref="KafkaException">The controller cannot be reached.</exception>
    public async Task<IReadOnlyList<PartitionReassignment>> ListReassignmentsAsync(CancellationToken cancellation = default)
    {
        ListPartitionReassignmentsResponse response = await requests.AnyAsync(
            "reassignments",
            ApiKey.ListPartitionReassignments,
            _ => new ListPartitionReassignmentsRequest { TimeoutMs = requests.TimeoutMs, Topics = null },
            static response => (ErrorCode)response.ErrorCode,
            cancellation
        );
        return
        [
            .. from topic in response.Topics
            from partition in topic.Partitions
            select new PartitionReassignment(
                new TopicPartition(topic.Name, partition.PartitionIndex),
                [.. partition.Replicas],
                [.. partition.AddingReplicas],
                [.. partition.RemovingReplicas]
            ),
        ];
    }

    /// <summary>
    /// Returns the log end offset of each replica on a broker, of followers too (ListOffsets). The difference from the leader's shows how
    /// far a follower is behind.
    /// </summary>
    /// <param name="broker">The id of the broker.</param>
    /// <param name="partitions">The partitions with a replica on the broker.</param>
    /// <param name="cancellation">Stops waiting.</param>
    /// <exception cref="KafkaException">The broker cannot be reached.</exception>
    public async Task<IReadOnlyList<ListedOffset>> LogEndOffsetsAsync(
        int broker,
        IReadOnlyCollection<TopicPartition> partitions,
        CancellationToken cancellation = default
    ) => [.. (await OffsetLookup.LogEndsAsync(requests, broker, partitions, cancellation)).Values];

    /// <summary>Returns the log directories in which a broker keeps replicas (DescribeLogDirs).</summary>
    /// <param name="broker">The id of the broker.</param>
    /// <param name="partitions">The partitions.</param>
    /// <param name="cancellation">Stops waiting.</param>
    /// <exception cref="KafkaException">The broker cannot be reached.</exception>
    public Task<IReadOnlyList<ReplicaLocation>> LocateAsync(
        int broker,
        IReadOnlyCollection<TopicPartition> partitions,
        CancellationToken cancellation = default
    ) => directories.FindAsync(broker, partitions, cancellation);

    /// <summary>
    /// Starts to move replicas to other log directories of their broker (AlterReplicaLogDirs). The moves continue after the call;
    /// <see cref="LocateAsync"/> shows their progress. A replica that the broker does not have yet is created in the directory later.
    /// </summary>
    /// <param name="broker">The id of the broker.</param>
    /// <param name="targets">The absolute path of the new log directory of each partition.</param>
    /// <param name="cancellation">Stops waiting.</param>
    /// <exception cref="KafkaException">The broker cannot be reached.</exception>
    public Task<IReadOnlyList<PartitionResult>> MoveToDirectoriesAsync(
        int broker,
        IReadOnlyDictionary<TopicPartition, string> targets,
        CancellationToken cancellation = default
    ) => directories.MoveAsync(broker, targets, cancellation);

    // The controller has then changed nothing.
    private static bool IsTooLarge(KafkaException failure, int? partitions) =>
        failure.Code == ErrorCode.PolicyViolation && (partitions is null or > PartitionsPerRequest);

    private static async Task<IReadOnlyList<PartitionResult>> InPortionsAsync<T>(
        IEnumerable<T> items,
        Func<T[], Task<IReadOnlyList<PartitionResult>>> send
    )
    {
        List<PartitionResult> results = [];
        foreach (T[] portion in items.Chunk(PartitionsPerRequest))
            results.AddRange(await send(portion));
        return results;
    }

    private async Task<IReadOnlyList<PartitionResult>> ElectOnceAsync(
        ElectionType type,
        IReadOnlyCollection<TopicPartition>? partitions,
        ILookup<TopicPartition, long>? savedEnds,
        CancellationToken cancellation
    )
    {
        ElectLeadersRequest request = ElectionRequest(type, partitions);
        ILookup<TopicPartition, int>? silent = null;
        if (type == ElectionType.Unclean)
        {
            (var shorter, silent) = await new ShorterReplicas(requests, topics).FindAsync(partitions, savedEnds, cancellation);
            request.ShorterReplicas =
            [
                .. shorter.Select(static each => new ShorterReplica(each.Item1.Topic, each.Item1.Partition, each.Item2)),
            ];
        }

        ElectLeadersResponse response = await requests.AnyAsync(
            "leader election",
            ApiKey.ElectLeaders,
            _ => request,
            static response => (ErrorCode)response.ErrorCode,
            cancellation
        );
        return
        [
            .. from topic in response.ReplicaElectionResults
            from partition in topic.PartitionResult
            let name = new TopicPartition(topic.Topic, partition.PartitionId)
            select new PartitionResult(
                name,
                (ErrorCode)partition.ErrorCode,
                partition.ErrorCode == 0 && silent?.Contains(name) == true
                    ? $"The longest replica may not be the leader: broker {string.Join(" and ", silent[name])} did not tell how far its log reaches."
                    : partition.ErrorMessage
            ),
        ];
    }

    private async Task<IReadOnlyList<PartitionResult>> ReassignOnceAsync(
        IReadOnlyCollection<KeyValuePair<TopicPartition, IReadOnlyList<int>?>> targets,
        bool mayChangeFactor,
        CancellationToken cancellation
    )
    {
        AlterPartitionReassignmentsResponse response = await requests.AnyAsync(
            "reassignment",
            ApiKey.AlterPartitionReassignments,
            version =>
            {
                if (version == 0 && !mayChangeFactor)
                    throw new KafkaException(ErrorCode.UnsupportedVersion, "this broker cannot enforce an unchanged replication factor");
                return ReassignmentRequest(targets, mayChangeFactor);
            },
            static response => (ErrorCode)response.ErrorCode,
            cancellation
        );
        return
        [
            .. from topic in response.Responses
            from partition in topic.Partitions
            select new PartitionResult(
                new TopicPartition(topic.Name, partition.PartitionIndex),
                (ErrorCode)partition.ErrorCode,
                partition.ErrorMessage
            ),
        ];
    }

    private ElectLeadersRequest ElectionRequest(ElectionType type, IReadOnlyCollection<TopicPartition>? partitions)
    {
        var request = new ElectLeadersRequest
        {
            TimeoutMs = requests.TimeoutMs,
            ElectionType = (sbyte)type,
            TopicPartitions = null,
        };
        if (partitions is null)
            return request;
        request.TopicPartitions = [];
        foreach (IGrouping<string, TopicPartition> group in partitions.GroupBy(static partition => partition.Topic))
        {
            ElectLeadersRequest.TopicPartitionsEntry topic = request.TopicPartitions.Add();
            topic.Topic = group.Key;
            topic.Partitions.AddRange(group.Select(static partition => partition.Partition));
        }

        return request;
    }

    private AlterPartitionReassignmentsRequest ReassignmentRequest(
        IReadOnlyCollection<KeyValuePair<TopicPartition, IReadOnlyList<int>?>> targets,
        bool mayChangeFactor
    )
    {
        var request = new AlterPartitionReassignmentsRequest
        {
            TimeoutMs = requests.TimeoutMs,
            AllowReplicationFactorChange = mayChangeFactor,
        };
        foreach (
            IGrouping<string, KeyValuePair<TopicPartition, IReadOnlyList<int>?>> group in targets.GroupBy(static target => target.Key.Topic)
        )
        {
            AlterPartitionReassignmentsRequest.ReassignableTopic topic = request.Topics.Add();
            topic.Name = group.Key;
            foreach ((TopicPartition partition, IReadOnlyList<int>? replicas) in group)
            {
                AlterPartitionReassignmentsRequest.ReassignablePartition entry = topic.Partitions.Add();
                entry.PartitionIndex = partition.Partition;
                entry.Replicas = replicas is null ? null : [.. replicas];
            }
        }

        return request;
    }
}
