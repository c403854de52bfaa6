using System.Diagnostics;
using System.Diagnostics.Metrics;
using Moldau.Client.Telemetry;

namespace Moldau.Client.Hosting.Workers;

/// <summary>Counts what workers do with failed records.</summary>
internal static class WorkerCounters
{
    private static readonly Counter<long> Retries = ClientTelemetry.Meter.CreateCounter<long>(
        "kafka.worker.retries",
        "{message}",
        "Number of times that a failed message was scheduled again: in memory, in a retry topic, or by its share group."
    );

    private static readonly Counter<long> DeadLetters = ClientTelemetry.Meter.CreateCounter<long>(
        "kafka.worker.dead_letters",
        "{message}",
        "Number of messages that were written as dead letters, or rejected in a share group."
    );

    public static void Retry(string group, string topic, Exception failure) => ClientGauges.Count(Retries, 1, Tags(group, topic, failure));

    public static void DeadLetter(string group, string topic, Exception failure) =>
        ClientGauges.Count(DeadLetters, 1, Tags(group, topic, failure));

    private static TagList Tags(string group, string topic, Exception failure) =>
        new()
        {
            { MessagingTags.Group, group },
            { MessagingTags.Destination, topic },
            { MessagingTags.Error, failure.GetType().FullName },
        };
}
