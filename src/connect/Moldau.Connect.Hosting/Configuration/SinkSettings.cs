using Moldau.Client.Admin;
using Moldau.Connect.Configuration;
using Moldau.Connect.Java;

namespace Moldau.Connect.Hosting.Configuration;

/// <summary>Represents the keys that the worker reads from a sink connector. Immutable.</summary>
internal sealed class SinkSettings(ConnectConfig config)
{
    private const string DeadLettersKey = "errors.deadletterqueue.topic.name";
    private const string GroupKey = "consumer.override.group.id";

    private readonly string? group = config.GetStringOrNull(GroupKey);

    public IReadOnlyList<string> Topics { get; } = config.GetList("topics");

    /// <summary>Gets the pattern that replaces <see cref="Topics"/>, or null.</summary>
    public JavaRegex? Pattern { get; } = config.GetString("topics.regex") is { Length: > 0 } pattern ? new(pattern) : null;

    /// <summary>Gets the topic for skipped records, or null.</summary>
    public NewTopic? DeadLetters { get; } = ReadDeadLetters(config);

    /// <summary>Gets whether headers say why a record is a dead letter.</summary>
    public bool ExplainsDeadLetters { get; } = config.GetBoolean("errors.deadletterqueue.context.headers.enable");

    /// <summary>Returns the errors and warnings that concern several keys.</summary>
    public IEnumerable<ConfigProblem> FindProblems(CommonSettings common, string workersGroup)
    {
        bool hasList = Topics.Count > 0;
        bool hasPattern = Pattern is not null;
        if (hasList == hasPattern)
        {
            yield return new("topics", "set exactly one of topics and topics.regex");
            yield return new("topics.regex", "set exactly one of topics and topics.regex");
        }
        else if (DeadLetters is { Name: var dead } && (Pattern?.Matches(dead) ?? Topics.Contains(dead)))
        {
            yield return new(hasList ? "topics" : "topics.regex", $"the connector would read its own dead letter topic '{dead}'");
        }

        if (DeadLetters is not null && !common.ToleratesErrors)
            yield return new(DeadLettersKey, "without errors.tolerance=all, the first bad record fails the task.", IsWarning: true);
        if ((group ?? $"connect-{common.Name}") == workersGroup)
            yield return new(
                group is null ? "name" : GroupKey,
                $"the connector's consumer group would be the workers' group '{workersGroup}'"
            );
    }

    private static NewTopic? ReadDeadLetters(ConnectConfig config)
    {
        const string ReplicasKey = "errors.deadletterqueue.topic.replication.factor";
        int replicas = config.IsSet(ReplicasKey) ? config.GetInt(ReplicasKey) : 0;
        return config.GetString(DeadLettersKey) is { Length: > 0 } name ? new(name, 1, (short)replicas) : null;
    }
}
