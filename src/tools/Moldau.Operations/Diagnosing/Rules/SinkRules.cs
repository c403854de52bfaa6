using Moldau.Operations.Connectors;
using Moldau.Operations.Diagnosing.Observing;
using Moldau.Operations.Formats;

namespace Moldau.Operations.Diagnosing.Rules;

/// <summary>Finds sinks that skip or miss records. Such a sink is running and has no lag, so nothing else shows it.</summary>
internal static class SinkRules
{
    private const long SkippingSecondsMax = 60;

    /// <summary>Returns whether the cause in a task's status is that it skips all records of a topic.</summary>
    public static bool SkipsAll(JobStatus task) => task.State == "RUNNING" && task.Gauges.ContainsKey("skipping_all_seconds");

    public static Finding? OfSkippedRecords(ConnectorStatus connector, Evidence evidence)
    {
        long skipped = connector.Tasks.Sum(static task => task.Gauges.GetValueOrDefault("skipped_records"));
        if (skipped == 0)
            return null;
        string where = connector.Config.GetValueOrDefault("errors.deadletterqueue.topic.name") is { Length: > 0 } topic
            ? $"The topic {topic} has the records."
            : "With errors.log.enable=true the worker logs each cause, and errors.deadletterqueue.topic.name keeps the records.";
        JobStatus? dropping = connector.Tasks.FirstOrDefault(static task =>
            SkipsAll(task) && task.Gauges["skipping_all_seconds"] >= SkippingSecondsMax
        );
        return new(
            RuleNames.ConnectorSkipping,
            dropping is null ? Severity.Warning : Severity.Critical,
            Subject.Connector(connector.Name),
            dropping is null
                ? $"Connector {connector.Name} has skipped {Numbers.Of(skipped, "record")} since its tasks started."
                : $"Connector {connector.Name} only skips records in its {dropping.Name}: {dropping.Cause}",
            [
                new(
                    $"Remove the cause. {where} To write them after all, stop the connector and set its offsets back.",
                    ShellCommand.Of("connector describe", connector.Name).With("--connect", evidence.Options.Connect!.Address)
                ),
            ]
        );
    }

    public static Finding? OfMissedRecords(ConnectorStatus connector, Evidence evidence)
    {
        long missed = connector.Tasks.Sum(static task => task.Gauges.GetValueOrDefault("missed_records"));
        if (missed == 0)
            return null;
        return new(
            RuleNames.ConnectorSkipping,
            Severity.Critical,
            Subject.Connector(connector.Name),
            $"Connector {connector.Name} has missed up to {Numbers.Of(missed, "record")}, deleted from Kafka before it could read them.",
            [
                new(
                    "The worker's log has the offsets. Produce those records again, for example with a snapshot, and raise the topic's "
                        + "retention. A restart of the tasks then ends this finding.",
                    ShellCommand.Of("connector restart", connector.Name).With("--connect", evidence.Options.Connect!.Address)
                ),
            ]
        );
    }
}
