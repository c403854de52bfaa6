using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Insight;
using Moldau.Operations.Balancing;
using Moldau.Operations.Clusters;
using Moldau.Operations.Formats;
using Moldau.Operations.Insight;
using Moldau.Operations.Usage;
using Moldau.Protocol;

namespace Moldau.Operations.Diagnosing.Observing;

/// <summary>Collects the evidence: looks at partitions and groups twice, and for longer if a group needs it.</summary>
internal static class Examination
{
    private const int TopicsPerRequest = 500,
        PlannedPartitionsMax = 20_000;

    private const InsightParts OfNodes =
        InsightParts.Events | InsightParts.Gauges | InsightParts.Tier | InsightParts.Integrity | InsightParts.Outlook;

    public static async Task<Evidence> RunAsync(Probe probe, DoctorOptions options)
    {
        (IReadOnlyDictionary<TopicPartition, WatchedPartition> partitions, IReadOnlyList<WatchedGroup> groups) = await WatchAsync(
            probe,
            options
        );
        HashSet<(string, string)> chosen = [];
        var evidence = new Evidence(probe.Status, options)
        {
            Partitions = partitions,
            Groups = groups,
            Transactions = await TransactionSearch.RunAsync(probe, partitions),
            Settings = await SettingsAsync(probe, probe.Status.View.Topics.Select(static topic => topic.Name), chosen),
            Chosen = chosen,
            BrokerConfigs = await BrokerConfigsAsync(probe),
            SchemaConflicts = await SchemaSearch.FindConflictsAsync(probe),
            Tables = await WatchedTables.FindAsync(probe),
            Connectors = options.Connect is { } connect
                ? await probe.TryAsync("the connectors", () => connect.ListAsync(probe.Cluster.Cancellation))
                : null,
            Plan = await PlanAsync(probe),
        };
        evidence = evidence with
        {
            Tokens = await TokensAsync(probe, evidence.BrokerConfigs),
            Mirrors = await WatchedMirrors.FindAsync(probe, evidence),
            Usage = await ClusterUsage.ReadAsync(probe.Cluster, probe.Status.View.Topics, probe.Cluster.Timeout, probe.Reached),
        };
        // What a policy gives to all its topics, nobody has chosen for one of them.
        ILookup<string?, string> governed = evidence
            .Usage.Policies.SelectMany(static each => each.Keys.Select(key => (each.Name, key)))
            .ToLookup(static each => (string?)each.Name, static each => each.key);
        chosen.ExceptWith(evidence.Usage.Topics.SelectMany(topic => governed[topic.Policy].Select(key => (topic.Name, key))));
        long askedMs = probe.NowMs;
        return evidence with
        {
            Insight = await InsightAsync(probe, OfNodes | InsightParts.Clients | InsightParts.Problems),
            InsightMs = probe.NowMs - askedMs,
            NowMs = probe.NowMs,
        };
    }

    /// <summary>Collects only what the brokers know of themselves, of the mirrors and of the tables.</summary>
    public static async Task<Evidence> GlanceAsync(Probe probe)
    {
        WatchedTables? tables = await WatchedTables.FindAsync(probe);
        var evidence = new Evidence(probe.Status, new DoctorOptions())
        {
            Tables = tables,
            Settings = await SettingsAsync(probe, tables?.Topics ?? [], []),
            Insight = await InsightAsync(probe, OfNodes | InsightParts.Problems),
            NowMs = probe.NowMs,
        };
        return evidence with { Mirrors = await WatchedMirrors.FindAsync(probe, evidence), Gaps = probe.Gaps };
    }

    /// <summary>Returns the topics that do not exist. The list of all topics also lacks new ones, and those that the user may not describe.</summary>
    public static async Task<HashSet<string>> FindMissingAsync(Probe probe, IEnumerable<string> names)
    {
        HashSet<string> missing = [];
        foreach (string[] some in names.Chunk(TopicsPerRequest))
        {
            IReadOnlyList<TopicMetadata>? found = await probe.TryAsync("the subscriptions of groups", () =>
                probe.Cluster.Admin.Topics.DescribeAsync(some, probe.Cluster.Cancellation)
            );
            if (found is null)
                break;
            missing.UnionWith(found.Where(static each => each.Error == ErrorCode.UnknownTopicOrPartition).Select(static each => each.Name));
        }

        return missing;
    }

    private static async Task<(IReadOnlyDictionary<TopicPartition, WatchedPartition>, IReadOnlyList<WatchedGroup>)> WatchAsync(
        Probe probe,
        DoctorOptions options
    )
    {
        IClusterAccess cluster = probe.Cluster;
        var partitionWatch = new PartitionWatch(probe);
        var groupWatch = new GroupWatch(probe, options);
        await groupWatch.BeginAsync();
        await partitionWatch.BeginAsync();
        long begun = cluster.Time.GetTimestamp();
        await Task.Delay(options.Interval, cluster.Time, cluster.Cancellation);
        (Dictionary<TopicPartition, WatchedPartition> partitions, IReadOnlyList<WatchedGroup> groups) = await ReadAsync();
        string[] suspects = [.. groups.Where(IsSuspect).Select(static group => group.Id)];
        if (suspects.Length == 0 || cluster.Time.GetElapsedTime(begun) >= options.Watch)
            return (partitions, groups);
        while (cluster.Time.GetElapsedTime(begun) < options.Watch)
        {
            await groupWatch.LookAsync(suspects);
            await Task.Delay(options.Interval / 3, cluster.Time, cluster.Cancellation);
        }

        return await ReadAsync();

        // The groups first, so that no offset lies beyond the end of its partition.
        async Task<(Dictionary<TopicPartition, WatchedPartition>, IReadOnlyList<WatchedGroup>)> ReadAsync()
        {
            await groupWatch.LookAsync();
            Dictionary<TopicPartition, WatchedPartition> now = await partitionWatch.ReadAsync();
            return (now, await groupWatch.ReadAsync(now));
        }
    }

    // Only commits tell a slow group from one that is stuck, and they are seconds apart.
    private static bool IsSuspect(WatchedGroup group) =>
        group.IsUnsettled || group.Behind.Any(static each => each.Owner is not null || each.Advance != 0);

    private static Task<BrokerSettings[]> BrokerConfigsAsync(Probe probe) =>
        probe.FromEachAsync<BrokerSettings>("the settings", async broker =>
        {
            try
            {
                return [new(broker, await BrokerSettings.EntriesAsync(probe.Cluster, broker))];
            }
            catch (KafkaException e) when (e.Code == ErrorCode.ClusterAuthorizationFailed)
            {
                throw new KafkaException(e.Code, "this user lacks DescribeConfigs on the cluster", e);
            }
        });

    // Most clusters have no tokens, and would count the question as an error.
    private static async Task<DelegationToken[]> TokensAsync(Probe probe, IReadOnlyList<BrokerSettings> brokers)
    {
        if (
            !brokers
                .SelectMany(static each => each.Entries)
                .Any(static entry => entry is { Name: "delegation.token.secret.key", Source: not ConfigSource.Default })
        )
            return [];
        IReadOnlyList<DelegationToken>? tokens = await probe.TryAsync("delegation tokens", () =>
            probe.Cluster.Admin.DelegationTokens.ListAsync(probe.Cluster.Cancellation)
        );
        return [.. (tokens ?? []).Select(static each => each with { Secret = "" })];
    }

    private static async Task<Dictionary<(string, string), string>> SettingsAsync(
        Probe probe,
        IEnumerable<string> names,
        HashSet<(string, string)> chosen
    )
    {
        Dictionary<(string, string), string> settings = [];
        foreach (string[] topics in names.Chunk(TopicsPerRequest))
        {
            IReadOnlyDictionary<string, IReadOnlyList<ConfigEntry>>? found = await probe.TryAsync("the settings of topics", () =>
                probe.Cluster.Admin.Configs.DescribeTopicsAsync(topics, TopicKeys.All, probe.Cluster.Cancellation)
            );
            if (found is null)
                break;
            if (found.Count < topics.Length)
                probe.Skip("the settings of some topics", "this user lacks DescribeConfigs on them, or they were deleted");
            foreach ((string topic, IReadOnlyList<ConfigEntry> entries) in found)
            {
                foreach (ConfigEntry entry in entries)
                    settings[(topic, entry.Name)] = entry.Value ?? "";
                chosen.UnionWith(entries.Where(TopicKeys.IsChosen).Select(entry => (topic, entry.Name)));
            }
        }

        return settings;
    }

    private static async Task<BalancePlan?> PlanAsync(Probe probe)
    {
        ClusterView view = probe.Status.View;
        if (view.Hidden is { } hidden)
        {
            string topics = view.HiddenTopics is { } count ? Numbers.Of(count, "topic") : "some topics";
            probe.Skip($"{topics}, and the balance of the brokers", hidden.Message);
            return null;
        }

        if (
            probe.Status.Faults.Count > 0
            || view.Moving.Count > 0
            || view.Cluster.Brokers.Count < 2
            || view.Delays.Keys.Any(view.IsDemoted)
        )
            return null;
        if (view.Partitions.Count() > PlannedPartitionsMax)
        {
            probe.Skip(
                "the balance of the brokers",
                $"with more than {Numbers.Of(PlannedPartitionsMax)} partitions, use 'moldau cluster rebalance --dry-run'"
            );
            return null;
        }

        view = view with
        {
            Traffic = await probe.TryAsync("the traffic of brokers", () => TrafficReader.ReadAsync(probe.Cluster, view)) ?? view.Traffic,
        };
        return BalancePlanner.Rebalance(view.ToPlan(), view.PartitionsToPlan());
    }

    private static async Task<ClusterInsight> InsightAsync(Probe probe, InsightParts parts)
    {
        ClusterInsight insight = await InsightReader.ReadAsync(probe.Cluster, probe.Reached, parts, probe.Cluster.Timeout);
        foreach (string gap in insight.Gaps)
            probe.Skip("damage, clients, resources, background work, the reasons of rebalances, and the speed of disks", gap);
        foreach (NodeReport earlier in insight.Reports.Where(static report => report.Integrity is null))
            probe.Skip($"the damage of broker {earlier.Node}", "its release does not report any");
        foreach (NodeReport earlier in insight.Reports.Where(static report => report.Outlook is null))
            probe.Skip($"the resources and background work of broker {earlier.Node}", "its release does not report any");
        return insight;
    }
}
