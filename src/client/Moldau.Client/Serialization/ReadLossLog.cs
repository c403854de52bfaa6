using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Moldau.Client.Telemetry;
using Moldau.Protocol;

namespace Moldau.Client.Serialization;

/// <summary>
/// Warns of data that deserializers leave out, once for each topic, type and reason, and counts the records that they cannot read. Thread-safe.
/// </summary>
internal sealed class ReadLossLog(ILogger logger, string? group)
{
    // Reasons name the members of records, of which there can be any number.
    private const int WarningsMax = 100;

    private readonly ConcurrentDictionary<(string Topic, Type Type, string Reason), bool> reported = new();
    private readonly UnreadableRecords unreadable = new(group);

    public ReadLossLog(ILogger logger)
        : this(logger, group: null) { }

    /// <summary>Counts a record that a deserializer refuses.</summary>
    public void CountUnreadable(TopicPartition partition, long offset, Exception cause) => unreadable.Count(partition, offset, 1, cause);

    public void Report(string topic, Type type, string reason)
    {
        if (!reported.ContainsKey((topic, type, reason)) && reported.Count < WarningsMax && reported.TryAdd((topic, type, reason), true))
            logger.ValuesNotRead(topic, type, reason);
    }
}
