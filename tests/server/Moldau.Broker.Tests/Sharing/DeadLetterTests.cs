using System.Text;
using Moldau.Broker.Tests.Insight;
using Moldau.Broker.Tests.Node;
using Moldau.Broker.Tests.Partitions;
using Moldau.Coordinators.Sharing;
using Moldau.Insight;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Compression;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Tests.Sharing;

/// <summary>Tests the dead letter topics of share groups (KIP-1191).</summary>
public sealed class DeadLetterTests
{
    private const sbyte Reject = 3;

    private static readonly (string, string) Enable = ("errors.deadletterqueue.group.enable", "true");

    [Fact]
    public void Rejected_records_go_to_the_dead_letter_topic() =>
        Run(
            async (world, topic) =>
            {
                await world.ProduceAsync("a", "b", "c");
                await RejectAsync(world, topic, 3, 1, 1);
                DecodedRecord record = Assert.Single(await CopiesAsync(world, 1));
                Assert.Equal("b", Encoding.UTF8.GetString(record.Value!));
                Assert.Equal(
                    [
                        "__dlq.errors.topic=t",
                        "__dlq.errors.partition=0",
                        "__dlq.errors.offset=1",
                        "__dlq.errors.group=g",
                        "__dlq.errors.delivery.count=1",
                        "__dlq.errors.message=Offset rejected by client.",
                    ],
                    record.Headers.Select(static header => $"{header.KeyText}={Encoding.UTF8.GetString(header.Value.Memory.Span)}")
                );
            }
        );

    [Theory]
    [InlineData(CompressionType.None)]
    [InlineData(CompressionType.Gzip)]
    public void A_dead_letter_has_the_headers_of_its_record_and_the_cause_that_the_member_names(CompressionType compression) =>
        Run(
            async (world, topic) =>
            {
                using var batch = new RecordBatchBuilder(new RecordBatchOptions { Compression = compression });
                RecordHeader[] headers =
                [
                    RecordHeader.FromText("type", "mail"),
                    RecordHeader.FromText("__dlq.errors.topic", "forged"),
                    new("flag", NullableBytes.Null),
                    RecordHeader.FromText("type", "twice"),
                ];
                batch.Append(world.Now(), NullableBytes.Null, "a"u8.ToArray(), headers);
                await world.ProduceAsync(0, batch.BuildArray());
                ShareMember member = await ShareMember.ConnectAsync(world, "one");
                await member.FetchAsync(topic, 5000);
                Assert.Equal(ErrorCode.None, await member.AcknowledgeAsync(topic, 0, 0, Reject, cause: new string('ž', 5000)));
                string[] copied =
                [
                    .. Assert
                        .Single(await CopiesAsync(world, 1))
                        .Headers.Select(static each =>
                            $"{each.KeyText}={(each.Value.HasValue ? Encoding.UTF8.GetString(each.Value.Span) : "null")}"
                        ),
                ];
                Assert.Equal(["type=mail", "flag=null", "type=twice", "__dlq.errors.topic=t"], copied[..4]);
                Assert.Equal($"__dlq.errors.message={new string('ž', 1000)}", copied[^1]);
            }
        );

    [Fact]
    public void The_key_and_value_of_a_cold_record_are_copied_from_the_tier() =>
        Run(
            async (world, topic) =>
            {
                await world.ProduceAsync("a", "b", "c");
                FakeTier tier = FakeTier.Take(world);
                tier.Latency = TimeSpan.FromMilliseconds(100);
                await RejectAsync(world, topic, 3, 1, 1);
                Assert.Equal("b", Encoding.UTF8.GetString(Assert.Single(await CopiesAsync(world, 1)).Value!));
                Assert.Equal(0, tier.OpenRegions);
            }
        );

    [Fact]
    public void The_dead_letter_of_a_cold_record_waits_while_the_tier_is_unreachable() =>
        Run(
            async (world, topic) =>
            {
                await world.ProduceAsync("a");
                FakeTier tier = FakeTier.Take(world);
                ShareMember member = await ShareMember.ConnectAsync(world, "one");
                await member.FetchAsync(topic, 5000);
                tier.Error = ErrorCode.ReplicaNotAvailable;
                Assert.Equal(ErrorCode.None, await member.AcknowledgeAsync(topic, 0, 0, Reject));
                await member.FetchAsync(topic, 5000);
                Assert.InRange(tier.Reads, 2, int.MaxValue);
                tier.Error = ErrorCode.None;
                Assert.Equal("a", Encoding.UTF8.GetString(Assert.Single(await CopiesAsync(world, 1)).Value ?? []));
            }
        );

    [Fact]
    public void A_record_that_reaches_the_delivery_limit_goes_to_the_dead_letter_topic() =>
        Run(
            async (world, topic) =>
            {
                await world.ConfigureAsync(("share.delivery.count.limit", "2"));
                await world.ProduceAsync("a");
                ShareMember member = await ShareMember.ConnectAsync(world, "one");
                foreach (string acquired in (string[])["0-0 x1", "0-0 x2"])
                {
                    Assert.Equal(acquired, ShareMember.Acquired(await member.FetchAsync(topic, 5000)));
                    Assert.Equal(ErrorCode.None, await member.AcknowledgeAsync(topic, 0, 0, type: 2));
                }

                DecodedRecord record = Assert.Single(await CopiesAsync(world, 1));
                Assert.Equal(
                    ["2", "Offset delivery count exceeded the threshold."],
                    record.Headers.TakeLast(2).Select(static header => Encoding.UTF8.GetString(header.Value.Memory.Span))
                );
                Assert.Equal("", ShareMember.Acquired(await member.FetchAsync(topic, 1000)));
            }
        );

    [Fact]
    public void A_record_that_is_too_large_for_the_topic_is_compressed_or_says_what_it_lacks()
    {
        var log = new LoggedLines();
        Run(
            async (world, topic) =>
            {
                await world.CreateTopicAsync("dlq.t", 1, Enable, ("max.message.bytes", "2000"));
                byte[] small = new byte[500],
                    noise = Noise(5000);
                await ProduceAsync(
                    world,
                    CompressionType.None,
                    (null, small),
                    (null, new byte[5000]),
                    (small, noise),
                    (noise, small),
                    (small, null),
                    (null, small)
                );
                await RejectAsync(world, topic, 6, 0, 5);
                List<DecodedRecord> copies = await CopiesAsync(world, 6);
                Assert.Equal(Enumerable.Range(0, 6).Select(static i => $"{i}"), copies.Select(OffsetOf));
                Assert.Equal([500, 5000, -1, -1, -1, 500], copies.Select(static copy => copy.Value?.Length ?? -1));
                Assert.Equal(
                    [null, null, "value (5000 bytes)", "key (5000 bytes), value (500 bytes)", null, null],
                    copies.Select(OmittedOf)
                );
                Assert.Collection(
                    log.Of(260),
                    static line => Assert.Contains("record 2 of t-0", line, StringComparison.Ordinal),
                    static line => Assert.Contains("key (5000 bytes), value (500 bytes)", line, StringComparison.Ordinal)
                );
            },
            log
        );
    }

    // The repetitions are too far apart for gzip.
    [Theory]
    [InlineData(CompressionType.Gzip, 100)]
    [InlineData(CompressionType.Zstd, 100_000)]
    public void A_record_that_fitted_into_its_topic_because_it_was_compressed_keeps_its_value(CompressionType compression, int period) =>
        Run(
            async (world, topic) =>
            {
                byte[] noise = Noise(period),
                    value = [.. Enumerable.Range(0, 1_572_864).Select(i => noise[i % period])];
                await ProduceAsync(world, compression, (null, value));
                await RejectAsync(world, topic, 1, 0, 0);
                DecodedRecord copy = Assert.Single(await CopiesAsync(world, 1));
                Assert.Null(OmittedOf(copy));
                Assert.True(value.AsSpan().SequenceEqual(copy.Value));
            }
        );

    [Fact]
    public void A_record_that_was_deleted_before_it_is_copied_says_so() =>
        Run(
            async (world, topic) =>
            {
                await world.ProduceAsync("a", "b");
                ShareMember member = await ShareMember.ConnectAsync(world, "one");
                Assert.Equal("0-1 x1", ShareMember.Acquired(await member.FetchAsync(topic, 5000)));
                RawClient client = await world.ConnectAsync();
                await client.AskAsync(
                    new DeleteRecordsRequest { TimeoutMs = 5000, Topics = [new() { Name = "t", Partitions = [new() { Offset = 1 }] }] },
                    2
                );
                Assert.Equal(ErrorCode.None, await member.AcknowledgeAsync(topic, 0, 1, Reject));
                Assert.Equal(["key, value (deleted by retention or compaction)", null], (await CopiesAsync(world, 2)).Select(OmittedOf));
            }
        );

    [Fact]
    public void Records_that_a_former_leader_has_not_copied_get_dead_letters_also_if_they_were_deleted()
    {
        var log = new LoggedLines();
        Run(
            async (world, topic) =>
            {
                await world.ProduceAsync("a", "b", "c");
                RawClient client = await world.ConnectAsync();
                var write = new WriteShareGroupStateRequest { GroupId = "g", Topics = [new() { TopicId = topic, Partitions = [new()] }] };
                write.Topics[0].Partitions[0].StateBatches.Add(new() { LastOffset = 2, DeliveryState = (sbyte)DeliveryState.Archiving });
                Assert.Equal(0, (await client.AskAsync(write, 0)).Results[0].Partitions[0].ErrorCode);
                await client.AskAsync(
                    new DeleteRecordsRequest { TimeoutMs = 5000, Topics = [new() { Name = "t", Partitions = [new() { Offset = 2 }] }] },
                    2
                );
                ShareMember member = await ShareMember.ConnectAsync(world, "one");
                Assert.Equal("", ShareMember.Acquired(await member.FetchAsync(topic, 1000)));
                Assert.Equal(["0", "1", "2"], (await CopiesAsync(world, 3)).Select(OffsetOf));
                Assert.Equal(2, log.Of(260).Count());
            },
            log
        );
    }

    [Fact]
    public void A_position_without_a_copy_does_not_look_like_a_tombstone() =>
        Run(
            async (world, topic) =>
            {
                await world.ConfigureAsync(("errors.deadletterqueue.copy.record.enable", "false"));
                await world.ProduceAsync("a");
                await RejectAsync(world, topic, 1, 0, 0);
                Assert.Equal(
                    "key, value (errors.deadletterqueue.copy.record.enable is false)",
                    OmittedOf(Assert.Single(await CopiesAsync(world, 1)))
                );
            }
        );

    [Fact]
    public void Records_that_one_read_does_not_return_are_copied_too() =>
        Run(
            async (world, topic) =>
            {
                for (int i = 0; i < 3; i++)
                    await world.ProduceAsync(new string('v', 700_000));
                await RejectAsync(world, topic, 3, 0, 2);
                Assert.All(await CopiesAsync(world, 3), static copy => Assert.Equal(700_000, copy.Value?.Length));
            }
        );

    [Fact]
    public void Records_are_copied_once_when_their_member_leaves_at_once() =>
        Run(
            async (world, topic) =>
            {
                await world.ProduceAsync("a", "b");
                ShareMember member = await RejectAsync(world, topic, 2, 0, 0);
                await member.CloseAsync();
                await world.Scheduler.Delay(TimeSpan.FromSeconds(5));
                member = await ShareMember.ConnectAsync(world, "two");
                Assert.Equal("1-1 x2", ShareMember.Acquired(await member.FetchAsync(topic, 5000)));
                await world.Scheduler.Delay(TimeSpan.FromSeconds(5));
                Assert.Equal("0", OffsetOf(Assert.Single(await CopiesAsync(world, 1))));
            }
        );

    [Fact]
    public void A_topic_that_is_missing_for_a_while_gets_the_records_later() =>
        Run(
            async (world, topic) =>
            {
                await world.ProduceAsync("a");
                await RejectAsync(world, topic, 1, 0, 0);
                await world.Scheduler.Delay(TimeSpan.FromSeconds(20));
                await world.CreateTopicAsync("dlq.t", 1, Enable);
                Assert.Equal("0", OffsetOf(Assert.Single(await CopiesAsync(world, 1))));
            },
            ("default.replication.factor", "3")
        );

    [Theory]
    [InlineData(null, null, "does not exist")]
    [InlineData("errors.deadletterqueue.group.enable", "false", "does not have errors.deadletterqueue.group.enable=true")]
    [InlineData("max.message.bytes", "70", "MESSAGE_TOO_LARGE")]
    [InlineData("cleanup.policy", "compact", "INVALID_RECORD")]
    public void Rejected_records_are_kept_without_members_until_the_topic_works(string? key, string? value, string reason)
    {
        var log = new LoggedLines();
        Run(
            async (world, topic) =>
            {
                if (key is not null)
                    await world.CreateTopicAsync("dlq.t", 1, key == Enable.Item1 ? [(key, value!)] : [Enable, (key, value!)]);
                await ProduceAsync(world, CompressionType.None, (null, [1]), (null, [2]), (null, [3]));
                await (await RejectAsync(world, topic, 3, 0, 1)).CloseAsync();
                await world.Scheduler.Delay(TimeSpan.FromMinutes(3));
                DeadLetterProblem problem = Assert.Single((await world.ReportAsync()).Outlook!.DeadLetters);
                Assert.Equal(("g", "dlq.t", 2), (problem.Group, problem.Topic, problem.Waiting));
                Assert.Contains(reason, problem.Reason, StringComparison.Ordinal);
                Assert.Contains(reason, log.Of(3005).Last(), StringComparison.Ordinal);

                RawClient client = await world.ConnectAsync();
                await client.AskAsync(new DeleteTopicsRequest { TopicNames = ["dlq.t"], TimeoutMs = 5000 }, 5);
                await world.CreateTopicAsync("dlq.t", 1, Enable);
                Assert.Equal(
                    [
                        [1],
                        [2],
                    ],
                    (await CopiesAsync(world, 2)).Select(static copy => copy.Value)
                );
                // The copies can be read before their writer has its response.
                await world.Scheduler.Delay(TimeSpan.FromSeconds(1));
                Assert.Empty((await world.ReportAsync()).Outlook!.DeadLetters);
            },
            log,
            ("errors.deadletterqueue.auto.create.topics.enable", "false")
        );
    }

    [Fact]
    public void A_group_stalls_behind_its_dead_letters_until_the_topic_is_unset()
    {
        var log = new LoggedLines();
        Run(
            async (world, topic) =>
            {
                Assert.Contains("topic dlq.t does not exist", Assert.Single(log.Of(3006)), StringComparison.Ordinal);
                await world.ConfigureAsync(("share.partition.max.record.locks", "100"));
                await world.ProduceAsync([.. Enumerable.Repeat("a", 100)]);
                ShareMember member = await RejectAsync(world, topic, 100, 0, 99);
                await world.ProduceAsync("b");
                Assert.Equal("", ShareMember.Acquired(await member.FetchAsync(topic, 5000)));

                await world.ConfigureAsync(("errors.deadletterqueue.topic.name", ""));
                Assert.Equal("100-100 x1", ShareMember.Acquired(await member.FetchAsync(topic, 500)));
                NodeReport report = await world.ReportAsync();
                ClusterEvent dropped = Assert.Single(report.Events, static each => each.Is(EventCatalog.DeadLettersDropped));
                Assert.Equal(100, dropped.Number(EventField.Records));
                Assert.Contains("""moldau_share_lost_records_total{group="g",cause="dead_letters_unset"} 100""", report.Metrics);
                Assert.Empty(report.Outlook!.DeadLetters);
            },
            log,
            ("errors.deadletterqueue.auto.create.topics.enable", "false")
        );
    }

    [Fact]
    public void Dead_letters_of_a_state_that_was_deleted_are_not_written() =>
        Run(
            async (world, topic) =>
            {
                await world.ProduceAsync("a");
                await (await RejectAsync(world, topic, 1, 0, 0)).CloseAsync();
                var delete = new DeleteShareGroupStateRequest { GroupId = "g", Topics = [new() { TopicId = topic, Partitions = [new()] }] };
                await (await world.ConnectAsync()).AskAsync(delete, 0);
                await world.Scheduler.Delay(TimeSpan.FromMinutes(1));
                Assert.Equal(0, Assert.Single((await world.ReportAsync()).Outlook!.DeadLetters).Waiting);
            },
            ("errors.deadletterqueue.auto.create.topics.enable", "false")
        );

    private static string OffsetOf(DecodedRecord copy) =>
        Encoding.UTF8.GetString(copy.Headers.Single(static header => header.KeyText == "__dlq.errors.offset").Value.Memory.Span);

    private static string? OmittedOf(DecodedRecord copy) =>
        copy
            .Headers.Where(static header => header.KeyText == "__dlq.errors.omitted")
            .Select(static header => Encoding.UTF8.GetString(header.Value.Memory.Span))
            .SingleOrDefault();

    private static byte[] Noise(int bytes)
    {
        byte[] noise = new byte[bytes];
        new Random(1).NextBytes(noise);
        return noise;
    }

    private static Task ProduceAsync(NodeWorld world, CompressionType compression, params (byte[]? Key, byte[]? Value)[] records)
    {
        using var batch = new RecordBatchBuilder(new RecordBatchOptions { Compression = compression });
        foreach ((byte[]? key, byte[]? value) in records)
            batch.Append(world.Now(), key, value);
        return world.ProduceAsync(0, batch.BuildArray());
    }

    // Fetches a number of records as a new member, and rejects some.
    private static async Task<ShareMember> RejectAsync(NodeWorld world, Uuid topic, int records, long first, long last)
    {
        ShareMember member = await ShareMember.ConnectAsync(world, "one");
        long next = 0;
        while (next < records)
            next = (await member.FetchAsync(topic, 5000)).Responses[0].Partitions[0].AcquiredRecords[^1].LastOffset + 1;
        Assert.Equal(ErrorCode.None, await member.AcknowledgeAsync(topic, first, last, Reject));
        return member;
    }

    // Waits for a number of records in the dead letter topic.
    private static async Task<List<DecodedRecord>> CopiesAsync(NodeWorld world, int count)
    {
        RawClient client = await world.ConnectAsync();
        List<DecodedRecord> copies = [];
        for (int attempt = 0; copies.Count < count; attempt++)
        {
            Assert.True(attempt < 200, $"{copies.Count} records were copied");
            await world.Scheduler.Delay(TimeSpan.FromMilliseconds(100));
            FetchResponse response = await client.AskAsync(Batches.Fetch("dlq.t", 0, copies.Count), 12);
            copies.AddRange(Batches.Decode(response.Responses[0].Partitions[0].Records));
        }

        return copies;
    }

    private static void Run(Func<NodeWorld, Uuid, Task> scenario, params (string Key, string Value)[] settings) =>
        Run(scenario, new LoggedLines(), settings);

    private static void Run(Func<NodeWorld, Uuid, Task> scenario, LoggedLines log, params (string Key, string Value)[] settings) =>
        ShareWorld.Run(
            log,
            async (world, topic) =>
            {
                await world.ConfigureAsync(
                    ("errors.deadletterqueue.topic.name", "dlq.t"),
                    ("errors.deadletterqueue.copy.record.enable", "true"),
                    ("share.record.lock.duration.ms", "15000")
                );
                await scenario(world, topic);
            },
            [.. settings.Append(("errors.deadletterqueue.auto.create.topics.enable", "true")).DistinctBy(static each => each.Item1)]
        );
}
