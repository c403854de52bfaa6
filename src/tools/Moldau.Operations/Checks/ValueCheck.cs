using System.Globalization;
using Moldau.Operations.Diagnosing;
using Moldau.Operations.Formats;
using Moldau.Protocol.Batches;

namespace Moldau.Operations.Checks;

/// <summary>Warns of values that brokers accept, but that hardly do what was meant.</summary>
internal static class ValueCheck
{
    public const string MinIsr = "min.insync.replicas";

    // One record without key, value and headers.
    private const int BatchBytesMin = RecordBatchLayout.HeaderBytes + 7;

    // A shorter retention is usually an hour or a day, given in seconds.
    private const int UsualRetentionMsMin = 300_000;

    /// <summary>Warns of limits that leave no room for records. The keys are those of topics or brokers.</summary>
    public static void WarnOfLimits(ChangeCheck check, IEnumerable<KeyValuePair<string, string>> values)
    {
        foreach ((string key, string text) in values)
        {
            if (!long.TryParse(text, CultureInfo.InvariantCulture, out long value) || value < 0)
                continue;
            if (key is "max.message.bytes" or "message.max.bytes" && value < BatchBytesMin)
                check.Warn($"{key}={value} refuses every record, because the smallest batch has {BatchBytesMin} bytes");
            else if (key is "retention.ms" or "log.retention.ms" && value < UsualRetentionMsMin)
                check.Warn(
                    string.Create(
                        CultureInfo.InvariantCulture,
                        $"{key}={value} is in milliseconds: with cleanup.policy=delete, records expire after {value / 1000.0} s, read or not"
                    )
                );
        }
    }

    /// <summary>Warns of a <c>min.insync.replicas</c> that leaves no replica to spare. Brokers cap it at the number of replicas.</summary>
    public static void WarnOfMinIsr(ChangeCheck check, string? text, IEnumerable<(string Name, int Replicas)> topics)
    {
        if (!int.TryParse(text, CultureInfo.InvariantCulture, out int asked) || asked < 2)
            return;
        foreach (IGrouping<int, string> same in topics.GroupBy(static each => each.Replicas, static each => each.Name))
        {
            if (same.Key < 1 || same.Key > asked)
                continue;
            string replicas = $"the {Numbers.Of(same.Key, "replica")} of {Phrases.List(same, ChangeCheck.NamesMax)}",
                relation = same.Key == asked ? $"needs all of {replicas}" : $"exceeds {replicas}, so it acts as {same.Key}",
                effect = same.Key == 1 ? "acknowledged with a single copy" : "refused as soon as one replica is out of sync";
            check.Warn($"{MinIsr}={asked} {relation}: writes with acks=all are {effect}");
        }
    }
}
