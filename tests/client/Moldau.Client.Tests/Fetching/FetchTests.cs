using Moldau.Client.Consuming;
using Moldau.Client.Tests.Scripted;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Simulation;

namespace Moldau.Client.Tests.Fetching;

public sealed class FetchTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);
    private static readonly ConsumerOptions FromTheStart = new() { OffsetReset = OffsetReset.Earliest };

    [Fact]
    public void A_damaged_batch_is_reported_again_until_the_caller_seeks_past_it()
    {
        using SimulatedWorld world = new(1);
        var cluster = new ScriptedCluster(world);
        ScriptedPartition log = cluster.Add("t").Partitions[0];
        log.Append(3);
        log.Append(2)[^1] ^= 1;
        log.Append(4);
        world.Run(async () =>
        {
            await using KafkaClient client = cluster.Client(world);
            await using var consumer = new Consumer(client, FromTheStart);
            var partition = new TopicPartition("t", 0);
            consumer.Assign([partition]);
            Assert.Equal([0, 1, 2], (await consumer.PollAsync(Patience)).Select(static record => record.Offset));
            for (int i = 0; i < 3; i++)
            {
                CorruptRecordsException damaged = await Assert.ThrowsAsync<CorruptRecordsException>(() => consumer.PollAsync(Patience));
                Assert.Equal((partition, 3, 5), (damaged.Partition, damaged.Offset, damaged.NextOffset));
                consumer.Seek(partition, damaged.Offset);
            }

            consumer.Seek(partition, 5);
            Assert.Equal([5, 6, 7, 8], (await consumer.PollAsync(Patience)).Select(static record => record.Offset));
        });
    }

    [Fact]
    public void A_full_fetch_for_a_partition_that_is_assigned_again_closes_the_old_session()
    {
        var partition = new TopicPartition("t", 0);
        Dictionary<TopicPartition, FetchPosition> wanted = new() { [partition] = default };
        var session = new FetchSession();
        session.Fill(new FetchRequest(), wanted, usesIds: false);
        session.Handle(new FetchResponse { SessionId = 7 });
        session.Require(partition);
        var request = new FetchRequest();
        session.Fill(request, wanted, usesIds: false);
        Assert.Equal((7, 0, 1), (request.SessionId, request.SessionEpoch, request.Topics.Count));
    }

    [Fact]
    public void A_damaged_batch_does_not_discard_records_of_other_partitions()
    {
        using SimulatedWorld world = new(2);
        var cluster = new ScriptedCluster(world);
        ScriptedPartition[] logs = cluster.Add("t", 3).Partitions;
        foreach (ScriptedPartition log in logs)
            log.Append(2);
        logs[1].Append(2)[^1] ^= 1;
        world.Run(async () =>
        {
            await using KafkaClient client = cluster.Client(world);
            await using var consumer = new Consumer(client, FromTheStart);
            consumer.Assign(Enumerable.Range(0, 3).Select(static number => new TopicPartition("t", number)));
            List<ConsumedRecord> read = [];
            int reports = 0;
            while (read.Count < 6 || reports < 3)
            {
                try
                {
                    read.AddRange(await consumer.PollAsync(Patience));
                }
                catch (CorruptRecordsException)
                {
                    reports++;
                }
            }

            Assert.Equal(6, read.Distinct().Count());
            Assert.Equal(6, read.Count);
            logs[2].Append();
            while (read.Count < 7)
                read.AddRange(await TryPollAsync(consumer));
            Assert.Equal(new TopicPartition("t", 2), read[^1].Partition);
        });
    }

    [Fact]
    public void The_leader_epoch_of_skipped_batches_is_part_of_the_position()
    {
        using SimulatedWorld world = new(11);
        var cluster = new ScriptedCluster(world);
        ScriptedPartition log = cluster.Add("t").Partitions[0];
        log.Append(3);
        log.LeaderEpoch = 1;
        log.AppendMarker(log.LeaderEpoch);
        world.Run(async () =>
        {
            await using KafkaClient client = cluster.Client(world);
            await using var consumer = new Consumer(client, FromTheStart);
            consumer.Assign([new("t", 0)]);
            Assert.Equal(3, (await consumer.PollAsync(Patience)).Count);
            Assert.Empty(await consumer.PollAsync(Patience));
            // An end of the log has no record before it whose epoch is known.
            Assert.Equal([(0, -1), (4, 1)], Positions(cluster).Distinct());
        });
    }

    [Fact]
    public void An_epoch_that_the_leader_does_not_know_does_not_reset_the_position()
    {
        using SimulatedWorld world = new(12);
        var cluster = new ScriptedCluster(world);
        ScriptedPartition log = cluster.Add("t").Partitions[0];
        log.Append(3);
        cluster.Special = (_, request) =>
            request is FetchRequest { Topics: [{ Partitions: [{ FetchOffset: 3, LastFetchedEpoch: >= 0 }] }] } fetch
                ? Diverging(fetch, end: 3)
                : null;
        world.Run(async () =>
        {
            await using KafkaClient client = cluster.Client(world);
            await using var consumer = new Consumer(client, new ConsumerOptions { OffsetReset = OffsetReset.None });
            consumer.Assign([new("t", 0)]);
            consumer.Seek(new("t", 0), 0);
            Assert.Equal(3, (await consumer.PollAsync(Patience)).Count);
            Assert.Empty(await consumer.PollAsync(Patience));
            log.Append();
            Assert.Equal(3, Assert.Single(await consumer.PollAsync(Patience)).Offset);
        });
    }

    [Fact]
    public void A_partition_without_a_leader_does_not_delay_others()
    {
        using SimulatedWorld world = new(3);
        var cluster = new ScriptedCluster(world);
        ScriptedPartition[] logs = cluster.Add("t", 2).Partitions;
        logs[0].Leader = -1;
        foreach (ScriptedPartition log in logs)
            log.Append();
        world.Run(async () =>
        {
            await using KafkaClient client = cluster.Client(world);
            await using var consumer = new Consumer(client, FromTheStart);
            consumer.Assign([new("t", 0), new("t", 1)]);
            Assert.Equal(new TopicPartition("t", 1), Assert.Single(await consumer.PollAsync(TimeSpan.FromSeconds(1))).Partition);
            Assert.Empty(await consumer.PollAsync(TimeSpan.FromMinutes(3)));
            logs[0].Leader = 1;
            Assert.Equal(new TopicPartition("t", 0), Assert.Single(await consumer.PollAsync(Patience)).Partition);
        });
    }

    [Fact]
    public void A_broker_that_does_not_respond_does_not_delay_partitions_of_others()
    {
        using SimulatedWorld world = new(4);
        var cluster = new ScriptedCluster(world, brokers: 2);
        ScriptedPartition[] logs = cluster.Add("t", 2).Partitions;
        logs[0].Leader = 2;
        foreach (ScriptedPartition log in logs)
            log.Append();
        cluster.Brokers[1].IsSilent = true;
        world.Run(async () =>
        {
            await using KafkaClient client = cluster.Client(world);
            await using var consumer = new Consumer(client, FromTheStart);
            consumer.Assign([new("t", 0), new("t", 1)]);
            Assert.Equal(new TopicPartition("t", 1), Assert.Single(await consumer.PollAsync(TimeSpan.FromSeconds(1))).Partition);
        });
    }

    [Fact]
    public void An_idle_partition_does_not_delay_a_busy_one_on_the_same_broker()
    {
        const int batches = 40;
        using SimulatedWorld world = new(5);
        var cluster = new ScriptedCluster(world);
        ScriptedPartition busy = cluster.Add("t", 2).Partitions[0];
        for (int i = 0; i < batches; i++)
            busy.Append(1000, 250);
        world.Run(async () =>
        {
            await using KafkaClient client = cluster.Client(world);
            await using var consumer = new Consumer(client, FromTheStart);
            consumer.Assign([new("t", 0), new("t", 1)]);
            long start = world.NowTicks;
            for (int read = 0; read < batches * 1000; )
                read += (await consumer.PollAsync(Patience)).Count;
            Assert.InRange(TimeSpan.FromTicks(world.NowTicks - start).TotalMilliseconds, 0, 450);
        });
    }

    [Fact]
    public void The_preferred_read_replica_is_read_until_it_fails()
    {
        using SimulatedWorld world = new(6);
        var cluster = new ScriptedCluster(world, brokers: 2);
        ScriptedPartition log = cluster.Add("t").Partitions[0];
        log.PreferredReplica = 2;
        log.Append();
        world.Run(async () =>
        {
            await using KafkaClient client = cluster.Client(world);
            await using var consumer = new Consumer(client, FromTheStart with { Rack = "near" });
            consumer.Assign([new("t", 0)]);
            Assert.Single(await consumer.PollAsync(Patience));
            log.Append();
            Assert.Single(await consumer.PollAsync(Patience));
            Assert.Equal(
                [1],
                cluster
                    .Asked.Where(static asked => asked.Request is FetchRequest)
                    .Select(static asked => asked.Broker)
                    .Where(static broker => broker == 1)
            );
            cluster.Brokers[1].Host.Kill();
            log.PreferredReplica = -1;
            log.Append();
            Assert.Single(await consumer.PollAsync(Patience));
        });
    }

    [Fact]
    public void An_offset_that_the_preferred_replica_lacks_is_fetched_from_the_leader()
    {
        using SimulatedWorld world = new(7);
        var cluster = new ScriptedCluster(world, brokers: 2);
        ScriptedPartition log = cluster.Add("t").Partitions[0];
        log.PreferredReplica = 2;
        log.Append(5);
        cluster.Special = (broker, request) =>
            broker == 2 && request is FetchRequest fetch ? Refusal(fetch, ErrorCode.OffsetOutOfRange) : null;
        world.Run(async () =>
        {
            await using KafkaClient client = cluster.Client(world);
            await using var consumer = new Consumer(client, new ConsumerOptions { OffsetReset = OffsetReset.None, Rack = "near" });
            consumer.Assign([new("t", 0)]);
            consumer.Seek(new("t", 0), 4);
            Assert.Equal(4, Assert.Single(await consumer.PollAsync(Patience)).Offset);
        });
    }

    [Fact]
    public void The_rack_is_sent_again_after_an_empty_response()
    {
        using SimulatedWorld world = new(14);
        var cluster = new ScriptedCluster(world, brokers: 2);
        ScriptedPartition log = cluster.Add("t").Partitions[0];
        log.PreferredReplica = 2;
        log.Append(5);
        List<string> racks = [];
        cluster.Special = (broker, request) =>
        {
            if (request is not FetchRequest fetch)
                return null;
            if (broker == 2)
                return Refusal(fetch, ErrorCode.OffsetOutOfRange);
            racks.Add(fetch.RackId);
            // In a fetch session, the leader omits partitions without news.
            return fetch.RackId.Length == 0 ? new FetchResponse() : null;
        };
        world.Run(async () =>
        {
            await using KafkaClient client = cluster.Client(world);
            await using var consumer = new Consumer(client, new ConsumerOptions { Rack = "near" });
            consumer.Assign([new("t", 0)]);
            consumer.Seek(new("t", 0), 5);
            Assert.Empty(await consumer.PollAsync(TimeSpan.FromSeconds(1)));
            Assert.Equal(["near", "", "near"], racks.Take(3));
        });
    }

    [Theory, InlineData(false, 5), InlineData(true, 2)]
    public void A_truncated_log_of_the_preferred_replica_moves_the_position_only_if_the_leader_cannot_be_read(bool ignoresRack, long next)
    {
        using SimulatedWorld world = new(13);
        var cluster = new ScriptedCluster(world, brokers: 2);
        ScriptedPartition log = cluster.Add("t").Partitions[0];
        log.PreferredReplica = 2;
        log.IgnoresRack = ignoresRack;
        log.Append(5);
        cluster.Special = (broker, request) =>
            broker == 2 && request is FetchRequest { Topics: [{ Partitions: [{ FetchOffset: 5 }] }] } fetch
                ? Diverging(fetch, end: 2)
                : null;
        world.Run(async () =>
        {
            await using KafkaClient client = cluster.Client(world);
            await using var consumer = new Consumer(client, FromTheStart with { Rack = "near" });
            consumer.Assign([new("t", 0)]);
            Assert.Equal(5, (await consumer.PollAsync(Patience)).Count);
            log.Append();
            Assert.Equal(next, (await consumer.PollAsync(Patience))[0].Offset);
        });
    }

    [Theory, InlineData(OffsetReset.Latest), InlineData(OffsetReset.None)]
    public void The_position_in_a_deleted_topic_is_not_used_for_a_new_topic_with_that_name(OffsetReset reset)
    {
        using SimulatedWorld world = new(8);
        var cluster = new ScriptedCluster(world);
        cluster.Add("t").Partitions[0].Append(5);
        world.Run(async () =>
        {
            await using KafkaClient client = cluster.Client(world);
            await using var consumer = new Consumer(client, new ConsumerOptions { OffsetReset = reset });
            var partition = new TopicPartition("t", 0);
            consumer.Assign([partition]);
            consumer.Seek(partition, 0);
            Assert.Equal(5, (await consumer.PollAsync(Patience)).Count);
            cluster.Add("t").Partitions[0].Append(8);
            if (reset == OffsetReset.None)
            {
                Assert.Equal(5, (await Assert.ThrowsAsync<OffsetOutOfRangeException>(() => consumer.PollAsync(Patience))).Offset);
                consumer.Seek(partition, 0);
            }

            Assert.Equal([0, 1, 2, 3, 4, 5, 6, 7], (await consumer.PollAsync(Patience)).Select(static record => record.Offset));
        });
    }

    private static FetchResponse Refusal(FetchRequest request, ErrorCode error)
    {
        var response = new FetchResponse();
        FetchResponse.FetchableTopicResponse topic = response.Responses.Add();
        topic.TopicId = request.Topics[0].TopicId;
        topic.Partitions.Add(new FetchResponse.PartitionData { ErrorCode = (short)error, Records = RecordBytes.Empty });
        return response;
    }

    private static async Task<IReadOnlyList<ConsumedRecord>> TryPollAsync(Consumer consumer)
    {
        try
        {
            return await consumer.PollAsync(Patience);
        }
        catch (CorruptRecordsException)
        {
            return [];
        }
    }

    private static IEnumerable<(long Offset, int LastEpoch)> Positions(ScriptedCluster cluster) =>
        from fetch in cluster.Asked.Select(static asked => asked.Request).OfType<FetchRequest>()
        from topic in fetch.Topics
        from partition in topic.Partitions
        select (partition.FetchOffset, partition.LastFetchedEpoch);

    private static FetchResponse Diverging(FetchRequest request, long end)
    {
        var response = new FetchResponse();
        FetchResponse.FetchableTopicResponse topic = response.Responses.Add();
        topic.TopicId = request.Topics[0].TopicId;
        FetchResponse.PartitionData partition = topic.Partitions.Add();
        partition.Records = RecordBytes.Empty;
        partition.DivergingEpoch.EndOffset = end;
        return response;
    }
}
