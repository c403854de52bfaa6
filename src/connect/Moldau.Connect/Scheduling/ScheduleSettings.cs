using System.Globalization;
using Moldau.Connect.Configuration;

namespace Moldau.Connect.Scheduling;

/// <summary>Represents the configuration of a <see cref="ScheduleSourceConnector"/>.</summary>
/// <param name="Topic">The topic of schedules.</param>
/// <param name="Targets">The topics to which schedules may write.</param>
/// <param name="DeadLetterTopic">The topic for schedules that cannot be delivered.</param>
internal sealed record ScheduleSettings(string Topic, IReadOnlySet<string> Targets, string DeadLetterTopic)
{
    public const string TopicKey = "schedules.topic",
        TargetsKey = "schedules.targets",
        PendingKey = "schedules.pending.max",
        RequestKey = "producer.override.max.request.size",
        TasksKey = "schedules.task.count";

    private const string DeadLettersKey = "schedules.dead.letter.topic";

    /// <summary>The default of <c>max.request.size</c>.</summary>
    private const int UsualRequestBytes = 1024 * 1024;

    public static ConfigDef Keys { get; } =
        new ConfigDef()
            .Require(TopicKey, ConfigType.String, "The topic of schedules. It is created if it does not exist.")
            .Require(
                TargetsKey,
                ConfigType.List,
                "The topics to which schedules may write. Whoever may write a schedule can write to all of them."
            )
            .Define(
                DeadLettersKey,
                ConfigType.String,
                "",
                "The topic for schedules that cannot be delivered; empty: dlq. and the topic of schedules."
            )
            .Define(
                PendingKey,
                ConfigType.Int,
                "5000000",
                "The number of pending schedules at which a task fails, before its memory runs out.",
                ConfigDef.Between(1)
            );

    public int PendingMax { get; init; }

    /// <summary>Gets the size of the largest record that the producer of the task takes.</summary>
    public int RequestBytes { get; init; } = UsualRequestBytes;

    /// <summary>Gets the number of tasks that share the partitions.</summary>
    public int Tasks { get; init; } = 1;

    public static ScheduleSettings Of(ConnectConfig config)
    {
        string topic = config.GetString(TopicKey);
        string deadLetters = config.GetString(DeadLettersKey) is [_, ..] named ? named : $"dlq.{topic}";
        return new ScheduleSettings(topic, config.GetList(TargetsKey).ToHashSet(StringComparer.Ordinal), deadLetters)
        {
            PendingMax = config.GetInt(PendingKey),
            RequestBytes = Number(RequestKey) ?? UsualRequestBytes,
            Tasks = Number(TasksKey) ?? 1,
        };

        int? Number(string key) =>
            int.TryParse(config.Originals.GetValueOrDefault(key), CultureInfo.InvariantCulture, out int number) ? number : null;
    }

    public IEnumerable<ConfigProblem> FindProblems()
    {
        if (Targets.Count == 0)
            yield return new ConfigProblem(TargetsKey, "name at least one topic");
        if (Targets.Contains(Topic))
            yield return new ConfigProblem(TargetsKey, $"the connector must not write to its topic of schedules, '{Topic}'");
        if (DeadLetterTopic == Topic || Targets.Contains(DeadLetterTopic))
            yield return new ConfigProblem(DeadLettersKey, $"'{DeadLetterTopic}' is the topic of schedules or a target");
    }
}
