using Moldau.Client.Clusters;
using Moldau.Client.Connections;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Client.Admin;

/// <summary>Represents a cluster with its brokers.</summary>
/// <param name="ClusterId">The id of the cluster.</param>
/// <param name="ControllerId">The id of the broker that accepts admin requests; -1 if there is none.</param>
/// <param name="Brokers">The brokers that are alive.</param>
public sealed record ClusterDescription(string ClusterId, int ControllerId, IReadOnlyList<BrokerEndpoint> Brokers)
{
    /// <summary>
    /// Gets the brokers that are registered but fenced, because they are down or still starting (KIP-1073). Empty if the broker does not
    /// report them.
    /// </summary>
    public IReadOnlyList<BrokerEndpoint> Fenced { get; init; } = [];
}

/// <summary>Represents a log directory of a broker (DescribeLogDirs).</summary>
/// <param name="Path">The path on the broker.</param>
/// <param name="Error"><see cref="ErrorCode.None"/>, or the error of an offline directory.</param>
/// <param name="TotalBytes">The size of the file system; -1 if unknown.</param>
/// <param name="UsableBytes">The free space of the file system; -1 if unknown.</param>
/// <param name="Replicas">The replicas in the directory.</param>
public sealed record LogDirDescription(
    string Path,
    ErrorCode Error,
    long TotalBytes,
    long UsableBytes,
    IReadOnlyList<LogDirReplica> Replicas
)
{
    /// <summary>Throws if the call has failed for the directory.</summary>
    /// <exception cref="KafkaException">The call has failed.</exception>
    public void ThrowIfFailed()
    {
        if (Error != ErrorCode.None)
            throw KafkaException.Of(Error, $"log directory {Path}");
    }

    /// <summary>Gets whether the directory gets no new replicas (KIP-1066). False if the broker does not report it.</summary>
    public bool IsCordoned { get; init; }
}

/// <summary>Represents a replica in a log directory.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Bytes">The size of the log.</param>
/// <param name="OffsetLag">The number of offsets by which the replica is behind.</param>
/// <param name="IsFuture">Whether the replica is being moved to this directory.</param>
public sealed record LogDirReplica(TopicPartition Partition, long Bytes, long OffsetLag, bool IsFuture);

/// <summary>Describes the cluster: brokers, their API versions and log directories. See <see cref="AdminClient"/>.</summary>
public sealed class ClusterAdmin
{
    private const short FirstVersionWithFenced = 2;
    private readonly Cluster cluster;
    private readonly AdminRequests requests;

    internal ClusterAdmin(Cluster cluster, AdminRequests requests)
    {
        this.cluster = cluster;
        this.requests = requests;
    }

    /// <summary>Returns the id and the brokers of the cluster (DescribeCluster; before Kafka 2.8, Metadata).</summary>
    public async Task<ClusterDescription> DescribeAsync(CancellationToken cancellation = default)
    {
        try
        {
            DescribeClusterResponse response = await requests.AnyAsync(
                "the cluster",
                ApiKey.DescribeCluster,
                static version => new DescribeClusterRequest { IncludeFencedBrokers = version >= FirstVersionWithFenced },
                static response => (ErrorCode)response.ErrorCode,
                cancellation
            );
            return new ClusterDescription(response.ClusterId, response.ControllerId, Brokers(response, fenced: false))
            {
                Fenced = Brokers(response, fenced: true),
            };
        }
        catch (UnsupportedApiException)
        {
            IReadOnlyList<BrokerEndpoint> brokers = await requests.BrokersAsync(cancellation);
            ClusterSnapshot known = cluster.Snapshot;
            return new ClusterDescription(known.ClusterId ?? "", known.ControllerId, [.. brokers.OrderBy(static broker => broker.Id)]);
        }
    }

    /// <summary>Returns the API versions that a broker supports, and the features of the cluster (ApiVersions).</summary>
    /// <param name="broker">The id of the broker; null for any broker.</param>
    /// <param name="cancellation">Stops waiting.</param>
    public Task<ApiVersionSet> VersionsAsync(int? broker = null, CancellationToken cancellation = default) =>
        cluster.Retries.RunAsync(
            "API versions of a broker",
            cluster.Options.OperationTimeout,
            async token =>
            {
                KafkaConnection connection = broker is { } id
                    ? await cluster.BrokerAsync(id, token)
                    : await cluster.AnyAsync(isRepeated: false, token);
                return connection.Versions;
            },
            cancellation
        );

    /// <summary>Removes a broker that was shut down for good from the cluster (UnregisterBroker).</summary>
    /// <exception cref="KafkaException">The broker is not registered or, with Moldau's controller, is running.</exception>
    public async Task UnregisterBrokerAsync(int broker, CancellationToken cancellation = default)
    {
        UnregisterBrokerResponse response = await requests.AnyAsync(
            $"broker {broker}",
            ApiKey.UnregisterBroker,
            _ => new UnregisterBrokerRequest { BrokerId = broker },
            static response => AdminRequests.Retriable(response.ErrorCode),
            cancellation
        );
        if (response.ErrorCode != 0)
            throw KafkaException.Of((ErrorCode)response.ErrorCode, $"broker {broker}", response.ErrorMessage);
    }

    /// <summary>Removes a controller that was shut down for good from the cluster (UnregisterController).</summary>
    /// <exception cref="KafkaException">The controller is not registered.</exception>
    public async Task UnregisterControllerAsync(int controller, CancellationToken cancellation = default)
    {
        UnregisterControllerResponse response = await requests.AnyAsync(
            $"controller {controller}",
            ApiKey.UnregisterController,
            _ => new UnregisterControllerRequest { ControllerId = controller },
            static response => AdminRequests.Retriable(response.ErrorCode),
            cancellation
        );
        if (response.ErrorCode != 0)
            throw KafkaException.Of((ErrorCode)response.ErrorCode, $"controller {controller}", response.ErrorMessage);
    }

    /// <summary>Returns the log directories of a broker (DescribeLogDirs).</summary>
    public async Task<IReadOnlyList<LogDirDescription>> DescribeLogDirsAsync(int broker, CancellationToken cancellation = default)
    {
        DescribeLogDirsResponse response = await requests.BrokerAsync(
            $"log directories of broker {broker}",
            broker,
            LinkPurpose.Disks,
            ApiKey.DescribeLogDirs,
            _ => new DescribeLogDirsRequest { Topics = null },
            static response => (ErrorCode)response.ErrorCode,
            cancellation
        );
        return Directories(response);
    }

    /// <summary>
    /// Returns the log directories of a broker with the replicas of some partitions (DescribeLogDirs). Makes one attempt, on a separate
    /// connection, so that an abandoned request does not delay other calls.
    /// </summary>
    internal async Task<IReadOnlyList<LogDirDescription>> DescribeLogDirsOnceAsync(
        int broker,
        IEnumerable<TopicPartition> partitions,
        CancellationToken cancellation
    )
    {
        var request = new DescribeLogDirsRequest { Topics = [] };
        foreach (IGrouping<string, TopicPartition> ofTopic in partitions.GroupBy(static partition => partition.Topic))
        {
            DescribeLogDirsRequest.DescribableLogDirTopic topic = request.Topics.Add();
            topic.Topic = ofTopic.Key;
            foreach (TopicPartition partition in ofTopic)
                topic.Partitions.Add(partition.Partition);
        }

        KafkaConnection connection = await cluster.BrokerAsync(broker, LinkPurpose.Disks, cancellation);
        DescribeLogDirsResponse response = await connection.SendAsync(request, cancellation: cancellation);
        return response.ErrorCode == 0
            ? Directories(response)
            : throw KafkaException.Of((ErrorCode)response.ErrorCode, $"log directories of broker {broker}", ApiKey.DescribeLogDirs);
    }

    private static List<LogDirDescription> Directories(DescribeLogDirsResponse response)
    {
        return
        [
            .. response.Results.Select(static directory => new LogDirDescription(
                directory.LogDir,
                (ErrorCode)directory.ErrorCode,
                directory.TotalBytes,
                directory.UsableBytes,
                [
                    .. from topic in directory.Topics
                    from partition in topic.Partitions
                    select new LogDirReplica(
                        new TopicPartition(topic.Name, partition.PartitionIndex),
                        partition.PartitionSize,
                        partition.OffsetLag,
                        partition.IsFutureKey
                    ),
                ]
            )
            {
                IsCordoned = directory.IsCordoned,
            }),
        ];
    }

    private static List<BrokerEndpoint> Brokers(DescribeClusterResponse response, bool fenced)
    {
        List<BrokerEndpoint> brokers =
        [
            .. response
                .Brokers.Where(broker => broker.IsFenced == fenced)
                .Select(static broker => new BrokerEndpoint(broker.BrokerId, broker.Host, broker.Port, broker.Rack)),
        ];
        brokers.Sort(static (left, right) => left.Id.CompareTo(right.Id));
        return brokers;
    }
}
