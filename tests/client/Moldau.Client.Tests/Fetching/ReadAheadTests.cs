using Moldau.Client.Consuming;
using Moldau.Client.Tests.Scripted;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Simulation;

namespace Moldau.Client.Tests.Fetching;

/// <summary>Tests that the next records of a partition are fetched while the caller handles the last ones.</summary>
public sealed class ReadAheadTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);
    private static readonly TopicPartition Partition = new("t", 0);
    private static readonly ConsumerOptions Options = new()
    {
        OffsetReset = OffsetReset.Earliest,
        PartitionBytesMax = 1000,
        PollRecordsMax = 5,
    };

    [Fact]
    public void Damaged_records_in_the_buffer_are_not_skipped_for_those_behind_them() => Run(4, async (_, cluster, consumer) =>
        {
            ScriptedPartition log = cluster.Topics["t"].Partitions[0];
            log.Append(10, 50)[^1] ^= 1;
            log.Append(10, 50);
            List<long> read = [];
            for (int failures = 0; failures < 2; )
            {
                try
                {
                    read.AddRange((await consumer.PollAsync(Patience)).Select(static record => record.Offset));
                }
                catch (CorruptRecordsException e)
                {
                    Assert.Equal((40, 50), (e.Offset, e.NextOffset));
                    failures++;
                }
            }

            Assert.Equal(Enumerable.Range(0, 40).Select(static i => (long)i), read);
            consumer.Seek(Partition, 50);
            Assert.Equal(50, (await consumer.PollAsync(Patience))[0].Offset);
        });

    [Fact]
    public void A_seek_discards_the_records_that_were_fetched_ahead() => Run(20, async (_, _, consumer) =>
        {
            await consumer.PollAsync(Patience);
            await consumer.PollAsync(Patience);
            consumer.Seek(Partition, 3);
            Assert.Equal([3, 4, 5, 6, 7], (await consumer.PollAsync(Patience)).Select(static record => record.Offset));
            consumer.Seek(Partition, 150);
            for (long next = 150; next < 200; )
            {
                foreach (ConsumedRecord record in await consumer.PollAsync(Patience))
                    Assert.Equal(next++, record.Offset);
            }
        });

    [Fact]
    public void The_caller_does_not_wait_for_a_round_trip_after_each_fetch() =>
        Run(
            40,
            async (world, _, consumer) =>
            {
                var work = TimeSpan.FromMilliseconds(10);
                await consumer.PollAsync(Patience);
                long start = world.NowTicks;
                int polls = 0;
                for (int read = 5; read < 400; polls++)
                {
                    await world.Driver.Scheduler.Delay(work);
                    read += (await consumer.PollAsync(Patience)).Count;
                }

                Assert.InRange(TimeSpan.FromTicks(world.NowTicks - start), polls * work, polls * work * 1.1);
            },
            latency: TimeSpan.FromMilliseconds(8)
        );

    [Fact]
    public void A_leader_that_is_older_than_the_fetched_records_is_not_asked_for_the_next_ones() => Run(1, async (_, cluster, consumer) =>
        {
            int read = (await consumer.PollAsync(Patience)).Count;
            ScriptedPartition log = cluster.Topics["t"].Partitions[0];
            log.LeaderEpoch = 1;
            for (int i = 0; i < 5; i++)
                log.Append(10, 50);
            while (read < 60)
                read += (await consumer.PollAsync(Patience)).Count;
            foreach (FetchRequest fetch in cluster.Asked.Select(static asked => asked.Request).OfType<FetchRequest>())
            {
                FetchRequest.FetchPartition asked = fetch.Topics[0].Partitions[0];
                Assert.InRange(asked.LastFetchedEpoch, -1, asked.CurrentLeaderEpoch);
            }
        });

    [Fact]
    public void Only_one_fetch_is_ahead_of_the_caller() => Run(20, async (world, cluster, consumer) =>
        {
            for (int i = 0; i < 2; i++)
            {
                Assert.Equal(5, (await consumer.PollAsync(Patience)).Count);
                await world.Driver.Scheduler.Delay(Patience);
            }

            Assert.Equal(
                [0, 10],
                cluster
                    .Asked.Select(static asked => asked.Request)
                    .OfType<FetchRequest>()
                    .Select(static fetch => fetch.Topics[0].Partitions[0].FetchOffset)
            );
        });

    private static void Run(int batches, Func<SimulatedWorld, ScriptedCluster, Consumer, Task> scenario, TimeSpan latency = default)
    {
        using SimulatedWorld world = new(5);
        var cluster = new ScriptedCluster(world);
        if (latency > TimeSpan.Zero)
            world.Weather.LatencyMax = latency;
        ScriptedPartition log = cluster.Add("t").Partitions[0];
        for (int i = 0; i < batches; i++)
            log.Append(10, 50);
        world.Run(async () =>
        {
            await using KafkaClient client = cluster.Client(world);
            await using var consumer = new Consumer(client, Options);
            consumer.Assign([Partition]);
            await scenario(world, cluster, consumer);
        });
    }
}
