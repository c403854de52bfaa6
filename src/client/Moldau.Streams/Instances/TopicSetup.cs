using System.Globalization;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Client.Consuming;
using Moldau.Protocol;
using Moldau.Runtime;
using Moldau.Streams.Contract;
using Moldau.Streams.Tasks;
using Moldau.Streams.Topologies;

namespace Moldau.Streams.Instances;

/// <summary>Describes a topic of the application at the start of a session.</summary>
/// <param name="Id">The topic id; zero with brokers before Kafka 2.8.</param>
/// <param name="Partitions">The number of partitions.</param>
/// <param name="TombstoneMs">How long compaction keeps tombstones.</param>
/// <param name="RetentionMs">After how long the brokers delete its records; null if they do not, or if that is unknown.</param>
/// <param name="RecordBytesMax">The size of the largest record that can be sent to it.</param>
internal sealed record KnownTopic(Uuid Id, int Partitions, long TombstoneMs, long? RetentionMs, int RecordBytesMax);

/// <summary>Describes the topics of a session.</summary>
internal sealed record SessionTopics(string ClusterId, TaskLayout Layout, IReadOnlyDictionary<string, KnownTopic> ByName);

/// <summary>Waits for the topics of the application, creates its internal topics, and checks those that exist.</summary>
internal sealed class TopicSetup(InstanceContext context)
{
    private const string Policy = "cleanup.policy",
        Retention = "retention.ms",
        TombstoneRetention = "delete.retention.ms",
        BatchBytes = "max.message.bytes";

    private const long DefaultTombstoneMs = 24 * 3600 * 1000;

    private readonly Topology topology = context.Topology;
    private readonly AdminClient admin = context.Client.Admin;
    private readonly StartCheck check = new(context);
    private readonly HashSet<string> lacking = [];

    /// <summary>Returns the changelogs and repartition topics, with the configuration that they need.</summary>
    public static Dictionary<string, IReadOnlyDictionary<string, string>> InternalTopicsOf(Topology topology) =>
        topology
            .SubTopologies.SelectMany(static sub => sub.Stores)
            .Select(static store => (store.Topic, store.TopicConfigs))
            .Concat(topology.RepartitionTopics.Select(static topic => (Topic: topic.Name, TopicConfigs: topic.Configs)))
            .ToDictionary(static each => each.Topic, static each => each.TopicConfigs);

    /// <summary>Returns the topics once all exist; null if the instance stops before.</summary>
    /// <exception cref="TopologyException">They do not fit the topology.</exception>
    /// <exception cref="KafkaException">The cluster refuses a request.</exception>
    public async Task<SessionTopics?> RunAsync(CancellationToken stopping)
    {
        SessionTopics? topics = null;
        try
        {
            while ((topics = await TryAsync(stopping)) is null && await context.Scheduler.PauseAsync(InstanceContext.RetryPause, stopping))
            { }
            return topics;
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            return null;
        }
        finally
        {
            context.Problems.Clear(this, isSolved: topics is not null);
        }
    }

    private async Task<SessionTopics?> TryAsync(CancellationToken cancellation)
    {
        try
        {
            // Requests retry for a minute before they report a wrong address.
            await context.Client.ConnectAsync(cancellation);
            Dictionary<string, IReadOnlyDictionary<string, string>> internals = InternalTopicsOf(topology);
            if (context.Checkpoints.IsNeeded)
                internals[context.Checkpoints.Name] = context.Checkpoints.Configs;
            string[] inputs = [.. topology.ExternalSourceTopics.Union(topology.GlobalStores.Select(static store => store.Topic))],
                outputs = [.. topology.OutputTopics];
            Dictionary<string, TopicMetadata> found = await DescribeAsync(
                [.. inputs.Union(outputs).Union(internals.Keys).Except(lacking)],
                cancellation
            );
            internals = internals.Where(topic => !lacking.Contains(topic.Key)).ToDictionary();
            if (!await HasOwnTopicsAsync([.. inputs.Except(found.Keys)], [.. outputs.Except(found.Keys)], cancellation))
                return null;
            TaskLayout layout = topology.Layout(found.ToDictionary(static each => each.Key, static each => each.Value.Partitions.Count));
            foreach (TopicMetadata topic in found.Values.Where(topic => internals.ContainsKey(topic.Name)))
                CheckPartitions(topic, layout.Partitions.GetValueOrDefault(topic.Name, 1));
            await check.RunAsync(layout, found, cancellation);
            NewTopic[] missing =
            [
                .. internals.Where(topic => !found.ContainsKey(topic.Key)).Select(topic => Plan(topic.Key, topic.Value, layout)),
            ];
            if (missing.Length == 0)
                return await CompleteAsync(layout, found, internals, cancellation);
            // The next attempt checks them, also if another instance was faster.
            return await CreateAsync(missing, cancellation) ? await TryAsync(cancellation) : null;
        }
        catch (KafkaException e) when (ProblemBoard.IsTemporary(e))
        {
            context.Problems.Raise(this, $"waiting for the cluster: {e.Message}");
            return null;
        }
    }

    private NewTopic Plan(string topic, IReadOnlyDictionary<string, string> needed, TaskLayout layout) =>
        new(topic, layout.Partitions.GetValueOrDefault(topic, 1), context.Options.ReplicationFactor)
        {
            Configs = context.Options.TopicConfigs.UnionBy(needed, static entry => entry.Key).ToDictionary(),
        };

    // Returns the configuration of all topics, after the settings of the application were applied to the internal ones.
    private async Task<IReadOnlyDictionary<string, IReadOnlyList<ConfigEntry>>> ConfigureAsync(
        string[] topics,
        IEnumerable<string> internals,
        CancellationToken cancellation
    )
    {
        IReadOnlyDictionary<string, string> wanted = context.Options.TopicConfigs;
        string[] keys = [.. wanted.Keys.Union([Policy, Retention, TombstoneRetention, BatchBytes])];
        Dictionary<string, IReadOnlyList<ConfigEntry>> configs = new(await admin.Configs.DescribeTopicsAsync(topics, keys, cancellation));
        foreach (string topic in internals)
        {
            IReadOnlyList<ConfigEntry> entries = configs.GetValueOrDefault(topic, []);
            ConfigChange[] changes =
            [
                .. from each in wanted
                where !entries.Any(entry => entry.Name == each.Key && entry.Value == each.Value)
                select new ConfigChange(each.Key, ConfigOperation.Set, each.Value),
            ];
            if (changes.Length == 0)
                continue;
            await admin.Configs.AlterAsync(new ConfigResource(ConfigResourceType.Topic, topic), changes, cancellation: cancellation);
            context.Logger.TopicConfigured(string.Join(", ", changes.Select(static change => change.Name)), topic);
            configs[topic] = [.. entries.Select(entry => entry with { Value = wanted.GetValueOrDefault(entry.Name) ?? entry.Value })];
        }

        return configs;
    }

    private async Task<Dictionary<string, TopicMetadata>> DescribeAsync(string[] topics, CancellationToken cancellation)
    {
        IReadOnlyList<TopicMetadata> found = await admin.Topics.DescribeAsync(topics, cancellation);
        foreach (TopicMetadata topic in found.Where(static topic => topic.Error != ErrorCode.UnknownTopicOrPartition))
        {
            if (!TryGoWithout(topic.Name, topic.Error))
                new ItemResult($"topic '{topic.Name}'", topic.Error, null).ThrowIfFailed();
        }

        return found.Where(static topic => topic.Error == ErrorCode.None).ToDictionary(static topic => topic.Name);
    }

    private static bool IsForbidden(ErrorCode error) =>
        error is ErrorCode.TopicAuthorizationFailed or ErrorCode.ClusterAuthorizationFailed or ErrorCode.PolicyViolation;

    // An application whose topics an administrator has created for an earlier release lacks those that are new, and must still start.
    private bool TryGoWithout(string topic, ErrorCode error)
    {
        if (!IsForbidden(error) || !topology.OptionalTopics.Append(context.Checkpoints.Name).Contains(topic))
            return false;
        lacking.Add(topic);
        if (topic == context.Checkpoints.Name)
            context.Logger.CheckpointsMissing(context.ApplicationId, topic, error);
        else if (topology.Graph.Histories.Keys.Any(store => store.Topic == topic))
            context.Logger.ReplacedRowsMissing(context.ApplicationId, topic, error);
        else
            context.Logger.GroupedRowsMissing(context.ApplicationId, topic, error);
        return true;
    }

    private static KafkaException Forbidden(NewTopic topic, TopicCreation result) =>
        new(
            result.Error,
            $"the application may not create its internal topic '{topic.Name}' ({result.Message ?? $"{result.Error}"}): create it with {topic.Partitions} partitions and {string.Join(", ", topic.Configs.Select(static entry => $"{entry.Key}={entry.Value}"))}"
        );

    // Inputs are never created: their partitions decide those of the state for ever.
    private async Task<bool> HasOwnTopicsAsync(string[] missingInputs, string[] missingOutputs, CancellationToken cancellation)
    {
        if (missingOutputs.Length > 0 && context.Clients.Consumer.AllowTopicCreation)
        {
            // Brokers create them with their defaults, if they do so for any client.
            await using var asking = new Consumer(
                context.Client,
                context.Clients.Reader with
                {
                    AllowTopicCreation = true,
                    OffsetReset = OffsetReset.Latest,
                }
            );
            asking.Assign(missingOutputs.Select(static topic => new TopicPartition(topic, 0)));
            await asking.PollAsync(InstanceContext.RetryPause / 2, cancellation);
            Dictionary<string, TopicMetadata> created = await DescribeAsync(missingOutputs, cancellation);
            if (created.Count == missingOutputs.Length && missingInputs.Length == 0)
                return false;
            missingOutputs = [.. missingOutputs.Except(created.Keys)];
        }

        string[] missing = [.. missingInputs.Union(missingOutputs)];
        if (missing.Length > 0)
            context.Problems.Raise(this, $"waiting for topics that do not exist, create them: {string.Join(", ", missing)}");
        return missing.Length == 0;
    }

    // Returns whether this instance has created all of them.
    private async Task<bool> CreateAsync(NewTopic[] topics, CancellationToken cancellation)
    {
        IReadOnlyList<TopicCreation> results = await admin.Topics.CreateAsync(topics, cancellation: cancellation);
        foreach (TopicCreation result in results.Where(static result => result.Error != ErrorCode.TopicAlreadyExists))
        {
            // Also the answer while brokers are down.
            if (result.Error == ErrorCode.InvalidReplicationFactor)
                context.Problems.Raise(
                    this,
                    $"waiting for brokers for the replicas of {result.Name} (StreamsOptions.ReplicationFactor): {result.Message}"
                );
            else if (!IsForbidden(result.Error))
                result.ThrowIfFailed();
            else if (!TryGoWithout(result.Name, result.Error))
                throw Forbidden(topics.First(topic => topic.Name == result.Name), result);
            if (result.Error == ErrorCode.None)
                context.Logger.TopicCreated(result.Name, topics.First(topic => topic.Name == result.Name).Partitions);
        }

        return results.All(static result => result.Error == ErrorCode.None);
    }

    private async Task<SessionTopics> CompleteAsync(
        TaskLayout layout,
        Dictionary<string, TopicMetadata> found,
        Dictionary<string, IReadOnlyDictionary<string, string>> internals,
        CancellationToken cancellation
    )
    {
        string[] kept = [.. internals.Keys.Union(topology.TableTopics).Union(topology.OutputTopics)];
        IReadOnlyDictionary<string, IReadOnlyList<ConfigEntry>> configs =
            kept.Length == 0
                ? new Dictionary<string, IReadOnlyList<ConfigEntry>>()
                : await ConfigureAsync(kept, internals.Keys, cancellation);
        foreach ((string topic, IReadOnlyDictionary<string, string> needed) in internals)
        {
            if (ValueOf(topic, Policy) is { } policy)
                CheckPolicy(topic, needed, policy, NumberOf(ValueOf(topic, Retention)));
        }

        return new SessionTopics(
            (await admin.Cluster.DescribeAsync(cancellation)).ClusterId,
            layout,
            found.ToDictionary(static each => each.Key, each => Describe(each.Value, key => ValueOf(each.Key, key)))
        );

        // Null without the permission to describe the configuration.
        string? ValueOf(string topic, string key) => configs.GetValueOrDefault(topic)?.FirstOrDefault(entry => entry.Name == key)?.Value;
    }

    private KnownTopic Describe(TopicMetadata topic, Func<string, string?> valueOf)
    {
        bool deletes = valueOf(Policy)?.Contains("delete", StringComparison.Ordinal) == true;
        long? retentionMs = deletes && NumberOf(valueOf(Retention)) is >= 0 and long ms ? ms : null;
        return new KnownTopic(
            topic.Id,
            topic.Partitions.Count,
            NumberOf(valueOf(TombstoneRetention)) ?? DefaultTombstoneMs,
            retentionMs,
            context.Clients.RecordBytesMax(NumberOf(valueOf(BatchBytes)))
        );
    }

    private void CheckPartitions(TopicMetadata topic, int needed)
    {
        if (topic.Partitions.Count == needed)
            return;
        Step? owner = topology.Graph.Steps.Find(step =>
            step.SinkTopic == topic.Name || step.Stores.Exists(store => store.Topic == topic.Name)
        );
        string remedy =
            owner is null ? "Reset the application (StreamsInstance.ResetAsync)"
            : topic.Partitions.Count < needed && !owner.IsRepartitionSink ? StateCheck.RemedyOfGrowth(topology.Graph, owner)
            : $"Call {topology.Graph.Versions.CallsFor([owner.StateName!])} to rebuild it";
        throw new TopologyException(
            $"the internal topic '{topic.Name}' has {topic.Partitions.Count} partitions, and the input of the application now needs {needed}: its keys would be in the wrong ones. {remedy}"
        );
    }

    private void CheckPolicy(string topic, IReadOnlyDictionary<string, string> needed, string policy, long? retentionMs)
    {
        string neededPolicy = needed.GetValueOrDefault(Policy, "compact");
        bool losesRecords =
            (Has(policy, "compact") && !Has(neededPolicy, "compact"))
            || (Has(policy, "delete") && !Has(neededPolicy, "delete") && retentionMs >= 0);
        if (losesRecords)
            throw new TopologyException(
                $"the internal topic '{topic}' has {Policy}={policy}, which drops records that the application needs: set it to {neededPolicy}. If the topology has changed, reset the application (StreamsInstance.ResetAsync)"
            );
        long? windowsMs = topology
            .SubTopologies.SelectMany(static sub => sub.Stores)
            .FirstOrDefault(store => store.Topic == topic)
            ?.RetentionMs;
        if (
            Has(policy, "delete")
            && retentionMs >= 0
            && windowsMs + StoreDescription.AdditionalRetentionMs is { } neededMs
            && neededMs > retentionMs
        )
            context.Logger.RetentionTooShort(topic, retentionMs.Value, neededMs);

        static bool Has(string policies, string one) => policies.Contains(one, StringComparison.Ordinal);
    }

    private static long? NumberOf(string? text) => long.TryParse(text, CultureInfo.InvariantCulture, out long value) ? value : null;
}
