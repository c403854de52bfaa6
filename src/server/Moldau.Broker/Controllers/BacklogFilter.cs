using System.Collections.Frozen;
using Microsoft.Extensions.Logging;
using Moldau.Protocol;
using Moldau.Runtime;

namespace Moldau.Broker.Controllers;

/// <summary>
/// Recognizes the changes that an Apache Kafka broker forwards after it was cut off, for clients that may have given up. Such a client has
/// repeated its request at another node and gone on, so that the first copy would undo later changes. Thread-safe.
/// </summary>
/// <remarks>
/// A request does not tell its age, but a client that still waits repeats a refused request with a higher correlation id. So each client is
/// refused for <see cref="Burst"/>, and afterwards only for requests that it has sent before the first refused one. Those come from
/// connections that the client has closed, and can arrive after newer requests.
/// </remarks>
/// <param name="cutOffSinceMs">Returns the time at which an Apache Kafka broker was cut off; null if it can have no backlog.</param>
/// <param name="scheduler">Measures the time.</param>
/// <param name="logger">The logger.</param>
internal sealed class BacklogFilter(Func<int, Task<long?>> cutOffSinceMs, IScheduler scheduler, ILogger logger)
{
    /// <summary>Maximum number of clients that are remembered for a broker. Further ones are served: a repetition would look new.</summary>
    internal const int ClientsPerBroker = 1_000;

    /// <summary>Time within which a broker empties its queue, which may hold several attempts of one client.</summary>
    private static readonly TimeSpan Burst = TimeSpan.FromSeconds(1);

    // The changes that Java's admin client repeats at NOT_CONTROLLER, and the predecessor of IncrementalAlterConfigs. Other requests would
    // fail for a client that still waits.
    private static readonly FrozenSet<ApiKey> Refusable = new[]
    {
        ApiKey.CreateTopics,
        ApiKey.DeleteTopics,
        ApiKey.CreatePartitions,
        ApiKey.AlterConfigs,
        ApiKey.IncrementalAlterConfigs,
        ApiKey.CreateAcls,
        ApiKey.DeleteAcls,
        ApiKey.AlterPartitionReassignments,
        ApiKey.AlterUserScramCredentials,
        ApiKey.UpdateFeatures,
    }.ToFrozenSet();

    private readonly Lock gate = new();

    // Only registered brokers are added.
    private readonly Dictionary<int, Interruption> interruptions = [];

    /// <summary>Returns whether a forwarded request must be refused.</summary>
    /// <param name="broker">The broker that has forwarded the request.</param>
    /// <param name="api">The API of the request.</param>
    /// <param name="client">Identifies the client that has sent the request.</param>
    /// <param name="correlationId">The client's number of the request.</param>
    public async Task<bool> RefusesAsync(int broker, ApiKey api, string client, int correlationId)
    {
        if (!Refusable.Contains(api))
            return false;
        long? since = await cutOffSinceMs(broker);
        lock (gate)
        {
            if (since is null)
            {
                interruptions.Remove(broker);
                return false;
            }

            if (!interruptions.TryGetValue(broker, out Interruption? interruption) || interruption.SinceMs != since)
            {
                interruptions[broker] = interruption = new Interruption(since.Value, []);
                logger.BacklogRefused(broker);
            }

            if (interruption.FirstRefused.TryGetValue(client, out (long Timestamp, int CorrelationId) first))
                return scheduler.Time.GetElapsedTime(first.Timestamp) < Burst || correlationId <= first.CorrelationId;
            if (interruption.FirstRefused.Count >= ClientsPerBroker)
                return false;
            interruption.FirstRefused[client] = (scheduler.Time.GetTimestamp(), correlationId);
            return true;
        }
    }

    private sealed record Interruption(long SinceMs, Dictionary<string, (long Timestamp, int CorrelationId)> FirstRefused);
}
