using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Operations.Clusters;
using Moldau.Operations.Permissions;
using Moldau.Protocol;

namespace Moldau.Operations.Health;

/// <summary>Holds what <c>moldau cluster status</c> has found out.</summary>
/// <param name="View">The brokers and partitions.</param>
/// <param name="Quorum">The metadata quorum; null if it does not answer.</param>
/// <param name="Partitions">The partitions that are not healthy.</param>
/// <param name="Lags">The number of records by which the followers on each broker are behind, where known.</param>
/// <param name="Faults">The problems of nodes, disks and partitions, as sentences. Not demotions, which must not stop balancing.</param>
internal sealed record ClusterStatus(
    ClusterView View,
    QuorumDescription? Quorum,
    IReadOnlyList<PartitionStatus> Partitions,
    IReadOnlyDictionary<int, long> Lags,
    IReadOnlyList<string> Faults
)
{
    private static readonly TimeSpan SecondLookPause = TimeSpan.FromSeconds(1);

    /// <summary>Gets <see cref="Faults"/>, demotions, and the settings that brokers lack. Empty if the cluster is healthy.</summary>
    public IReadOnlyList<string> Problems =>
        [
            .. Faults,
            .. HealthProblems.OfDemotions(View, Partitions),
            .. View.Differences.Where(static each => each.IsProblem).Select(static each => $"{each}"),
        ];

    /// <summary>Gets the differences between brokers that leave the cluster healthy, as sentences.</summary>
    public IReadOnlyList<string> Warnings => [.. View.Differences.Where(static each => !each.IsProblem).Select(static each => $"{each}")];

    /// <summary>Gets what could not be examined, mostly for lack of an ACL, as sentences.</summary>
    public IEnumerable<string> Gaps
    {
        get
        {
            if (View.Hidden is { } hidden)
                yield return hidden.Message;
            if (
                Partitions.FirstOrDefault(each =>
                    each.State.Isr.Count < each.State.Replicas.Count && !MinIsr.ContainsKey(each.Partition.Topic)
                ) is
                { } unknown
            )
                yield return ExplainUnknownMinIsr(unknown.Partition.Topic);
        }
    }

    /// <summary>Gets why brokers that count as alive have not described their log directories.</summary>
    public IReadOnlyDictionary<int, BrokerFailure> Failures { get; init; } = new Dictionary<int, BrokerFailure>();

    /// <summary>Gets the brokers that cannot reach each other. They are looked for only if there is no other fault.</summary>
    public IReadOnlyList<BrokenLink> BrokenLinks { get; init; } = [];

    /// <summary>Gets <c>min.insync.replicas</c> of the topics that have a replica out of sync.</summary>
    public IReadOnlyDictionary<string, int> MinIsr { get; init; } = new Dictionary<string, int>();

    /// <summary>Gets why there is no <see cref="Quorum"/>.</summary>
    public KafkaException? QuorumFailure { get; init; }

    /// <summary>Gets whether no problem is known, but topics are hidden from the user that no broker has judged.</summary>
    public bool IsInconclusive => Problems.Count == 0 && View is { Hidden: not null, Reports.Count: 0 };

    /// <summary>Returns the sentence about a topic that is missing in <see cref="MinIsr"/>.</summary>
    public static string ExplainUnknownMinIsr(string topic) =>
        $"min.insync.replicas of {topic} is unknown: DescribeConfigs on the topic is needed";

    /// <summary>Returns this status if it tells whether the cluster is healthy.</summary>
    /// <exception cref="KafkaException">It <see cref="IsInconclusive"/>.</exception>
    public ClusterStatus UnlessInconclusive() =>
        IsInconclusive && View.Hidden is { } hidden
            ? throw new KafkaException(hidden.Code, $"the health of the cluster is unknown, because {hidden.Message}", hidden)
            : this;

    /// <summary>Returns whether another broker has answered at the address of one. Those of Apache Kafka do not tell who answers.</summary>
    public bool SharesAddress(BrokerEndpoint broker) =>
        View.Cluster.Brokers.Any(other =>
            other.Id != broker.Id && (other.Host, other.Port) == (broker.Host, broker.Port) && !Failures.ContainsKey(other.Id)
        );

    /// <summary>Reads the state of the cluster. Parts that do not answer become problems.</summary>
    /// <exception cref="KafkaException">No broker answers, or all that do refuse the caller.</exception>
    public static async Task<ClusterStatus> ReadAsync(IClusterAccess session)
    {
        ClusterStatus status = await SurveyAsync(session);
        _ = new BrokerSurvey(status.View.Directories, status.Failures).UnlessRefused();
        return status;
    }

    /// <summary>Reads the state of the cluster, as far as the caller may see it.</summary>
    /// <exception cref="KafkaException">No broker answers.</exception>
    public static async Task<ClusterStatus> SurveyAsync(IClusterAccess session)
    {
        ClusterDescription cluster = await session.Admin.Cluster.DescribeAsync(session.Cancellation);
        IReadOnlyList<TopicMetadata> topics = await session.Admin.Topics.ListAsync(session.Cancellation);
        // Without a controller these time out, and brokers that are down still count as alive. Both are waited for together.
        await using KafkaClient controller = session.CreateClient();
        Task connected = AttemptAsync(controller.Cluster.AnyAsync(isRepeated: false, session.Cancellation));
        Task<(QuorumDescription? Found, KafkaException? Error)> quorum = AfterAsync(controller.Admin.Quorum.DescribeAsync);
        Task<(IReadOnlyList<PartitionReassignment>? Found, KafkaException? Error)> moving = AfterAsync(
            controller.Admin.Replicas.ListReassignmentsAsync
        );
        BrokerSurvey brokers = await BrokerSurvey.ReadAsync(session, cluster);
        KafkaException? hidden = brokers.Directories.Count == 0 ? null : await Visibility.OfTopicsAsync(session, brokers.HiddenTopics);
        ClusterView view = await ClusterView.OfAsync(
            session,
            cluster,
            topics,
            new Dictionary<TopicPartition, PartitionReassignment>(),
            brokers
        );
        view = await ConfirmMissingLogsAsync(session, view with { Hidden = hidden });
        Dictionary<string, int> minIsr = await ReadMinIsrAsync(session, view);
        IReadOnlyDictionary<int, long> lags = await FollowerLags.ReadAsync(session, view);
        view = view with { Moving = ((await moving).Found ?? []).ToDictionary(static move => move.Partition) };
        var status = new ClusterStatus(view, (await quorum).Found, PartitionStatus.Of(view, minIsr), lags, [])
        {
            Failures = brokers.Failures,
            MinIsr = minIsr,
            QuorumFailure = (await quorum).Error,
        };
        List<string> faults = [.. HealthProblems.Of(status), .. HealthProblems.Of(brokers.Damage)];
        // Only to back the claim of health: any other fault explains more, and a broker that is down would make all others wait.
        IReadOnlyList<BrokenLink> links = faults.Count == 0 ? await BrokenLink.FindAsync(session, [.. view.Directories.Keys]) : [];
        return status with { Faults = [.. faults, .. links.Select(static link => $"{link}")], BrokenLinks = links };

        // A bootstrap address that hangs must not use up the time of the request.
        async Task<(T?, KafkaException?)> AfterAsync<T>(Func<CancellationToken, Task<T>> request)
            where T : class
        {
            await connected;
            return await AttemptAsync(request(session.Cancellation));
        }
    }

    /// <summary>
    /// Reads topics and logs again if a leader lacks a log, because it does so for a moment whenever a topic is created, deleted or moved.
    /// Topics that were created meanwhile are omitted.
    /// </summary>
    internal static async Task<ClusterView> ConfirmMissingLogsAsync(IClusterAccess session, ClusterView view)
    {
        if (!PartitionStatus.LacksLogs(view))
            return view;
        await Task.Delay(SecondLookPause, session.Time, session.Cancellation);
        IReadOnlyList<TopicMetadata> topics = await session.Admin.Topics.ListAsync(session.Cancellation);
        return view with
        {
            Topics =
            [
                .. topics.IntersectBy(view.Topics.Select(static topic => (topic.Name, topic.Id)), static topic => (topic.Name, topic.Id)),
            ],
            Directories = await ClusterView.ReadDirectoriesAsync(session, view.Answered),
        };
    }

    private static async Task<(T? Found, KafkaException? Error)> AttemptAsync<T>(Task<T> request)
        where T : class
    {
        try
        {
            return (await request, null);
        }
        catch (KafkaException e)
        {
            return (null, e);
        }
    }

    // Only for topics that lack replicas: the others cannot be below the minimum.
    private static async Task<Dictionary<string, int>> ReadMinIsrAsync(IClusterAccess session, ClusterView view)
    {
        const string Key = "min.insync.replicas";
        Dictionary<string, int> found = new(StringComparer.Ordinal);
        IEnumerable<string> topics = view
            .Partitions.Where(static partition => partition.State.Isr.Count < partition.State.Replicas.Count)
            .Select(static partition => partition.Id.Topic)
            .Distinct();
        foreach ((string topic, IReadOnlyList<ConfigEntry> entries) in await DescribedTopic.ConfigsAsync(session, topics, [Key]))
        {
            if (int.TryParse(entries.FirstOrDefault(static entry => entry.Name == Key)?.Value, out int minimum))
                found[topic] = minimum;
        }

        return found;
    }
}
