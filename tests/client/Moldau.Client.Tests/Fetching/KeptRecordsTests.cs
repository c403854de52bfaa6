using System.Text;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Client.Tests.Simulated;
using Moldau.Protocol;
using Moldau.Protocol.Compression;

namespace Moldau.Client.Tests.Fetching;

/// <summary>Tests that the caller can keep records, although the memory of fetch responses is used again.</summary>
public sealed class KeptRecordsTests
{
    private const int Records = 3000,
        Partitions = 3;

    [Theory, InlineData(CompressionType.None), InlineData(CompressionType.Lz4)]
    public void Records_stay_valid_while_later_ones_are_read(CompressionType compression) =>
        SimulatedCluster.Run(async cluster =>
        {
            await using KafkaClient client = cluster.Client();
            await client.Admin.Topics.CreateAsync([new Moldau.Client.Admin.NewTopic("kept", Partitions, 1)]);
            await using var producer = new Producer(client, new ProducerOptions { Compression = compression });
            for (int i = 0; i < Records; i++)
                await producer.EnqueueAsync(
                    new ProducerRecord("kept", Encoding.ASCII.GetBytes($"value {i}")) { Partition = i % Partitions }
                );
            await producer.FlushAsync();
            var options = new ConsumerOptions
            {
                OffsetReset = OffsetReset.Earliest,
                PartitionBytesMax = 2000,
                PollRecordsMax = 70,
            };
            await using var consumer = new Consumer(client, options);
            consumer.Assign(Enumerable.Range(0, Partitions).Select(static partition => new TopicPartition("kept", partition)));
            List<ConsumedRecord> kept = [];
            while (kept.Count < Records)
            {
                kept.AddRange(await consumer.PollAsync(TimeSpan.FromMinutes(1)));
                // What was fetched for the partition is dropped, and fetched again.
                if (kept.Count % 7 == 0)
                    consumer.Seek(kept[^1].Partition, kept[^1].Offset + 1);
            }

            Assert.Equal(
                Enumerable.Range(0, Records).Select(static i => $"value {i}").Order(StringComparer.Ordinal),
                kept.Select(static record => Encoding.ASCII.GetString(record.Value.Span)).Order(StringComparer.Ordinal)
            );
        });
}
