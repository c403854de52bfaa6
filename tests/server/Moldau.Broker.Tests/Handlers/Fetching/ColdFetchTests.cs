using Moldau.Broker.Handlers;
using Moldau.Broker.Tests.Node;
using Moldau.Broker.Tests.Partitions;
using Moldau.Broker.Tests.Sharing;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Messages;
using Moldau.Storage.Indexes;

namespace Moldau.Broker.Tests.Handlers;

/// <summary>Tests fetches of consumers for records that only the tier has.</summary>
public sealed class ColdFetchTests
{
    private static readonly TimeSpan Dead = TimeSpan.FromHours(1);

    [Fact]
    public void A_node_without_a_store_answers_a_retriable_error_after_the_wait() => Run(1, async (world, client, _) =>
        {
            world.Node.Services.Partitions.Of(new TopicPartition("t", 0))!.Remote = null;
            (FetchResponse response, double ms) = await TimeAsync(world, client, Fetch(1));
            Assert.Equal(ErrorCode.ReplicaNotAvailable, (ErrorCode)response.Responses[0].Partitions[0].ErrorCode);
            Assert.InRange(ms, 499, 550);
        });

    [Theory]
    [InlineData(ErrorCode.OffsetOutOfRange, ErrorCode.ReplicaNotAvailable)]
    [InlineData(ErrorCode.KafkaStorageError, ErrorCode.KafkaStorageError)]
    public void A_failure_of_the_tier_makes_no_consumer_skip_records(ErrorCode failure, ErrorCode expected) =>
        Run(1, async (_, client, tiers) =>
        {
            tiers[0].Error = failure;
            Assert.Equal(expected, (ErrorCode)(await client.AskAsync(Fetch(1), 12)).Responses[0].Partitions[0].ErrorCode);
            Assert.Equal(1, tiers[0].Reads);
        });

    [Theory]
    [InlineData(0)]
    [InlineData(60_000)]
    public void A_late_read_returns_nothing_without_an_error_and_its_region_is_released(int maxWaitMs) =>
        Run(
            1,
            async (world, client, tiers) =>
            {
                (tiers[0].Latency, tiers[0].IgnoresCancellation) = (TimeSpan.FromSeconds(2), true);
                FetchRequest request = Fetch(1);
                (request.MaxWaitMs, request.MinBytes) = (maxWaitMs, 0);
                (FetchResponse response, double ms) = await TimeAsync(world, client, request);
                FetchResponse.PartitionData answer = response.Responses[0].Partitions[0];
                Assert.Equal((0, 0, 2, 0), ((int)answer.ErrorCode, answer.Records.Length, answer.HighWatermark, answer.LogStartOffset));
                Assert.InRange(ms, 799, 850);
                await world.Scheduler.Delay(TimeSpan.FromSeconds(3));
                Assert.Equal(1, tiers[0].Reads);
            },
            ("remote.fetch.max.wait.ms", "800")
        );

    [Fact]
    public void A_consumer_reads_through_the_tier_into_the_local_log() => Run(1, async (world, client, _) =>
        {
            await world.ProduceAsync("c");
            Assert.Equal(["a b"], ValuesOf(await client.AskAsync(Fetch(1), 12)));
            Assert.Equal(["c"], ValuesOf(await client.AskAsync(Batches.Fetch("t", 0, 2), 12)));
        });

    [Fact]
    public void Cold_partitions_are_read_at_once_and_share_the_size_of_the_response() => Run(3, async (world, client, tiers) =>
        {
            Array.ForEach(tiers, static tier => tier.Latency = TimeSpan.FromMilliseconds(200));
            int batch = Batches.Of(world.Now(), "a").Length;
            FetchRequest request = Fetch(3);
            request.MinBytes = request.MaxBytes = 3 * batch;
            (FetchResponse response, double ms) = await TimeAsync(world, client, request);
            Assert.Equal(["a", "a", "a"], ValuesOf(response));
            Assert.InRange(ms, 199, 250);
            // Within the grace, the response waits for all reads. Later it would have the one that happens to end first.
            Array.ForEach(tiers, static tier => tier.Latency = FetchWait.TierGrace / 2);
            request.MinBytes = request.MaxBytes = batch / 2;
            Assert.Equal(["a", "", ""], ValuesOf(await client.AskAsync(request, 12)));
        });

    [Fact]
    public void A_dead_store_takes_neither_the_time_nor_the_bytes_of_other_partitions() => Run(3, async (world, client, tiers) =>
        {
            tiers[0].Latency = Dead;
            await world.ProduceAsync(2, Batches.Of(world.Now(), "c"));
            FetchRequest request = Fetch(2);
            Batches.Add(request, "t", 2, 2);
            request.MaxBytes = 2 * Batches.Of(world.Now(), "a").Length;
            (FetchResponse response, double ms) = await TimeAsync(world, client, request);
            Assert.Equal(["", "a", "c"], ValuesOf(response));
            Assert.InRange(ms, FetchWait.TierGrace.TotalMilliseconds - 1, 100);
        });

    [Fact]
    public void New_records_of_another_partition_end_the_wait_for_the_tier() => Run(2, async (world, client, tiers) =>
        {
            world.World.Weather.SpikePermille = 0;
            tiers[0].Latency = Dead;
            FetchRequest request = Fetch(1);
            Batches.Add(request, "t", 1, 2);
            Task<(FetchResponse, double)> fetching = TimeAsync(world, client, request);
            await world.Scheduler.Delay(TimeSpan.FromMilliseconds(100));
            await world.ProduceAsync(1, Batches.Of(world.Now(), "c"));
            (FetchResponse response, double ms) = await fetching;
            Assert.Equal(["", "c"], ValuesOf(response));
            Assert.InRange(ms, 100, 300);
        });

    [Fact]
    public void A_waiting_fetch_that_local_retention_overtakes_reads_from_the_tier() => Run(1, async (world, client, _) =>
        {
            await world.ProduceAsync("c");
            Task<FetchResponse> fetching = client.AskAsync(Batches.Fetch("t", 0, 2, maxWaitMs: 1000, minBytes: 10_000), 12);
            await world.Scheduler.Delay(TimeSpan.FromMilliseconds(100));
            FakeTier.Take(world);
            Assert.Equal(["c"], ValuesOf(await fetching));
        });

    [Fact]
    public void A_read_committed_consumer_gets_the_aborted_transactions_of_the_tier() => Run(1, async (_, client, tiers) =>
        {
            tiers[0].Aborted.Add(new AbortedTransaction((ProducerId)7, 1, 5, 6));
            FetchRequest request = Fetch(1);
            request.IsolationLevel = 1;
            FetchResponse response = await client.AskAsync(request, 12);
            FetchResponse.AbortedTransaction aborted = Assert.Single(response.Responses[0].Partitions[0].AbortedTransactions!);
            Assert.Equal((7, 1), (aborted.ProducerId, aborted.FirstOffset));
        });

    [Fact]
    public void A_session_serves_late_partitions_and_those_beyond_the_limit_of_a_fetch() =>
        Run(ColdTargets.ReadsPerFetch + 1, async (_, client, tiers) =>
        {
            tiers[0].Latency = Dead;
            FetchRequest request = Fetch(tiers.Length);
            request.SessionEpoch = 0;
            FetchResponse response = await client.AskAsync(request, 12);
            Assert.Equal(["", .. Enumerable.Repeat("a b", tiers.Length - 2), ""], ValuesOf(response));
            tiers[0].Latency = TimeSpan.Zero;
            request = Fetch(0);
            (request.SessionId, request.SessionEpoch) = (response.SessionId, 1);
            response = await client.AskAsync(request, 12);
            Assert.Equal([0, tiers.Length - 1], response.Responses[0].Partitions.Take(2).Select(static each => each.PartitionIndex));
            Assert.Equal(["a b", "a b"], ValuesOf(response).Take(2));
        });

    [Fact]
    public void Cold_records_count_for_the_quota_of_the_client() => Run(1, async (_, client, _) =>
        {
            var alter = new AlterClientQuotasRequest
            {
                Entries =
                [
                    new()
                    {
                        Entity = [new() { EntityType = "user", EntityName = "ANONYMOUS" }],
                        Ops = [new() { Key = "consumer_byte_rate", Value = 20 }],
                    },
                ],
            };
            Assert.Equal(0, (await client.AskAsync(alter, 1)).Entries[0].ErrorCode);
            FetchResponse response = await client.AskAsync(Fetch(1), 12);
            Assert.True(response.ThrottleTimeMs > 0);
            Assert.Empty(response.Responses);
        });

    [Fact]
    public void DeleteRecords_into_the_tier_raises_the_start_of_the_whole_log() => Run(1, async (_, client, _) =>
        {
            var delete = new DeleteRecordsRequest
            {
                TimeoutMs = 1000,
                Topics = [new() { Name = "t", Partitions = [new() { Offset = 1 }] }],
            };
            DeleteRecordsResponse.DeleteRecordsPartitionResult deleted = (await client.AskAsync(delete, 2)).Topics[0].Partitions[0];
            Assert.Equal((0, 1), ((int)deleted.ErrorCode, deleted.LowWatermark));
            Assert.Equal(ErrorCode.OffsetOutOfRange, (ErrorCode)(await client.AskAsync(Fetch(1), 12)).Responses[0].Partitions[0].ErrorCode);
            Assert.Equal(["b"], ValuesOf(await client.AskAsync(Batches.Fetch("t", 0, 1), 12)));
        });

    private static FetchRequest Fetch(int partitions)
    {
        var request = new FetchRequest
        {
            MinBytes = 1,
            MaxBytes = 1_000_000,
            SessionEpoch = -1,
        };
        for (int i = 0; i < partitions; i++)
            Batches.Add(request, "t", i, 0);
        return request;
    }

    private static string[] ValuesOf(FetchResponse response) =>
        [
            .. response
                .Responses.SelectMany(static topic => topic.Partitions)
                .Select(static each =>
                    each.ErrorCode == 0 ? string.Join(' ', Batches.Values(each.Records)) : $"{(ErrorCode)each.ErrorCode}"
                ),
        ];

    private static async Task<(FetchResponse, double)> TimeAsync(NodeWorld world, RawClient client, FetchRequest request)
    {
        long begun = world.Time.GetTimestamp();
        FetchResponse response = await client.AskAsync(request, 12);
        return (response, world.Time.GetElapsedTime(begun).TotalMilliseconds);
    }

    // Each partition has the batches "a" and "b" in its tier. No scenario may leave a region open.
    private static void Run(int partitions, Func<NodeWorld, RawClient, FakeTier[], Task> scenario, params (string, string)[] settings) =>
        NodeWorld.Run(
            async world =>
            {
                await world.CreateTopicAsync("t", partitions);
                RawClient client = await world.ConnectAsync();
                var tiers = new FakeTier[partitions];
                for (int i = 0; i < partitions; i++)
                {
                    foreach (string value in (string[])["a", "b"])
                        await client.AskAsync(Batches.Produce("t", i, Batches.Of(world.Now(), value)), 9);
                    tiers[i] = FakeTier.Take(world, i);
                }

                await scenario(world, client, tiers);
                await world.Scheduler.Delay(TimeSpan.FromMilliseconds(100));
                Assert.All(tiers, static tier => Assert.Equal(0, tier.OpenRegions));
            },
            settings
        );
}
