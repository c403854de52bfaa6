using System.Text;
using System.Text.Unicode;
using Moldau.Operations.Diagnosing.Observing;
using Moldau.Operations.Formats;
using Moldau.Protocol;

namespace Moldau.Operations.Diagnosing.Rules;

/// <summary>Finds partitions that get most of the records or bytes of their topic, and the keys that cause it.</summary>
internal static class HotPartitionRules
{
    // Fewer records are uneven by chance.
    private const int RecordsMin = 200;

    // Producers fill one partition after the other with records without keys, up to batch.size each.
    private const long StickyBytes = 256 * 1024;

    // A few large records are uneven by chance.
    private const long BytesMin = 4 * 1024 * 1024;

    private const int KeysMax = 3,
        KeyLength = 60;
    private const double KeyShareMin = 0.1;

    /// <summary>Returns the partitions whose keys the rule needs.</summary>
    public static IEnumerable<TopicPartition> ToSample(Evidence evidence) => Find(evidence).Select(static hot => hot.Partition);

    public static IEnumerable<Finding> Apply(Evidence evidence) =>
        from hot in Find(evidence)
        let sample = evidence.Samples.GetValueOrDefault(hot.Partition, [])
        let hasKeys = sample.Count(static record => record.Key is not null) * 2 > sample.Count
        where hasKeys || hot.IsBytes || IsLasting(evidence, hot)
        select new Finding(
            RuleNames.HotPartition,
            Severity.Warning,
            Subject.Topic(hot.Partition.Topic),
            $"Partition {hot.Partition} gets {Phrases.Percent(hot.Share)} of the {(hot.IsBytes ? "bytes" : "records")} of its topic, which has {hot.Partitions} partitions: "
                + $"{(hot.IsBytes ? ByteSize.Text(hot.Amount) : Numbers.Of(hot.Amount))} {hot.Period}.{Explain(hot, sample, hasKeys, evidence.Options.NamesKeys)}",
            [
                new Remedy(
                    hasKeys
                        ? "Records with the same key go to one partition, however many there are. Use a key with more values, or none where the order does not matter."
                        : "Check the keys and the partitioner of the producers: they may name the partition themselves.",
                    evidence.Insight.IsAvailable ? ShellCommand.Of("client list").With("--topic", hot.Partition.Topic) : null
                ),
            ]
        );

    private static IEnumerable<Hot> Find(Evidence evidence) =>
        from topic in evidence.View.Topics
        where topic.Partitions.Count > 1 && !TopicOrder.IsInternal(topic.Name)
        let ids = topic.Partitions.Select(each => new TopicPartition(topic.Name, each.Number)).ToArray()
        where ids.All(evidence.Partitions.ContainsKey)
        let busiest = Busiest(evidence, ids, id => evidence.Partitions[id].Written, "during the examination")
            ?? Busiest(evidence, ids, id => Recent(evidence, id), $"in the last {PartitionWatch.Recent.TotalMinutes} min")
        where busiest is not null && busiest.IsMost
        orderby busiest.IsBytes, busiest.Amount descending
        select busiest;

    private static long Recent(Evidence evidence, TopicPartition id) =>
        (evidence.Partitions[id].End - evidence.Partitions[id].RecentStart) ?? 0;

    private static Hot? Busiest(Evidence evidence, TopicPartition[] ids, Func<TopicPartition, long> records, string period)
    {
        if (ids.Sum(records) < RecordsMin)
            return null;
        Hot byRecords = Most(records);
        return !byRecords.IsMost && Most(id => (long)(records(id) * evidence.RecordBytes(id))) is { Amount: >= BytesMin } byBytes
            ? byBytes with
            {
                IsBytes = true,
            }
            : byRecords;

        Hot Most(Func<TopicPartition, long> amount)
        {
            TopicPartition most = ids.MaxBy(amount);
            return new Hot(most, ids.Length, amount(most), (double)amount(most) / ids.Sum(amount), period);
        }
    }

    // Without keys, only what the topic has stored tells a lasting skew from the turn of a partition.
    private static bool IsLasting(Evidence evidence, Hot hot)
    {
        TopicPartition[] ids = [.. Enumerable.Range(0, hot.Partitions).Select(number => new TopicPartition(hot.Partition.Topic, number))];
        return evidence.WholeSize(hot.Partition) >= StickyBytes
            && Busiest(evidence, ids, id => Recent(evidence, id), "") is { IsMost: true } recent
            && recent.Partition == hot.Partition;
    }

    private static string Explain(Hot hot, IReadOnlyList<SampledRecord> sample, bool hasKeys, bool namesKeys)
    {
        if (sample.Count == 0)
            return "";
        if (!hasKeys)
            return " They have no keys.";
        double Weight(IEnumerable<SampledRecord> records) => records.Sum(record => hot.IsBytes ? record.Content.Length : 1);
        (byte[] Key, double Share)[] keys =
        [
            .. from record in sample
            where record.Key is not null
            group record by Convert.ToBase64String(record.Key!) into same
            let share = Weight(same) / Weight(sample)
            orderby share descending
            select (same.First().Key!, share),
        ];
        string[] frequent =
        [
            .. from each in keys.Take(KeysMax)
            where each.Share >= KeyShareMin
            select $"{Phrases.Percent(each.Share)} have {(namesKeys ? $"the key {Show(each.Key)}" : "one key")}",
        ];
        return frequent.Length > 0
            ? $" Of {(hot.IsBytes ? "the bytes of " : "")}its latest {sample.Count}, {string.Join(", ", frequent)}."
            : $" Its latest {sample.Count} have {keys.Length} different keys{(hot.IsBytes ? "" : ", so that the partitioner is the cause")}.";
    }

    private static string Show(byte[] key)
    {
        string text =
            Utf8.IsValid(key) && Encoding.UTF8.GetString(key) is var plain && !plain.Any(char.IsControl)
                ? plain
                : $"0x{Convert.ToHexStringLower(key)}";
        return $"'{(text.Length > KeyLength ? $"{text[..(char.IsHighSurrogate(text[KeyLength - 1]) ? KeyLength - 1 : KeyLength)]}…" : text)}'";
    }

    private sealed record Hot(TopicPartition Partition, int Partitions, long Amount, double Share, string Period)
    {
        public bool IsBytes { get; init; }

        // More than half, and twice its share; of two partitions, nearly everything.
        public bool IsMost => Share > Math.Clamp(2.0 / Partitions, 0.5, 0.85);
    }
}
