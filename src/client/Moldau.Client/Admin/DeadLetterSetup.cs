using Moldau.Protocol;

namespace Moldau.Client.Admin;

/// <summary>Gives a share group its dead letter topic. Changes only what differs, so that a prepared group needs no permission to alter.</summary>
internal sealed class DeadLetterSetup(TopicAdmin topics, ConfigAdmin configs)
{
    /// <summary>The group config that names the topic.</summary>
    public const string TopicKey = "errors.deadletterqueue.topic.name";

    /// <summary>The group config that has keys, values and headers copied.</summary>
    public const string CopyKey = "errors.deadletterqueue.copy.record.enable";

    /// <summary>The topic config that lets share groups write to the topic.</summary>
    public const string EnableKey = "errors.deadletterqueue.group.enable";

    /// <summary>The <c>retention.ms</c> of a new topic: 400 days. With the usual week, a bug that is fixed later would lose its jobs.</summary>
    private const string RetentionMs = "34560000000";

    /// <summary>Gets the configs of a group that <see cref="RunAsync"/> sets.</summary>
    public static IReadOnlyList<string> GroupKeys { get; } = [TopicKey, CopyKey];

    /// <summary>Returns the topic that records which dead letters of a topic were sent back.</summary>
    public static string ReceiptsOf(string topic) => $"{topic}.redriven";

    /// <inheritdoc cref="ShareGroupAdmin.SetDeadLetterTopicAsync"/>
    public async Task RunAsync(string group, string topic, bool validateOnly, CancellationToken cancellation)
    {
        ArgumentException.ThrowIfNullOrEmpty(group);
        ArgumentException.ThrowIfNullOrEmpty(topic);
        var resource = new ConfigResource(ConfigResourceType.Group, group);
        ConfigChange[] changes = await FindMissingAsync(resource, [(TopicKey, topic), (CopyKey, "true")], cancellation);
        // A group whose topic cannot work would stall. That the topic is absent or not enabled is about to change.
        if (
            changes.Length > 0
            && await configs.AlterWithWarningAsync(resource, changes, validateOnly: true, cancellation) is { } warning
            && !warning.Contains($"topic {topic} does not ", StringComparison.Ordinal)
        )
            throw new KafkaException(ErrorCode.InvalidConfig, warning);
        await PrepareTopicAsync(topic, validateOnly, cancellation);
        if (changes.Length > 0 && !validateOnly)
            await configs.AlterAsync(resource, changes, validateOnly: false, cancellation);
    }

    private async Task PrepareTopicAsync(string topic, bool validateOnly, CancellationToken cancellation)
    {
        if (await topics.DescribeAsync([topic], cancellation) is [{ Error: ErrorCode.UnknownTopicOrPartition }])
        {
            TopicCreation result = await CreateAsync(new() { [EnableKey] = "true", ["retention.ms"] = RetentionMs });
            if (result.Error == ErrorCode.PolicyViolation)
                result = await CreateAsync(new() { [EnableKey] = "true" });
            // Several workers start at the same time.
            if (result.Error != ErrorCode.TopicAlreadyExists)
                result.ThrowIfFailed();
            return;
        }

        var resource = new ConfigResource(ConfigResourceType.Topic, topic);
        if (await FindMissingAsync(resource, [(EnableKey, "true")], cancellation) is [_, ..] changes)
            await configs.AlterAsync(resource, changes, validateOnly, cancellation);

        async Task<TopicCreation> CreateAsync(Dictionary<string, string> settings) =>
            (await topics.CreateAsync([new NewTopic(topic) { Configs = settings }], validateOnly, cancellation))[0];
    }

    private async Task<ConfigChange[]> FindMissingAsync(
        ConfigResource resource,
        (string Key, string Value)[] wanted,
        CancellationToken cancellation
    )
    {
        IReadOnlyList<ConfigEntry> entries = await configs.DescribeAsync(resource, cancellation: cancellation);
        return
        [
            .. from each in wanted
            where !entries.Any(entry => entry.Name == each.Key && entry.Value == each.Value)
            select new ConfigChange(each.Key, ConfigOperation.Set, each.Value),
        ];
    }
}
