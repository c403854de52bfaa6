using Microsoft.Extensions.Logging;
using Moldau.Metadata;
using Moldau.Protocol;

namespace Moldau.Broker.Controllers;

/// <summary>
/// Logs why topics cannot be created automatically, with the remedy. Clients retry several times a second while a topic is missing, so that
/// the same failure is logged once an hour only.
/// Thread-safe.
/// </summary>
internal sealed class CreationFailures(TimeProvider time, ILogger logger)
{
    /// <summary>
    /// Maximum number of topics whose failed automatic creation is remembered, so that the warning is repeated once an hour only. Clients
    /// choose the names.
    /// </summary>
    private const int RememberedCreationFailures = 1_000;

    private static readonly TimeSpan RepeatInterval = TimeSpan.FromHours(1);

    private readonly Lock gate = new();
    private readonly Dictionary<string, (ErrorCode Error, long At)> logged = new(StringComparer.Ordinal);

    /// <summary>Records the outcome of an attempt, and logs a new failure.</summary>
    public void Report(string topic, ErrorCode error, string? reason)
    {
        lock (gate)
        {
            if (error is ErrorCode.None or ErrorCode.TopicAlreadyExists)
            {
                logged.Remove(topic);
                return;
            }

            if (
                logged.TryGetValue(topic, out (ErrorCode Error, long At) last)
                && last.Error == error
                && time.GetElapsedTime(last.At) < RepeatInterval
            )
                return;
            // Clients choose the names, so that their number is unbounded.
            if (logged.Count >= RememberedCreationFailures)
                logged.Clear();
            logged[topic] = (error, time.GetTimestamp());
        }

        logger.AutoCreationFailed(topic, error.KafkaName(), (reason ?? "").TrimEnd('.'), Remedy(topic, error));
    }

    private static string Remedy(string topic, ErrorCode error) =>
        topic switch
        {
            _ when error == ErrorCode.PolicyViolation => "Create the topic yourself within its policy, or change the policy",
            _ when error != ErrorCode.InvalidReplicationFactor => "Create the topic yourself, or turn auto.create.topics.enable off",
            TopicNames.ConsumerOffsets => Wait("Consumer groups", "offsets.topic.replication.factor"),
            TopicNames.TransactionState => Wait("Transactions", "transaction.state.log.replication.factor"),
            TopicNames.ShareGroupState => Wait("Share groups", "share.coordinator.state.topic.replication.factor"),
            TopicNames.RemoteLogMetadata => Wait("Tiered topics", "rlmm.config.remote.log.metadata.topic.replication.factor"),
            _ => "Set default.replication.factor to at most the number of brokers and restart, or create the topic yourself",
        };

    private static string Wait(string who, string key) =>
        $"{who} wait until enough brokers have started. To use fewer, set {key} to at most their number (1 for a single node) and restart";
}
