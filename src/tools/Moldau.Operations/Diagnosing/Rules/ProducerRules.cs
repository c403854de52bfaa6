using Moldau.Insight;
using Moldau.Operations.Diagnosing.Observing;
using Moldau.Operations.Formats;
using Moldau.Protocol;
using Moldau.Protocol.Compression;

namespace Moldau.Operations.Diagnosing.Rules;

/// <summary>Finds producers that send one record a request, no compression where it would halve their bytes, or too few acks.</summary>
internal static class ProducerRules
{
    // A producer with fewer records has nothing to collect.
    private const double RequestsPerSecond = 50,
        RequestsMin = 200,
        RecordsPerRequest = 1.5;

    private const double BytesPerSecond = 16 * 1024,
        BytesMin = 256 * 1024;

    // Around the key, value and headers, which are compressed.
    private const int BatchOverhead = 61,
        RecordOverhead = 7;

    /// <summary>Returns the partitions whose records the rule compresses.</summary>
    public static IEnumerable<TopicPartition> ToSample(Evidence evidence) => Uncompressed(evidence).Select(static each => each.Partition);

    public static IEnumerable<Finding> Apply(Evidence evidence) =>
        [
            .. from client in evidence.Applications
            where
                client.RequestsPerSecond.ProduceRequests > RequestsPerSecond * evidence.Options.RateFactor
                && client.Requests.ProduceRequests >= RequestsMin
            where client.RecordsPerSecond.RecordsIn / client.RequestsPerSecond.ProduceRequests is > 0.5 and < RecordsPerRequest
            // Large records fill a batch alone.
            where client.RecordsPerSecond.BytesIn / client.RecordsPerSecond.RecordsIn < BytesPerSecond / 2
            select Unbatched(client),
            .. Uncompressed(evidence).Select(each => OfCompression(evidence, each)).OfType<Finding>(),
            .. evidence.Applications.Select(client => OfAcks(evidence, client)).OfType<Finding>(),
        ];

    // acks=1 is a usual choice. It is reported where a topic asks for more, because min.insync.replicas does not apply to it.
    private static Finding? OfAcks(Evidence evidence, ClientActivity client)
    {
        string[] topics =
        [
            .. from topic in client.Topics
            where
                topic.Records.RecordsIn > 0
                && (client.Acks is [0] || (client.Acks is [1] && evidence.Number(topic.Topic, TopicKeys.MinIsr) > 1))
            select topic.Topic,
        ];
        return topics.Length == 0 || evidence.SeverityAt(client.LastMs) is null
            ? null
            : new Finding(
                RuleNames.ProducerAcks,
                Severity.Notice,
                Subject.Client(client.Identity.ClientId),
                $"Client {Phrases.Client(client.Identity)} writes to {Phrases.List(topics)} with acks={client.Acks[0]}: "
                    + (
                        client.Acks is [0]
                            ? "it does not learn of records that are refused or lost."
                            : $"{TopicKeys.MinIsr} does not apply to it, and acknowledged records are lost if their leader fails."
                    ),
                [new Remedy("Unless records may be lost, set acks=all and enable.idempotence=true in that producer.")]
            );
    }

    private static Finding Unbatched(ClientActivity client) =>
        new(
            RuleNames.ProducerUnbatched,
            Severity.Notice,
            Subject.Client(client.Identity.ClientId),
            $"Client {Phrases.Client(client.Identity)} sends one record a request: {Phrases.Rate(client.RequestsPerSecond.ProduceRequests)} requests a second "
                + $"to {Phrases.List(client.Topics.Where(static each => each.Records.RecordsIn > 0).Select(static each => each.Topic))}.",
            [
                new Remedy(
                    "In that producer, set linger.ms=20 and keep batch.size at 16384 or more. Let it neither flush nor wait for the answer after each record."
                ),
            ]
        );

    private static IEnumerable<Candidate> Uncompressed(Evidence evidence)
    {
        Dictionary<string, TopicPartition> busiest = evidence
            .Partitions.Where(static each => each.Value.End > each.Value.Start)
            .GroupBy(static each => each.Key.Topic)
            .ToDictionary(
                static topic => topic.Key,
                static topic => topic.MaxBy(static each => (each.Value.Written, each.Value.End - each.Value.RecentStart)).Key
            );
        return from client in evidence.Applications
            let topic = client.Topics.MaxBy(static each => each.PerSecond.UncompressedBytesIn)
            where topic is not null && busiest.ContainsKey(topic.Topic)
            where
                topic.PerSecond.UncompressedBytesIn > BytesPerSecond * evidence.Options.RateFactor
                && topic.Records.UncompressedBytesIn >= BytesMin
            // Producers that compress send the batches as they are that would not get smaller.
            where topic.PerSecond.UncompressedBytesIn * 2 > topic.PerSecond.BytesIn
            orderby topic.PerSecond.UncompressedBytesIn descending
            select new Candidate(client.Identity, topic, busiest[topic.Topic]);
    }

    private static Finding? OfCompression(Evidence evidence, Candidate candidate)
    {
        (ClientIdentity client, TopicActivity topic, TopicPartition partition) = candidate;
        IReadOnlyList<SampledRecord> sample = evidence.Samples.GetValueOrDefault(partition, []);
        int perBatch = (int)Math.Clamp(topic.Records.RecordsIn / topic.Records.BatchesIn, 1, int.MaxValue);
        foreach (CompressionType codec in (CompressionType[])[CompressionType.Lz4, CompressionType.Zstd])
        {
            if (sample.Count > 0 && RatioOf(codec, sample, perBatch) is <= 0.5 and var ratio)
                return new Finding(
                    RuleNames.ProducerUncompressed,
                    Severity.Notice,
                    Subject.Client(client.ClientId),
                    $"Client {Phrases.Client(client)} writes {ByteSize.Text((long)topic.PerSecond.UncompressedBytesIn)}/s to {topic.Topic} without compression. "
                        + $"With {codec.KafkaName()}, a sample of that topic shrinks to {Phrases.Percent(ratio)}.",
                    [new Remedy($"In that producer, set compression.type={codec.KafkaName()}.")]
                );
        }

        return null;
    }

    // In batches of the size that the client sends: a codec finds repetitions only within one.
    private static double RatioOf(CompressionType codec, IReadOnlyList<SampledRecord> sample, int perBatch)
    {
        double plain = 0,
            packed = 0;
        using var buffer = new PooledBuffer();
        foreach (SampledRecord[] batch in sample.Chunk(perBatch))
        {
            byte[] bytes = [.. batch.SelectMany(static record => record.Content)];
            buffer.Clear();
            RecordCompression.Compress(codec, CompressionLevels.Default(codec), bytes, buffer);
            int overhead = BatchOverhead + (RecordOverhead * batch.Length);
            plain += overhead + bytes.Length;
            packed += overhead + buffer.Length;
        }

        return packed / plain;
    }

    private sealed record Candidate(ClientIdentity Client, TopicActivity Topic, TopicPartition Partition);
}
