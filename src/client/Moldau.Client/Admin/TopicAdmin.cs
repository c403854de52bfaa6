using Moldau.Client.Clusters;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Client.Admin;

/// <summary>Represents a topic to create.</summary>
/// <param name="Name">The name.</param>
/// <param name="Partitions">The number of partitions; -1 for the default of the broker.</param>
/// <param name="ReplicationFactor">The replication factor; -1 for the default of the broker.</param>
public sealed record NewTopic(string Name, int Partitions = -1, short ReplicationFactor = -1)
{
    /// <summary>Gets the topic configuration.</summary>
    public IReadOnlyDictionary<string, string> Configs { get; init; } = new Dictionary<string, string>();

    /// <summary>Gets the node ids of the replicas for each partition; null to let the controller choose them.</summary>
    public IReadOnlyList<IReadOnlyList<int>>? Assignment { get; init; }
}

/// <summary>Represents the result of the creation of a topic.</summary>
/// <param name="Name">The name of the topic.</param>
/// <param name="Id">The topic id; zero if the topic was not created.</param>
/// <param name="Partitions">The number of partitions; -1 if unknown.</param>
/// <param name="ReplicationFactor">The replication factor; -1 if unknown.</param>
/// <param name="Error"><see cref="ErrorCode.None"/> for success, otherwise the error code.</param>
/// <param name="Message">The error message of the broker, if there is one.</param>
public sealed record TopicCreation(string Name, Uuid Id, int Partitions, int ReplicationFactor, ErrorCode Error, string? Message)
{
    /// <summary>Throws if the topic was not created.</summary>
    /// <exception cref="KafkaException">The topic was not created.</exception>
    public void ThrowIfFailed()
    {
        if (Error != ErrorCode.None)
            throw KafkaException.Of(Error, $"topic '{Name}'", Message);
    }
}

/// <summary>Creates, deletes and describes topics, and adds partitions. See <see cref="AdminClient"/>.</summary>
public sealed class TopicAdmin
{
    private const short FirstDeleteByState = 6;
    private readonly AdminRequests requests;

    internal TopicAdmin(AdminRequests requests) => this.requests = requests;

    /// <summary>Creates topics (CreateTopics) and returns a result for each of them.</summary>
    /// <param name="topics">The topics to create.</param>
    /// <param name="validateOnly">Whether to validate the request without creating topics.</param>
    /// <param name="cancellation">Stops waiting.</param>
    public Task<IReadOnlyList<TopicCreation>> CreateAsync(
        IReadOnlyCollection<NewTopic> topics,
        bool validateOnly = false,
        CancellationToken cancellation = default
    ) =>
        requests.WithinQuotaAsync(
            topics,
            async some =>
            {
                CreateTopicsResponse response = await requests.AnyAsync(
                    "create topics",
                    ApiKey.CreateTopics,
                    _ => CreateRequest(some, validateOnly),
                    WholeError,
                    cancellation
                );
                return (response.Topics.Select(Read).ToList(), response.ThrottleTimeMs);
            },
            static topic => topic.Name,
            static result => (result.Name, result.Error),
            cancellation
        );

    /// <summary>Deletes topics (DeleteTopics) and returns a result for each of them.</summary>
    public Task<IReadOnlyList<ItemResult>> DeleteAsync(IReadOnlyCollection<string> topics, CancellationToken cancellation = default) =>
        requests.WithinQuotaAsync(
            topics,
            async some =>
            {
                DeleteTopicsResponse response = await requests.AnyAsync(
                    "delete topics",
                    ApiKey.DeleteTopics,
                    version => DeleteRequest(some, version),
                    static response =>
                        response.Responses.Count > 0 && response.Responses.All(each => each.ErrorCode == (short)ErrorCode.NotController)
                            ? ErrorCode.NotController
                            : ErrorCode.None,
                    cancellation
                );
                return (
                    response
                        .Responses.Select(static each => new ItemResult(
                            each.Name ?? each.TopicId.ToString(),
                            (ErrorCode)each.ErrorCode,
                            each.ErrorMessage
                        ))
                        .ToList(),
                    response.ThrottleTimeMs
                );
            },
            static topic => topic,
            static result => (result.Name, result.Error),
            cancellation
        );

    /// <summary>Adds partitions to a topic (CreatePartitions).</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="total">The new total number of partitions.</param>
    /// <param name="validateOnly">Whether to validate the request without adding partitions.</param>
    /// <param name="cancellation">Stops waiting.</param>
    public Task<ItemResult> AddPartitionsAsync(
        string topic,
        int total,
        bool validateOnly = false,
        CancellationToken cancellation = default
    ) => AddAsync(topic, total, null, validateOnly, cancellation);

    /// <summary>Adds partitions to a topic on given brokers (CreatePartitions).</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="total">The new total number of partitions.</param>
    /// <param name="assignment">The node ids of the replicas of each new partition, starting with the preferred leader.</param>
    /// <param name="validateOnly">Whether to validate the request without adding partitions.</param>
    /// <param name="cancellation">Stops waiting.</param>
    public Task<ItemResult> AddPartitionsAsync(
        string topic,
        int total,
        IReadOnlyList<IReadOnlyList<int>> assignment,
        bool validateOnly = false,
        CancellationToken cancellation = default
    ) => AddAsync(topic, total, assignment, validateOnly, cancellation);

    /// <summary>Returns all topics with their partitions (Metadata).</summary>
    public async Task<IReadOnlyList<TopicMetadata>> ListAsync(CancellationToken cancellation = default) =>
        [.. (await MetadataAsync(null, cancellation)).Select(static topic => topic.Describe())];

    /// <summary>
    /// Returns topics with their partitions (Metadata). If a topic does not exist, <see cref="TopicMetadata.Error"/> is set. Does not
    /// create topics.
    /// </summary>
    public async Task<IReadOnlyList<TopicMetadata>> DescribeAsync(
        IReadOnlyCollection<string> topics,
        CancellationToken cancellation = default
    ) => [.. (await MetadataAsync(topics, cancellation)).Select(static topic => topic.Describe())];

    /// <summary>Returns all topics, ordered by name, for callers that need the partitions of only a few.</summary>
    internal Task<ListedTopic[]> ListNamesAsync(CancellationToken cancellation) => MetadataAsync(null, cancellation);

    /// <summary>Returns topics as one broker knows them.</summary>
    internal async Task<IReadOnlyList<TopicMetadata>> DescribeAtAsync(
        int broker,
        IReadOnlyCollection<string> topics,
        CancellationToken cancellation
    )
    {
        MetadataResponse response = await requests.BrokerAsync(
            "metadata",
            broker,
            ApiKey.Metadata,
            _ => DescribeRequest(topics),
            static response => (ErrorCode)response.ErrorCode,
            cancellation
        );
        return [.. response.Topics.Select(static topic => new ListedTopic(topic).Describe())];
    }

    private async Task<ItemResult> AddAsync(
        string topic,
        int total,
        IReadOnlyList<IReadOnlyList<int>>? assignment,
        bool validateOnly,
        CancellationToken cancellation
    )
    {
        IReadOnlyList<ItemResult> results = await requests.WithinQuotaAsync(
            [topic],
            async _ =>
            {
                CreatePartitionsResponse response = await requests.AnyAsync(
                    $"partitions of topic '{topic}'",
                    ApiKey.CreatePartitions,
                    _ => PartitionsRequest(topic, total, assignment, validateOnly),
                    static response =>
                        response.Results.Any(each => each.ErrorCode == (short)ErrorCode.NotController)
                            ? ErrorCode.NotController
                            : ErrorCode.None,
                    cancellation
                );
                return (
                    response
                        .Results.Select(static each => new ItemResult(each.Name, (ErrorCode)each.ErrorCode, each.ErrorMessage))
                        .ToList(),
                    response.ThrottleTimeMs
                );
            },
            static name => name,
            static result => (result.Name, result.Error),
            cancellation
        );
        return results[0];
    }

    private async Task<ListedTopic[]> MetadataAsync(IReadOnlyCollection<string>? topics, CancellationToken cancellation)
    {
        MetadataResponse response = await requests.AnyAsync(
            "metadata",
            ApiKey.Metadata,
            _ => DescribeRequest(topics),
            static response => (ErrorCode)response.ErrorCode,
            cancellation
        );
        ListedTopic[] found = [.. response.Topics.Select(static topic => new ListedTopic(topic))];
        Array.Sort(found, static (left, right) => string.CompareOrdinal(left.Name, right.Name));
        return found;
    }

    private static MetadataRequest DescribeRequest(IReadOnlyCollection<string>? topics)
    {
        var request = new MetadataRequest { AllowAutoTopicCreation = false, Topics = topics is null ? null : new() };
        foreach (string topic in topics ?? [])
            request.Topics!.Add().Name = topic;
        return request;
    }

    private CreateTopicsRequest CreateRequest(IReadOnlyCollection<NewTopic> topics, bool validateOnly)
    {
        var request = new CreateTopicsRequest { TimeoutMs = requests.TimeoutMs, ValidateOnly = validateOnly };
        foreach (NewTopic topic in topics)
        {
            CreateTopicsRequest.CreatableTopic entry = request.Topics.Add();
            entry.Name = topic.Name;
            entry.NumPartitions = topic.Assignment is null ? topic.Partitions : -1;
            entry.ReplicationFactor = topic.Assignment is null ? topic.ReplicationFactor : (short)-1;
            foreach ((string name, string value) in topic.Configs)
            {
                CreateTopicsRequest.CreatableTopicConfig config = entry.Configs.Add();
                config.Name = name;
                config.Value = value;
            }

            int partition = 0;
            foreach (IReadOnlyList<int> brokers in topic.Assignment ?? [])
            {
                CreateTopicsRequest.CreatableReplicaAssignment assignment = entry.Assignments.Add();
                assignment.PartitionIndex = partition++;
                assignment.BrokerIds.AddRange(brokers);
            }
        }

        return request;
    }

    private static TopicCreation Read(CreateTopicsResponse.CreatableTopicResult topic) =>
        new(topic.Name, topic.TopicId, topic.NumPartitions, topic.ReplicationFactor, (ErrorCode)topic.ErrorCode, topic.ErrorMessage);

    private DeleteTopicsRequest DeleteRequest(IReadOnlyCollection<string> topics, short version)
    {
        var request = new DeleteTopicsRequest { TimeoutMs = requests.TimeoutMs };
        foreach (string topic in topics)
        {
            if (version >= FirstDeleteByState)
                request.Topics.Add().Name = topic;
            else
                request.TopicNames.Add(topic);
        }

        return request;
    }

    private CreatePartitionsRequest PartitionsRequest(
        string topic,
        int total,
        IReadOnlyList<IReadOnlyList<int>>? assignment,
        bool validateOnly
    )
    {
        var request = new CreatePartitionsRequest { TimeoutMs = requests.TimeoutMs, ValidateOnly = validateOnly };
        CreatePartitionsRequest.CreatePartitionsTopic entry = request.Topics.Add();
        entry.Name = topic;
        entry.Count = total;
        entry.Assignments = assignment is null ? null : [];
        foreach (IReadOnlyList<int> replicas in assignment ?? [])
            entry.Assignments!.Add().BrokerIds.AddRange(replicas);
        return request;
    }

    private static ErrorCode WholeError(CreateTopicsResponse response) =>
        response.Topics.Count > 0 && response.Topics.All(topic => topic.ErrorCode == (short)ErrorCode.NotController)
            ? ErrorCode.NotController
            : ErrorCode.None;
}
