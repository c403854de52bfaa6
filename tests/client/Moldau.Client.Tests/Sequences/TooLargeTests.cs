using System.Text;
using Moldau.Client.Producing;
using Moldau.Protocol;
using Moldau.Protocol.Compression;

namespace Moldau.Client.Tests.Sequences;

/// <summary>Tests records and batches that exceed a size limit, in virtual time.</summary>
public sealed class TooLargeTests
{
    [Theory, InlineData(CompressionType.None), InlineData(CompressionType.Gzip)]
    public void Only_the_oversized_record_of_an_oversized_batch_fails(CompressionType codec)
    {
        using var play = new ProducerPlay(1, partitions: 1);
        play.Broker.Refuses = static (_, values) =>
            values.Contains("large") || values.Count > 4 ? ErrorCode.MessageTooLarge : ErrorCode.None;
        string[] values = [.. Enumerable.Range(0, 21).Select(static i => i == 6 ? "large" : $"{i}")];
        play.World.Run(async () =>
        {
            await using KafkaClient client = play.Client();
            await using var producer = new Producer(client, new ProducerOptions { Linger = TimeSpan.FromSeconds(1), Compression = codec });
            List<Delivery> deliveries = [];
            foreach (string value in values)
                deliveries.Add(
                    await producer.EnqueueAsync(new ProducerRecord(SequencedBroker.Topic, Encoding.ASCII.GetBytes(value)) { Partition = 0 })
                );
            await Assert.ThrowsAsync<KafkaException>(() => producer.FlushAsync());
            Assert.All(deliveries, static delivery => Assert.True(delivery.IsCompleted));
            KafkaException refused = await Assert.ThrowsAsync<KafkaException>(() => deliveries[6].AsTask());
            Assert.Equal(ErrorCode.MessageTooLarge, refused.Code);
            Assert.Contains("max.message.bytes", refused.Message, StringComparison.Ordinal);
            for (int i = 0; i < values.Length; i++)
            {
                if (i != 6)
                    Assert.Equal(values[i], play.Broker.Logs[0].Values[(int)(await deliveries[i]).Offset]);
            }
        });
        Assert.Equal(values.Where(static value => value != "large"), play.Broker.Logs[0].Values);
    }

    [Theory, InlineData(1000, 5000, "max.request.size"), InlineData(5000, 1000, "buffer.memory")]
    public void The_exception_for_an_oversized_record_names_the_limit(int requestBytes, int bufferBytes, string key)
    {
        using var play = new ProducerPlay(1, partitions: 1);
        play.World.Run(async () =>
        {
            await using KafkaClient client = play.Client();
            await using var producer = new Producer(
                client,
                new ProducerOptions { RequestBytesMax = requestBytes, BufferBytes = bufferBytes }
            );
            KafkaException refused = await Assert.ThrowsAsync<KafkaException>(() =>
                producer.ProduceAsync(new ProducerRecord(SequencedBroker.Topic, new byte[2000]))
            );
            Assert.Equal(ErrorCode.MessageTooLarge, refused.Code);
            Assert.Contains(key, refused.Message, StringComparison.Ordinal);
            Assert.Contains("1000", refused.Message, StringComparison.Ordinal);
        });
    }
}
