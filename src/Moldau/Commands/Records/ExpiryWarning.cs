using System.Globalization;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Operations.Formats;

namespace Moldau.Commands.Records;

/// <summary>Finds the first record of a command whose timestamp is so old that the retention of its topic deletes it at once.</summary>
/// <param name="admin">The client of the topic's cluster.</param>
/// <param name="topic">The topic.</param>
/// <param name="time">The clock.</param>
internal sealed class ExpiryWarning(AdminClient admin, string topic, TimeProvider time)
{
    private const string Policy = "cleanup.policy",
        Retention = "retention.ms",
        TimestampType = "message.timestamp.type";

    private Task<long?>? retentionMs;
    private bool isGiven;

    /// <summary>Returns the warning for a record, once; otherwise null. Called after the record was enqueued, when its topic exists.</summary>
    /// <param name="timestamp">The timestamp of the record; null if it gets the current time.</param>
    public async ValueTask<string?> FindAsync(DateTimeOffset? timestamp)
    {
        if (isGiven || timestamp is not { } given || await (retentionMs ??= ReadRetentionAsync()) is not { } keptMs)
            return null;
        if ((time.GetUtcNow() - given).TotalMilliseconds <= keptMs)
            return null;
        isGiven = true;
        return $"the timestamp {Numbers.Time(given.ToUnixTimeMilliseconds())} is older than {Retention}={keptMs} of '{topic}', so retention deletes "
            + "such records within minutes, unless their segment has newer ones. To keep them, run "
            + $"'moldau topic alter {topic} -c {Retention}=-1' now";
    }

    // Returns null if the timestamps of records do not decide about their deletion, or if that is not known.
    private async Task<long?> ReadRetentionAsync()
    {
        Dictionary<string, string?> configs;
        try
        {
            configs = (await admin.Configs.DescribeTopicsAsync([topic], [Policy, Retention, TimestampType]))
                .GetValueOrDefault(topic, [])
                .ToDictionary(static each => each.Name, static each => each.Value);
        }
        catch (KafkaException)
        {
            // A user may be allowed to write a topic, but not to read its configs.
            return null;
        }

        bool expires =
            configs.GetValueOrDefault(Policy)?.Contains("delete", StringComparison.Ordinal) == true
            && configs.GetValueOrDefault(TimestampType) != "LogAppendTime";
        return expires && long.TryParse(configs.GetValueOrDefault(Retention), NumberStyles.None, CultureInfo.InvariantCulture, out long ms)
            ? ms
            : null;
    }
}
