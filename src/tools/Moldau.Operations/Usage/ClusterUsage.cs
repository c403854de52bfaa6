using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Insight;
using Moldau.Metadata.Configuration;
using Moldau.Operations.Clusters;
using Moldau.Operations.Insight;
using Moldau.Security;

namespace Moldau.Operations.Usage;

/// <summary>Represents what the topics that a user may describe use, summed over the brokers.</summary>
/// <param name="Topics">The topics, by name.</param>
/// <param name="Policies">Their policies.</param>
/// <param name="Gaps">A sentence for each reason why figures are missing.</param>
/// <param name="NowMs">The time by the clocks of the brokers, in milliseconds since 1970.</param>
internal sealed record ClusterUsage(
    IReadOnlyList<UsedTopic> Topics,
    IReadOnlyList<PolicyUsage> Policies,
    IReadOnlyList<string> Gaps,
    long NowMs
)
{
    /// <summary>The time without a write or read after which a topic counts as unused, unless the user names another.</summary>
    public static readonly TimeSpan UsualIdleTime = TimeSpan.FromDays(7);

    /// <summary>The usage of a cluster that has not been asked.</summary>
    public static readonly ClusterUsage Unknown = new([], [], [], 0);

    /// <summary>Asks all brokers at the same time.</summary>
    /// <param name="access">The cluster.</param>
    /// <param name="topics">The topics of interest.</param>
    /// <param name="deadline">How long to wait for a broker.</param>
    /// <param name="cluster">The brokers to ask; null for all.</param>
    /// <exception cref="KafkaException">No broker has told which brokers there are.</exception>
    public static async Task<ClusterUsage> ReadAsync(
        IClusterAccess access,
        IEnumerable<TopicMetadata> topics,
        TimeSpan deadline,
        ClusterDescription? cluster = null
    )
    {
        cluster ??= await access.Admin.Cluster.DescribeAsync(access.Cancellation);
        ClusterInsight insight = await InsightReader.ReadAsync(access, cluster, InsightParts.Usage, deadline);
        Dictionary<int, UsageReport> reports = insight
            .Reports.Where(static each => each.Usage is not null)
            .ToDictionary(static each => each.Node, static each => each.Usage!);
        SilentNode[] silent = [.. insight.Silent.Where(static each => each.Cause == SilenceCause.NoAnswer)];
        int[] others =
        [
            .. cluster.Brokers.Select(static each => each.Id).Except(reports.Keys).Except(silent.Select(static each => each.Node)),
        ];
        Dictionary<int, UsageReport> sizes = await ReadSizesAsync(access, others, deadline);
        ILookup<string, (int Broker, TopicUsage Usage)> byTopic = reports
            .Concat(sizes)
            .SelectMany(static report => report.Value.Topics.Select(each => (report.Key, each)))
            .ToLookup(static each => each.each.Topic);
        List<string> gaps = [.. new ClusterInsight([], silent).Gaps];
        if (others.Length > 0)
            gaps.Add(
                $"Apache Kafka and earlier releases of Moldau tell only sizes, and only with Describe on the cluster: broker {string.Join(", ", others)}."
            );
        return new ClusterUsage(
            [
                .. topics
                    .OrderBy(static each => each.Name, StringComparer.Ordinal)
                    .Select(each => UsedTopic.Of(each, [.. byTopic[each.Name]], reports.Keys)),
            ],
            [.. reports.Values.SelectMany(static each => each.Policies).DistinctBy(static each => each.Name)],
            gaps,
            insight.IsAvailable ? insight.NowMs : access.Time.GetUtcNow().ToUnixTimeMilliseconds()
        );
    }

    /// <summary>Returns the topics by the prefix of their policy, or else by the first part of their names. Policies without topics are included.</summary>
    /// <param name="wanted">Selects the topics of a team, or else those with a prefix; null for all.</param>
    public IReadOnlyList<UsageGroup> Groups(string? wanted)
    {
        IReadOnlyList<UsageGroup> all = AllGroups();
        if (string.IsNullOrEmpty(wanted))
            return all;
        if (all.Any(each => each.Team == wanted))
            return [.. all.Where(each => each.Team == wanted)];
        string start = wanted.TrimEnd('*');
        bool Matches(string name) => name.StartsWith(start, StringComparison.Ordinal);
        return
        [
            .. from each in all
            let narrowed = Matches(each.Prefix) ? each : each with { Topics = [.. each.Topics.Where(topic => Matches(topic.Name))] }
            where narrowed.Topics.Count > 0 || Matches(each.Prefix)
            select narrowed,
        ];
    }

    private IReadOnlyList<UsageGroup> AllGroups()
    {
        Dictionary<string, PolicyUsage> named = Policies
            .Where(static each => each.Name != PolicyKeys.AllTopics || (each.MaxPartitions ?? each.MaxBytes) is not null)
            .ToDictionary(static each => each.Name);
        ILookup<string, UsedTopic> byPrefix = Topics.ToLookup(each =>
            each.Policy is { } name && named.ContainsKey(name) ? name : StemOf(each.Name)
        );
        return
        [
            .. from prefix in byPrefix.Select(static each => each.Key).Union(named.Keys).Order(StringComparer.Ordinal)
            select new UsageGroup(prefix, named.GetValueOrDefault(prefix), [.. byPrefix[prefix]]),
        ];
    }

    /// <summary>Returns the bytes of all replicas by topic. A topic is omitted if the size of one of its replicas is unknown.</summary>
    public Dictionary<string, long> Sizes() =>
        Topics
            .Where(static each => each.HasAllSizes)
            .ToDictionary(static each => each.Name, static each => each.DiskBytes, StringComparer.Ordinal);

    /// <summary>Returns whether it is known that no client has written or read a topic for a time. The cluster's own topics never count.</summary>
    public bool IsUnused(UsedTopic topic, TimeSpan idle) =>
        !Metadata.TopicNames.IsOfCluster(topic.Name) && topic.QuietSinceMs <= NowMs - (long)idle.TotalMilliseconds;

    private static string StemOf(string topic)
    {
        int start = topic.Length - topic.AsSpan().TrimStart('_').Length;
        if (start > 0)
            return topic[..start];
        return topic.AsSpan().IndexOfAny(".-_") is > 0 and var separator ? topic[..(separator + 1)] : topic;
    }

    private static async Task<Dictionary<int, UsageReport>> ReadSizesAsync(IClusterAccess access, int[] brokers, TimeSpan deadline)
    {
        Dictionary<int, UsageReport> reports = [];
        using var late = new CancellationTokenSource(deadline, access.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(late.Token, access.Cancellation);
        try
        {
            if (brokers.Length == 0 || !(await access.Admin.Acls.ClusterOperationsAsync(either.Token)).Contains(AclOperation.Describe))
                return reports;
            IReadOnlyList<LogDirDescription>[] answers = await Task.WhenAll(
                brokers.Select(id => access.Admin.Cluster.DescribeLogDirsAsync(id, either.Token))
            );
            foreach ((int broker, IReadOnlyList<LogDirDescription> directories) in brokers.Zip(answers))
            {
                IEnumerable<TopicUsage> topics =
                    from each in TopicSizes.Of(directories)
                    select new TopicUsage(each.Key) { DiskBytes = each.Value.Bytes, Replicas = each.Value.Replicas };
                reports[broker] = new UsageReport { Topics = [.. topics] };
            }
        }
        catch (Exception e) when (e is KafkaException or OperationCanceledException && !access.Cancellation.IsCancellationRequested)
        {
            // The gap about these brokers covers that.
        }

        return reports;
    }
}

/// <summary>Represents the topics of a team or prefix.</summary>
/// <param name="Prefix">The prefix.</param>
/// <param name="Policy">Its policy; null if it has none.</param>
/// <param name="Topics">The topics.</param>
internal sealed record UsageGroup(string Prefix, PolicyUsage? Policy, IReadOnlyList<UsedTopic> Topics)
{
    public string? Team => Policy?.Team ?? Topics.Select(static each => each.Team).FirstOrDefault();

    public int Partitions => Topics.Sum(static each => each.Partitions);

    public long DiskBytes => Topics.Sum(static each => each.DiskBytes);

    public long TierBytes => Topics.Sum(static each => each.TierBytes);

    public long InPerSecond => Topics.Sum(static each => each.InPerSecond);

    public long OutPerSecond => Topics.Sum(static each => each.OutPerSecond);
}
