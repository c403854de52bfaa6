using System.Text;
using Moldau.Client.Producing;
using Moldau.Client.Tests.Scripted;
using Moldau.Protocol.Compression;
using Moldau.Protocol.Messages;
using Moldau.Simulation;

namespace Moldau.Client.Tests.Sequences;

public sealed class CompressedBatchTests
{
    [Fact]
    public void Compressed_batches_are_filled_to_their_size()
    {
        const int batchBytes = 16 * 1024;
        using SimulatedWorld world = new(1);
        var cluster = new ScriptedCluster(world);
        cluster.Add("t");
        world.Run(async () =>
        {
            await using KafkaClient client = cluster.Client(world);
            var options = new ProducerOptions
            {
                Idempotence = false,
                Compression = CompressionType.Lz4,
                BatchBytes = batchBytes,
                Linger = TimeSpan.FromSeconds(1),
            };
            await using (var producer = new Producer(client, options))
            {
                for (int i = 0; i < 100_000; i++)
                {
                    if (i % 100 == 0)
                        await world.Driver.Scheduler.Delay(TimeSpan.FromMilliseconds(1));
                    await producer.EnqueueAsync(
                        new ProducerRecord("t", Encoding.ASCII.GetBytes($"order {i * 7919L} of customer {i % 100}: accepted"))
                    );
                }
            }

            List<int> sizes =
            [
                .. from request in cluster.Asked.Select(static asked => asked.Request).OfType<ProduceRequest>()
                select request.TopicData[0].PartitionData[0].Records.Length,
            ];
            // The first batches and the last one are smaller.
            Assert.InRange(sizes.Skip(sizes.Count / 2).SkipLast(1).Average(), batchBytes * 0.8, batchBytes * 1.1);
        });
    }

    [Fact]
    public void Equal_records_do_not_fill_a_batch_beyond_the_size_of_a_request()
    {
        using SimulatedWorld world = new(2);
        var cluster = new ScriptedCluster(world);
        cluster.Add("t");
        world.Run(async () =>
        {
            await using KafkaClient client = cluster.Client(world);
            var options = new ProducerOptions
            {
                Idempotence = false,
                Compression = CompressionType.Zstd,
                RequestBytesMax = 100_000,
                Linger = TimeSpan.FromSeconds(1),
            };
            await using (var producer = new Producer(client, options))
            {
                for (int i = 0; i < 3000; i++)
                    await producer.EnqueueAsync(new ProducerRecord("t", new byte[1000]));
            }

            Assert.InRange(cluster.Asked.Count(static asked => asked.Request is ProduceRequest), 30, 300);
        });
    }

    [Fact]
    public void Requests_keep_their_limit_when_records_can_no_longer_be_compressed()
    {
        const int partitions = 20,
            requestBytesMax = 100_000;
        using SimulatedWorld world = new(3);
        var cluster = new ScriptedCluster(world);
        cluster.Add("t", partitions);
        world.Run(async () =>
        {
            await using KafkaClient client = cluster.Client(world);
            var options = new ProducerOptions
            {
                Idempotence = false,
                Compression = CompressionType.Zstd,
                RequestBytesMax = requestBytesMax,
                Linger = TimeSpan.FromSeconds(1),
            };
            await using (var producer = new Producer(client, options))
            {
                for (int i = 0; i < 5000; i++)
                    await producer.EnqueueAsync(new ProducerRecord("t", new byte[1000]) { Partition = i % partitions });
                await producer.FlushAsync();
                for (int i = 0; i < 1000; i++)
                {
                    byte[] random = new byte[1000];
                    world.Driver.Scheduler.FillRandom(random);
                    await producer.EnqueueAsync(new ProducerRecord("t", random) { Partition = i % partitions });
                }
            }

            Assert.All(cluster.Asked.Select(static asked => asked.Request).OfType<ProduceRequest>(), static request =>
                Assert.InRange(
                    request.TopicData.SelectMany(static topic => topic.PartitionData).Sum(static each => each.Records.Length),
                    1,
                    requestBytesMax * 1.1
                )
            );
        });
    }
}
