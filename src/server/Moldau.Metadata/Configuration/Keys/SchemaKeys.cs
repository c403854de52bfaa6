using Moldau.Protocol.Batches;

namespace Moldau.Metadata.Configuration;

/// <summary>Interprets the keys of topics with which brokers check records against their schemas (docs/reference/schema-validation.md).</summary>
public static class SchemaKeys
{
    private const string Package = "io.confluent.kafka.serializers.subject.";

    internal const string TopicStrategy = Package + "TopicNameStrategy",
        RecordStrategy = Package + "RecordNameStrategy",
        TopicRecordStrategy = Package + "TopicRecordNameStrategy";

    internal const string Id = "id",
        Content = "content",
        Json = "json";

    /// <summary>Returns whether a name is one of these keys.</summary>
    public static bool IsKey(string name) =>
        name == TopicKeys.SchemaDepth.Name
        || name == TopicKeys.KeySchemaValidation.Name
        || name == TopicKeys.ValueSchemaValidation.Name
        || name == TopicKeys.KeySubjectStrategy.Name
        || name == TopicKeys.ValueSubjectStrategy.Name;

    /// <summary>Returns why brokers cannot have a value, with which Confluent's validate all topics; null if it switches nothing on.</summary>
    public static string? ObjectionForBrokers(string key, string value) =>
        TurnsOn(key, value)
            ? "schema validation has no default for a broker, so nothing would be checked; set the key on the topics, or give it a default "
                + "or a fixed value in a topic policy"
            : null;

    /// <summary>Returns whether a value of a key switches a check on. One that cannot be read does, because it may be meant to.</summary>
    public static bool TurnsOn(string key, string value) =>
        key == TopicKeys.KeySchemaValidation.Name || key == TopicKeys.ValueSchemaValidation.Name
            ? TopicKeys.KeySchemaValidation.Normalize(value) != "false"
            : key == TopicKeys.SchemaDepth.Name && ConfigText.Trim(value) != Id;

    /// <summary>Returns what a topic with these configs demands; null if nothing. No default of the brokers applies to these keys.</summary>
    public static SchemaValidation? Of(IReadOnlyDictionary<string, string> own)
    {
        bool IsOn(ConfigKey key) => own.TryGetValue(key.Name, out string? text) && TurnsOn(key.Name, text);
        string? TextOf(ConfigKey key) => own.TryGetValue(key.Name, out string? text) ? key.Normalize(text) : null;
        SubjectStrategy? keys = IsOn(TopicKeys.KeySchemaValidation) ? StrategyOf(TextOf(TopicKeys.KeySubjectStrategy)) : null;
        bool checksValues = IsOn(TopicKeys.ValueSchemaValidation) || IsOn(TopicKeys.SchemaDepth);
        SubjectStrategy? values = checksValues ? StrategyOf(TextOf(TopicKeys.ValueSubjectStrategy)) : null;
        SchemaDepth depth = TextOf(TopicKeys.SchemaDepth) switch
        {
            null or Id => SchemaDepth.Id,
            Json => SchemaDepth.Json,
            _ => SchemaDepth.Content,
        };
        return (keys ?? values) is null ? null : new SchemaValidation(keys, values, depth);
    }

    /// <summary>Returns why a topic cannot have these configs together; null if it can.</summary>
    internal static string? Objection(string topic, IReadOnlyDictionary<string, string> own) =>
        Of(own) switch
        {
            null => null,
            _ when TopicNames.IsOfCluster(topic) => $"The cluster's own topic {topic} cannot have schema validation.",
            { Depth: SchemaDepth.Json, Values: not SubjectStrategy.Topic } =>
                $"{TopicKeys.SchemaDepth.Name}={Json} needs the default {TopicKeys.ValueSubjectStrategy.Name}: plain JSON does not name its type.",
            _ => null,
        };

    private static SubjectStrategy StrategyOf(string? type) =>
        type switch
        {
            RecordStrategy => SubjectStrategy.Record,
            TopicRecordStrategy => SubjectStrategy.TopicRecord,
            _ => SubjectStrategy.Topic,
        };
}
