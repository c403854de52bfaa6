using System.Text;
using Moldau.Broker.Sharing;
using Moldau.Broker.Tests.Node;
using Moldau.Coordinators.Sharing;
using Moldau.Coordinators.Sharing.State;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Tests.Sharing;

/// <summary>Tests what groups set for themselves: the isolation level, where they begin, and their limits.</summary>
public sealed class ShareGroupSettingsTests
{
    // A node stops when its only log directory fails.
    private static readonly (string, string)[] TwoDirectories = [("log.dirs", "/a,/b"), ("metadata.log.dir", "/m")];

    [Theory]
    [InlineData("read_committed", "3-3 x1")]
    [InlineData("read_uncommitted", "0-1 x1, 3-3 x1")]
    public void Records_of_aborted_transactions_are_left_out_if_the_group_says_so(string isolation, string acquired) =>
        Run([("share.isolation.level", isolation)], async (world, client, topic) =>
        {
            await AbortAsync(world, client, "a", "b");
            await client.AskAsync(Batches.Produce("t", 0, Batches.Of(world.Now(), "c")), 9);
            ShareMember member = await ShareMember.ConnectAsync(world, "one");
            Assert.Equal(acquired, ShareMember.Acquired(await member.FetchAsync(topic, 5000)));
        });

    [Fact]
    public void An_aborted_transaction_at_the_end_of_the_log_leaves_no_lag() =>
        Run([("share.isolation.level", "read_committed")], async (world, client, topic) =>
        {
            await AbortAsync(world, client, "a", "b");
            Assert.Equal((0L, 3L), await PositionAsync(client));
            ShareMember member = await ShareMember.ConnectAsync(world, "one");
            Assert.Equal("", ShareMember.Acquired(await member.FetchAsync(topic, 5000)));
            Assert.Equal((3L, 0L), await PositionAsync(client));
        });

    [Fact]
    public void A_fetch_does_not_read_the_aborted_transactions_far_behind_its_records() =>
        Run([("share.isolation.level", "read_committed"), ("share.record.lock.duration.ms", "60000")], async (world, client, topic) =>
        {
            await world.ProduceAsync("a", "b", "c");
            ShareMember member = await ShareMember.ConnectAsync(world, "one");
            Assert.Equal("0-0 x1", ShareMember.Acquired(await member.FetchAsync(topic, 5000, records: 1, isExact: true)));
            Assert.True(world.Node.Services.Partitions.TryGet(topic, 0, out Broker.Partitions.HostedPartition? partition));
            await world.Machine.Process!.Scheduler.Start("aborts", () =>
            {
                for (int i = 0; i < 5000; i++)
                {
                    var options = new RecordBatchOptions
                    {
                        ProducerId = new ProducerId(i),
                        ProducerEpoch = 0,
                        BaseSequence = 0,
                        IsTransactional = true,
                    };
                    byte[] marker = ControlBatch.EndTxnMarker(
                        options.ProducerId,
                        0,
                        committed: false,
                        0,
                        world.Now(),
                        Offset.Zero,
                        LeaderEpoch.None
                    );
                    foreach (byte[] batch in (byte[][])[Batches.Of(options, world.Now(), "v"), marker])
                        Assert.Equal(ErrorCode.None, partition.Writer.Append(batch, AppendOrigin.Coordinator, 13).Error);
                }

                partition.Appended();
                return Task.CompletedTask;
            });
            await world.ProduceAsync("d");
            long before = GC.GetAllocatedBytesForCurrentThread();
            Assert.Equal("1-1 x1", ShareMember.Acquired(await member.FetchAsync(topic, records: 1, isExact: true)));
            // A list of the transactions has 160,000 bytes.
            Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 100_000);
            Assert.Equal("2-2 x1, 10003-10003 x1", ShareMember.Acquired(await member.FetchAsync(topic, 500)));
        });

    private static async Task<(long Start, long Lag)> PositionAsync(RawClient client)
    {
        var request = new DescribeShareGroupOffsetsRequest { Groups = [new() { GroupId = "g", Topics = [] }] };
        request.Groups[0].Topics!.Add(new() { TopicName = "t", Partitions = [0] });
        var partition = (await client.AskAsync(request, 1)).Groups[0].Topics[0].Partitions[0];
        return (partition.StartOffset, partition.Lag);
    }

    private static async Task AbortAsync(NodeWorld world, RawClient client, params string[] values)
    {
        var options = new RecordBatchOptions
        {
            ProducerId = new ProducerId(44),
            ProducerEpoch = 0,
            BaseSequence = 0,
            IsTransactional = true,
        };
        ProduceRequest produce = Batches.Produce("t", 0, Batches.Of(options, world.Now(), values));
        produce.TransactionalId = "tx";
        Assert.Equal(0, (await client.AskAsync(produce, 9)).Responses[0].PartitionResponses[0].ErrorCode);
        var markers = new WriteTxnMarkersRequest
        {
            Markers = [new() { ProducerId = 44, Topics = [new() { Name = "t", PartitionIndexes = [0] }] }],
        };
        Assert.Equal(0, (await client.AskAsync(markers, 1)).Markers[0].Topics[0].Partitions[0].ErrorCode);
    }

    // A duration may reach back to before 1970, and before the year 1.
    [Theory]
    [InlineData("earliest", "0-2 x1")]
    [InlineData("by_duration:PT1H", "1-2 x1")]
    [InlineData("by_duration:pt1h", "1-2 x1")]
    [InlineData("by_duration:P1DT-23H", "1-2 x1")]
    [InlineData("by_duration:P100000000000D", "0-2 x1")]
    [InlineData("by_duration:P100000D", "0-2 x1")]
    [InlineData("by_duration:P1000000D", "0-2 x1")]
    [InlineData("latest", "")]
    public void A_group_begins_where_it_says(string reset, string acquired) =>
        Run([("share.auto.offset.reset", reset)], start: ShareState.NotBegun, async (world, _, topic) =>
        {
            await world.ProduceAsync(0, Aged(world, (7, "a"), (0, "b"), (0, "c")));
            ShareMember member = await ShareMember.ConnectAsync(world, "one");
            Assert.Equal(acquired, ShareMember.Acquired(await member.FetchAsync(topic, 5000)));
        });

    [Fact]
    public void A_group_does_not_begin_elsewhere_when_the_log_cannot_be_searched() =>
        Run(
            [("share.auto.offset.reset", "by_duration:PT1H")],
            ShareState.NotBegun,
            async (world, _, topic) =>
            {
                await world.ProduceAsync(0, Aged(world, (7, "a"), (0, "b")));
                world.Machine.Disk.Faults.FailReads("/t-0/00000000000000000000.log");
                ShareMember member = await ShareMember.ConnectAsync(world, "one");
                ShareFetchResponse response = await member.FetchAsync(topic, 5000);
                Assert.Equal(ErrorCode.KafkaStorageError, (ErrorCode)Assert.Single(response.Responses).Partitions[0].ErrorCode);
                await world.StopNodeAsync();
                world.Machine.Disk.Faults.Clear();
                await world.StartNodeAsync([.. ShareWorld.NodeSettings, .. TwoDirectories]);
                member = await ShareMember.ConnectAsync(world, "one");
                Assert.Equal("1-1 x1", ShareMember.Acquired(await member.FetchAsync(topic, 5000)));
            },
            TwoDirectories
        );

    // Locks last for a second.
    [Theory]
    [InlineData("true", ErrorCode.None, "")]
    [InlineData("false", ErrorCode.InvalidRecordState, "0-0 x2")]
    public void A_lock_is_renewed_if_the_group_allows_it(string isAllowed, ErrorCode error, string acquired) =>
        Run([("share.renew.acknowledge.enable", isAllowed)], async (world, _, topic) =>
        {
            await world.ProduceAsync("a");
            ShareMember one = await ShareMember.ConnectAsync(world, "one"),
                two = await ShareMember.ConnectAsync(world, "two");
            Assert.Equal("0-0 x1", ShareMember.Acquired(await one.FetchAsync(topic, 5000)));
            await world.Scheduler.Delay(TimeSpan.FromMilliseconds(700));
            Assert.Equal(error, await one.AcknowledgeAsync(topic, 0, 0, type: 4));
            Assert.Equal(acquired, ShareMember.Acquired(await two.FetchAsync(topic, 600)));
        });

    [Fact]
    public void A_group_has_no_more_records_locked_than_it_says() =>
        Run([("share.partition.max.record.locks", "100")], async (world, _, topic) =>
        {
            await world.ProduceAsync([.. Enumerable.Repeat("a", 150)]);
            ShareMember member = await ShareMember.ConnectAsync(world, "one");
            Assert.Equal("0-99 x1", ShareMember.Acquired(await member.FetchAsync(topic, 5000, records: 500, isExact: true)));
            Assert.Equal("", ShareMember.Acquired(await member.FetchAsync(topic)));
            Assert.Equal(ErrorCode.None, await member.AcknowledgeAsync(topic, 0, 99));
            Assert.Equal("100-149 x1", ShareMember.Acquired(await member.FetchAsync(topic, 5000)));
        });

    [Fact]
    public void Limits_of_a_group_stay_within_bounds_that_are_narrowed_later() =>
        ShareWorld.Run(
            async (world, _) =>
            {
                await world.ConfigureAsync(
                    ("share.record.lock.duration.ms", "60000"),
                    ("share.delivery.count.limit", "2"),
                    ("share.partition.max.record.locks", "4000")
                );
                await world.Scheduler.Delay(TimeSpan.FromSeconds(1));
                Assert.Equal(
                    new ShareLimits
                    {
                        LockDurationMs = 60_000,
                        DeliveryLimit = 2,
                        RecordLocks = 4000,
                        CountsUnfinished = true,
                    },
                    LimitsOf(world)
                );
                await world.StopNodeAsync();
                await world.StartNodeAsync([
                    .. ShareWorld.NodeSettings,
                    ("group.share.max.record.lock.duration.ms", "40000"),
                    ("group.share.min.delivery.count.limit", "3"),
                    ("group.share.max.partition.max.record.locks", "2500"),
                ]);
                Assert.Equal(
                    new ShareLimits
                    {
                        LockDurationMs = 40_000,
                        DeliveryLimit = 3,
                        RecordLocks = 2500,
                        CountsUnfinished = true,
                    },
                    LimitsOf(world)
                );
            }
        );

    private static ShareLimits LimitsOf(NodeWorld world) =>
        new ShareGroupSettings(world.Node.Context.DynamicConfig, world.Node.Services.Metadata).Of("g").Limits;

    // Returns a batch whose records are some hours old.
    private static byte[] Aged(NodeWorld world, params (int Hours, string Value)[] records)
    {
        using var builder = new RecordBatchBuilder(new RecordBatchOptions());
        foreach ((int hours, string value) in records)
            builder.Append(world.Now() - hours * 3_600_000, NullableBytes.Null, Encoding.UTF8.GetBytes(value));
        return builder.BuildArray();
    }

    private static void Run((string Name, string Value)[] group, Func<NodeWorld, RawClient, Uuid, Task> scenario) =>
        Run(group, 0, scenario);

    private static void Run(
        (string Name, string Value)[] group,
        long start,
        Func<NodeWorld, RawClient, Uuid, Task> scenario,
        params (string, string)[] node
    ) =>
        NodeWorld.Run(
            async world =>
            {
                Uuid topic = await world.CreateTopicAsync("t");
                await world.ConfigureAsync(group);
                await ShareMember.InitializeAsync(world, topic, start);
                await scenario(world, await world.ConnectAsync(), topic);
            },
            [.. ShareWorld.NodeSettings, ("transaction.partition.verification.enable", "false"), .. node]
        );
}
