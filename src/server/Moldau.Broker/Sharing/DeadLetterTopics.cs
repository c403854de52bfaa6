using Moldau.Broker.Configuration;
using Moldau.Broker.Controllers;
using Moldau.Broker.Publishing;
using Moldau.Metadata;
using Moldau.Metadata.Configuration;
using Moldau.Metadata.Control;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime;

namespace Moldau.Broker.Sharing;

/// <summary>Finds the topics of dead letter queues, and creates them if the configuration allows it. Thread-safe.</summary>
internal sealed class DeadLetterTopics(DynamicConfig config, MetadataCache metadata, IControllerChannel controller, IScheduler scheduler)
{
    /// <summary>How long a new topic may take until this node knows it.</summary>
    private static readonly TimeSpan PublicationWait = TimeSpan.FromSeconds(5);

    private static readonly ConfigKey<bool> Enable = TopicKeys.ErrorsDeadletterqueueGroupEnable;

    /// <summary>Returns why a topic cannot be a dead letter queue; null if it can.</summary>
    public string? Objection(string topic) => Objection(topic, config.Current.Values, metadata.Image);

    /// <inheritdoc cref="Objection(string)"/>
    public static string? Objection(string topic, ConfigValues node, MetadataImage image)
    {
        string prefix = node.Get(ShareGroupKeys.ErrorsDeadletterqueueTopicNamePrefix) ?? "";
        if (!ShareGroupSettings.HasDeadLetters(image))
            return "share.version is below 2, so that such records are dropped";
        if (topic.StartsWith("__", StringComparison.Ordinal) || !topic.StartsWith(prefix, StringComparison.Ordinal))
            return $"the name of topic {topic} must begin with {ShareGroupKeys.ErrorsDeadletterqueueTopicNamePrefix.Name}={prefix}";
        if (image.Topics.Find(topic) is null)
            return node.Get(ShareGroupKeys.ErrorsDeadletterqueueAutoCreateTopicsEnable)
                ? null
                : $"topic {topic} does not exist, and {ShareGroupKeys.ErrorsDeadletterqueueAutoCreateTopicsEnable.Name} is false";
        if (MirrorRules.IsReadOnly(image, topic))
            return MirrorRules.Explain(image, topic);
        if (SchemaKeys.Of(image.Configs.Of(ConfigResource.Topic(topic))) is not null)
            return $"topic {topic} has schema validation, which would refuse the dead letters that are invalid";
        return
            image.Configs.Of(ConfigResource.Topic(topic)).TryGetValue(Enable.Name, out string? text)
            && Enable.Takes(text)
            && Enable.Parse(text)
            ? null
            : $"topic {topic} does not have {Enable.Name}=true";
    }

    /// <summary>Returns a topic, which is created if it does not exist, or why that has failed.</summary>
    public async Task<(TopicImage? Topic, string? Refusal)> FindAsync(string name)
    {
        if (metadata.Image.Topics.Find(name) is { } known)
            return (known, null);
        var request = new CreateTopicsRequest { TimeoutMs = (int)PublicationWait.TotalMilliseconds };
        CreateTopicsRequest.CreatableTopic topic = request.Topics.Add();
        (topic.Name, topic.NumPartitions, topic.ReplicationFactor) = (name, -1, -1);
        topic.Configs.Add(new() { Name = Enable.Name, Value = "true" });
        // The time of a record is when it was given up, by which it is retained.
        topic.Configs.Add(new() { Name = TopicKeys.MessageTimestampType.Name, Value = "CreateTime" });
        CreateTopicsResponse? response = await controller.SendOwnAsync(request);
        if (response is not { Topics: [var created] })
            return (null, "no controller has answered");
        if ((ErrorCode)created.ErrorCode is not (ErrorCode.None or ErrorCode.TopicAlreadyExists) and var error)
            return (null, created.ErrorMessage ?? error.KafkaName());
        await metadata.HoldsWithinAsync(image => image.Topics.Find(name) is not null, PublicationWait, scheduler);
        return metadata.Image.Topics.Find(name) is { } added ? (added, null) : (null, "this broker has not learned of it yet");
    }
}
