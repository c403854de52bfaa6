using System.Globalization;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Protocol;

namespace Moldau.Connect.Scheduling;

/// <summary>Creates and describes the topics of a scheduler.</summary>
internal sealed class ScheduleTopics(AdminClient admin, ScheduleSettings settings)
{
    /// <summary>The retention of a topic of schedules that the connector creates, and so the longest delay.</summary>
    private static readonly TimeSpan Retention = TimeSpan.FromDays(400);

    /// <summary>Creates the topic of schedules and the dead letter topic, unless they exist.</summary>
    /// <exception cref="KafkaException">They cannot be created.</exception>
    public async Task CreateAsync(CancellationToken cancellation)
    {
        var configs = new Dictionary<string, string>
        {
            ["cleanup.policy"] = "delete",
            ["retention.ms"] = ((long)Retention.TotalMilliseconds).ToString(CultureInfo.InvariantCulture),
            ["retention.bytes"] = "-1",
        };
        NewTopic[] topics = [new(settings.Topic, 1) { Configs = configs }, new(settings.DeadLetterTopic, 1) { Configs = configs }];
        foreach (NewTopic topic in topics)
        {
            if (await admin.Topics.DescribeAsync([topic.Name], cancellation) is not [{ Error: ErrorCode.UnknownTopicOrPartition }])
                continue;
            if (await admin.Topics.CreateAsync([topic], cancellation: cancellation) is [{ Error: not ErrorCode.TopicAlreadyExists } result])
                result.ThrowIfFailed();
        }
    }

    /// <summary>Returns the rules by the present state of the topics.</summary>
    /// <exception cref="KafkaException">The topic of schedules or its configs cannot be described.</exception>
    public async Task<ScheduleRules> DescribeAsync(CancellationToken cancellation)
    {
        IReadOnlyList<TopicMetadata> topics = await admin.Topics.DescribeAsync(
            [settings.Topic, settings.DeadLetterTopic, .. settings.Targets],
            cancellation
        );
        TopicFacts[] facts = await Task.WhenAll(topics.Select(topic => DescribeAsync(topic, cancellation)));
        return new ScheduleRules(
            settings,
            topics.Zip(facts, static (topic, each) => (topic.Name, each)).ToDictionary(StringComparer.Ordinal)
        );
    }

    private async Task<TopicFacts> DescribeAsync(TopicMetadata topic, CancellationToken cancellation)
    {
        bool isNeeded = topic.Name == settings.Topic;
        if (topic.Error != ErrorCode.None)
            return isNeeded
                ? throw new KafkaException(
                    topic.Error,
                    $"the topic of schedules '{topic.Name}' cannot be described: {topic.Error.KafkaName()}"
                )
                : TopicFacts.Unknown;
        var facts = new TopicFacts { Id = topic.Id.ToString(), Partitions = topic.Partitions.Count };
        try
        {
            return With(
                facts,
                await admin.Configs.DescribeAsync(new ConfigResource(ConfigResourceType.Topic, topic.Name), cancellation: cancellation)
            );
        }
        catch (KafkaException e) when (!isNeeded && e.Code is ErrorCode.TopicAuthorizationFailed or ErrorCode.UnknownTopicOrPartition)
        {
            return facts;
        }
    }

    private static TopicFacts With(TopicFacts facts, IReadOnlyList<ConfigEntry> configs)
    {
        bool deletes = Text("cleanup.policy").Contains("delete", StringComparison.Ordinal);
        return facts with
        {
            MessageBytesMax = Limit("max.message.bytes"),
            IsCompacted = Text("cleanup.policy").Contains("compact", StringComparison.Ordinal),
            RetentionMs = deletes ? Limit("retention.ms") : long.MaxValue,
            RetentionBytes = deletes ? Limit("retention.bytes") : long.MaxValue,
        };

        string Text(string key) => configs.FirstOrDefault(entry => entry.Name == key)?.Value ?? "";

        long Limit(string key) =>
            long.TryParse(Text(key), CultureInfo.InvariantCulture, out long limit) && limit >= 0 ? limit : long.MaxValue;
    }
}
