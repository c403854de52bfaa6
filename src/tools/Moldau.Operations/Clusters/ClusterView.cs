using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Insight;
using Moldau.Operations.Balancing;
using Moldau.Operations.Permissions;
using Moldau.Protocol;

namespace Moldau.Operations.Clusters;

/// <summary>Represents the brokers and partitions of a cluster, as its brokers describe them.</summary>
/// <param name="Cluster">The brokers.</param>
/// <param name="Topics">All topics, unless <see cref="Hidden"/> says otherwise.</param>
/// <param name="Directories">The log directories of each broker that answered.</param>
/// <param name="Moving">The reassignments in progress.</param>
internal sealed record ClusterView(
    ClusterDescription Cluster,
    IReadOnlyList<TopicMetadata> Topics,
    IReadOnlyDictionary<int, IReadOnlyList<LogDirDescription>> Directories,
    IReadOnlyDictionary<TopicPartition, PartitionReassignment> Moving
)
{
    /// <summary>
    /// Gets why brokers could not be asked although they run, such as a wrong certificate; empty if each one has answered or is down.
    /// </summary>
    public IReadOnlyDictionary<int, string> Refusals { get; init; } = new Dictionary<int, string>();

    /// <summary>Gets why <see cref="Topics"/> may be incomplete; null if the user sees all.</summary>
    public KafkaException? Hidden { get; init; }

    /// <summary>Gets what the brokers that report it know about all partitions.</summary>
    public IReadOnlyDictionary<int, SurveyReport> Reports { get; init; } = new Dictionary<int, SurveyReport>();

    /// <summary>Gets the number of topics that the user may not describe; null if no broker reports it.</summary>
    public int? HiddenTopics => Reports.Values.Max(static each => (int?)each.HiddenTopics);

    /// <summary>Gets the cluster-wide settings in which brokers differ.</summary>
    public IReadOnlyList<SettingDifference> Differences { get; init; } = [];

    /// <summary>Gets the delays of the brokers that report them.</summary>
    public IReadOnlyDictionary<int, IReadOnlyList<DelayReport>> Delays { get; init; } = new Dictionary<int, IReadOnlyList<DelayReport>>();

    /// <summary>Gets what clients write and read, which plans weigh; empty if it was not measured.</summary>
    public IReadOnlyDictionary<TopicPartition, PartitionTraffic> Traffic { get; init; } =
        new Dictionary<TopicPartition, PartitionTraffic>();

    public IEnumerable<(TopicPartition Id, PartitionMetadata State)> Partitions => DescribedTopic.PartitionsOf(Topics);

    /// <summary>Gets the brokers that count as alive, but do not answer.</summary>
    public IEnumerable<int> Unreachable =>
        Cluster.Brokers.Select(static broker => broker.Id).Where(broker => !Directories.ContainsKey(broker));

    /// <summary>Gets the cluster with only the brokers that have answered.</summary>
    public ClusterDescription Answered =>
        Cluster with
        {
            Brokers = [.. Cluster.Brokers.Where(broker => Directories.ContainsKey(broker.Id))],
            Fenced = [],
        };

    /// <summary>Reads the state of the cluster.</summary>
    /// <exception cref="KafkaException">The cluster has no controller, no broker answers, or the user does not see all topics.</exception>
    public static async Task<ClusterView> ReadAsync(IClusterAccess session)
    {
        ClusterDescription cluster = await session.Admin.Cluster.DescribeAsync(session.Cancellation);
        (IReadOnlyList<TopicMetadata> topics, IReadOnlyDictionary<TopicPartition, PartitionReassignment> moving) =
            await OngoingReassignments.ReadAsync(session);
        BrokerSurvey brokers = await SurveyAsync(session, cluster);
        if (await Visibility.OfTopicsAsync(session, brokers.HiddenTopics) is { } refusal)
            throw refusal;
        return await OfAsync(session, cluster, topics, moving, brokers);
    }

    /// <summary>
    /// Reads as much of the cluster as the user may see, for a change of single topics. Brokers that refuse the user count as unreachable.
    /// </summary>
    /// <exception cref="KafkaException">The cluster has no controller, or no broker answers.</exception>
    public static async Task<ClusterView> ReadVisibleAsync(IClusterAccess session)
    {
        ClusterDescription cluster = await session.Admin.Cluster.DescribeAsync(session.Cancellation);
        (IReadOnlyList<TopicMetadata> topics, IReadOnlyDictionary<TopicPartition, PartitionReassignment> moving) =
            await OngoingReassignments.ReadAsync(session);
        return await OfAsync(session, cluster, topics, moving, await BrokerSurvey.ReadAsync(session, cluster));
    }

    /// <summary>Returns the view with the answers to a survey. Brokers that have not reported their settings are asked for them.</summary>
    public static async Task<ClusterView> OfAsync(
        IClusterAccess session,
        ClusterDescription cluster,
        IReadOnlyList<TopicMetadata> topics,
        IReadOnlyDictionary<TopicPartition, PartitionReassignment> moving,
        BrokerSurvey brokers
    ) =>
        new(cluster, topics, brokers.Directories, moving)
        {
            Refusals = brokers.Refusals,
            Reports = brokers.Reports,
            Differences = await SettingComparison.ReadAsync(session, brokers),
            Delays = brokers.Delays,
        };

    /// <summary>Reads the log directories of all brokers. A broker that is down is omitted.</summary>
    /// <exception cref="KafkaException">A broker that runs could not be asked.</exception>
    public static async Task<IReadOnlyDictionary<int, IReadOnlyList<LogDirDescription>>> ReadDirectoriesAsync(
        IClusterAccess session,
        ClusterDescription cluster
    ) => (await SurveyAsync(session, cluster)).Directories;

    /// <summary>Returns whether a broker, or one of its log directories, is demoted.</summary>
    public bool IsDemoted(int broker) => Delays.GetValueOrDefault(broker)?.Any(static each => each.IsDemoted) == true;

    /// <summary>Returns whether plans give a broker nothing, because it is demoted or lacks a feature of the cluster.</summary>
    public bool Avoids(int broker) =>
        IsDemoted(broker)
        || Differences.Any(each => each.Broker == broker && each.IsProblem)
        || (!Reports.ContainsKey(broker) && Topics.Any(static each => each.Name == ServiceTopics.Mirrors));

    /// <summary>Returns the size of all replicas in log directories.</summary>
    public static long BytesIn(IReadOnlyDictionary<int, IReadOnlyList<LogDirDescription>> directories) =>
        directories.Values.SelectMany(static each => each).Sum(static directory => directory.Replicas.Sum(static replica => replica.Bytes));

    /// <summary>Returns the brokers for a plan, some of which can be drained.</summary>
    public IReadOnlyList<BalancedBroker> ToPlan(params int[] drained)
    {
        Dictionary<TopicPartition, long> sizes = Sizes();
        BrokerEndpoint[] registered = [.. Cluster.Brokers, .. Cluster.Fenced];
        ClusterView settled = MoveForecast.After(this, []);
        return
        [
            .. registered.Select(broker =>
                ToPlan(broker, drained.Contains(broker.Id), sizes) with
                {
                    Volumes = DiskRoom.VolumesOf(settled.Directories.GetValueOrDefault(broker.Id, [])),
                }
            ),
            // Their registrations were removed, but not their replicas.
            .. drained
                .Except(registered.Select(static broker => broker.Id))
                .Select(static gone => new BalancedBroker(gone, null, BrokerUse.Drained)),
        ];
    }

    /// <summary>
    /// Returns the partitions for a plan, with the replicas that they have after the moves in progress. A partition without a leader cannot
    /// be copied and is omitted.
    /// </summary>
    public IReadOnlyList<BalancedPartition> PartitionsToPlan()
    {
        Dictionary<TopicPartition, long> sizes = Sizes();
        return
        [
            .. Partitions
                .Where(static partition => partition.State.LeaderId >= 0)
                .Select(partition => new BalancedPartition(
                    partition.Id,
                    OngoingReassignments.Remaining(partition.State.Replicas, Moving.GetValueOrDefault(partition.Id)),
                    sizes.GetValueOrDefault(partition.Id)
                )
                {
                    InSync = partition.State.Isr,
                    Leader = partition.State.LeaderId,
                    BytesIn = (long)Traffic.GetValueOrDefault(partition.Id).BytesIn,
                    BytesOut = (long)Traffic.GetValueOrDefault(partition.Id).BytesOut,
                }),
        ];
    }

    /// <summary>Returns the size of the largest replica of each partition.</summary>
    public Dictionary<TopicPartition, long> Sizes()
    {
        Dictionary<TopicPartition, long> sizes = [];
        foreach (
            LogDirReplica replica in Directories
                .Values.SelectMany(static directories => directories)
                .SelectMany(static directory => directory.Replicas)
        )
            sizes[replica.Partition] = Math.Max(sizes.GetValueOrDefault(replica.Partition), replica.Bytes);
        return sizes;
    }

    private static async Task<BrokerSurvey> SurveyAsync(IClusterAccess session, ClusterDescription cluster)
    {
        BrokerSurvey brokers = await BrokerSurvey.ReadAsync(session, cluster);
        return brokers.Refusals.Count == 0 ? brokers : throw brokers.Failures[brokers.Refusals.Keys.Min()].Error;
    }

    private BalancedBroker ToPlan(BrokerEndpoint broker, bool isDrained, Dictionary<TopicPartition, long> sizes)
    {
        if (!Directories.TryGetValue(broker.Id, out IReadOnlyList<LogDirDescription>? directories))
            return new BalancedBroker(broker.Id, broker.Rack, isDrained ? BrokerUse.Drained : BrokerUse.Unavailable);
        bool isCordoned =
            directories.Any(static directory => directory.IsCordoned)
            && directories.All(static directory => directory.IsCordoned || directory.Error != ErrorCode.None);
        IEnumerable<TopicPartition> copying = Moving
            .Values.Where(move => move.Adding.Contains(broker.Id))
            .Select(static move => move.Partition);
        return new BalancedBroker(
            broker.Id,
            broker.Rack,
            isDrained ? BrokerUse.Drained
                : isCordoned ? BrokerUse.Closed
                : Avoids(broker.Id) ? BrokerUse.Avoided
                : BrokerUse.Balanced
        )
        {
            Room = DiskRoom.Of(directories, copying, sizes),
        };
    }
}
