using Moldau.Metadata.Configuration;
using Moldau.Metadata.Image;

namespace Moldau.Metadata.Control;

/// <summary>Represents what each broker with a replica of a topic must enforce, because it may become the leader.</summary>
/// <param name="Lacking">What brokers run that do not, as in "Broker 3 runs …".</param>
/// <param name="Subject">The kind of topic, with its article.</param>
/// <param name="IsMetBy">Returns whether a broker enforces it.</param>
internal sealed record ReplicaDemand(string Lacking, string Subject, Predicate<BrokerRegistration> IsMetBy)
{
    private static readonly ReplicaDemand Mirror = new("Apache Kafka or a release without mirrors", "a mirror topic", static broker =>
        broker.ServesMirrors
    );

    private static readonly ReplicaDemand Schemas = new(
        "Apache Kafka or a release without schema validation",
        "a topic with schema validation",
        static broker => broker.ValidatesSchemas
    );

    /// <summary>Returns the demand of a topic with these configs; null if any broker will do. Each release with the second has mirrors.</summary>
    internal static ReplicaDemand? Of(IReadOnlyDictionary<string, string> configs)
    {
        if (SchemaKeys.Of(configs) is not null)
            return Schemas;
        return MirrorRules.HasMode(configs) ? Mirror : null;
    }

    /// <summary>Returns the demand of an existing topic; null if any broker will do.</summary>
    internal static ReplicaDemand? Of(MetadataImage image, string topic) => Of(image.Configs.Of(ConfigResource.Topic(topic)));

    /// <summary>Returns why a broker cannot register; null if it validates schemas, or has no replica that needs that.</summary>
    internal static string? ObjectionTo(BrokerRegistration broker, MetadataImage image)
    {
        bool IsUnserved(TopicImage topic) =>
            Of(image, topic.Name) == Schemas && topic.Partitions.Values.Any(each => each.Replicas.Contains(broker.Id));
        return !broker.ValidatesSchemas && image.Topics.All.FirstOrDefault(IsUnserved) is { } held
            ? $"broker {broker.Id} runs {Schemas.Lacking}, and would store unchecked records in its replica of '{held.Name}'. "
                + "Upgrade it, move such replicas away, or turn the validation of these topics off"
            : null;
    }

    /// <summary>Returns why a broker cannot have a replica.</summary>
    internal string Explain(int broker) => $"Broker {broker} runs {Lacking}, and cannot have a replica of {Subject}.";
}
