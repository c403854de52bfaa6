using Moldau.Client.Consuming;
using Moldau.Client.Tests.Simulated;
using Moldau.Protocol;

namespace Moldau.Client.Tests;

/// <summary>Tests that commits include exactly the records that the caller has finished, in both group protocols.</summary>
public abstract class FinishedRecordsTests(GroupProtocol protocol)
{
    private const string Topic = "orders",
        Group = "workers";
    private static readonly TopicPartition Partition = new(Topic, 0);

    [Fact]
    public void A_record_whose_handler_throws_is_not_committed_and_is_read_again() =>
        Run(
            async (_, client) =>
            {
                await using (Consumer consumer = Member(client))
                {
                    InvalidOperationException thrown = await Assert.ThrowsAsync<InvalidOperationException>(() =>
                        HandleAsync(consumer, static record => record.Offset == 3 ? throw new InvalidOperationException("no") : true)
                    );
                    Assert.Equal("no", thrown.Message);
                    Assert.Equal(3, consumer.Position(Partition));
                }

                Assert.Equal(3, await SimulatedCluster.CommittedAsync(client, Group, Topic));
                await using Consumer next = Member(client);
                Assert.Equal(3, await FirstAsync(next));
            }
        );

    [Fact]
    public void A_second_loop_starts_with_the_record_that_failed() =>
        Run(
            async (_, client) =>
            {
                await using Consumer consumer = Member(client);
                await Assert.ThrowsAsync<InvalidOperationException>(() =>
                    HandleAsync(consumer, static record => record.Offset == 3 ? throw new InvalidOperationException("no") : true)
                );
                Assert.Equal(3, await FirstAsync(consumer));
            }
        );

    [Fact]
    public void A_commit_in_the_revocation_listener_does_not_include_the_record_that_failed() =>
        Run(
            async (_, client) =>
            {
                var consumer = new Consumer(
                    client,
                    new ConsumerOptions
                    {
                        GroupId = Group,
                        GroupProtocol = protocol,
                        OffsetReset = OffsetReset.Earliest,
                        AutoCommit = false,
                    }
                );
                consumer.Subscribe([Topic], new RebalanceCounter { Revoking = (_, cancellation) => consumer.CommitAsync(cancellation) });
                await Assert.ThrowsAsync<InvalidOperationException>(() =>
                    HandleAsync(consumer, static record => record.Offset == 3 ? throw new InvalidOperationException("no") : true)
                );
                await consumer.DisposeAsync();
                Assert.Equal(3, await SimulatedCluster.CommittedAsync(client, Group, Topic));
            }
        );

    [Fact]
    public void A_cancellation_between_two_records_commits_the_first_one() =>
        Run(
            async (_, client) =>
            {
                using var stop = new CancellationTokenSource();
                await using (Consumer consumer = Member(client))
                {
                    await Assert.ThrowsAnyAsync<OperationCanceledException>(async () =>
                    {
                        await foreach (ConsumedRecord record in consumer.ReadAsync(stop.Token))
                        {
                            if (record.Offset == 4)
                                stop.Cancel();
                        }
                    });
                }

                Assert.Equal(5, await SimulatedCluster.CommittedAsync(client, Group, Topic));
            }
        );

    [Fact]
    public void A_poll_within_the_loop_does_not_finish_the_current_record() =>
        Run(
            async (_, client) =>
            {
                await using (Consumer consumer = Member(client))
                {
                    await foreach (ConsumedRecord record in consumer.ReadAsync())
                    {
                        if (record.Offset < 3)
                            continue;
                        Assert.Empty(await consumer.PollAsync(TimeSpan.FromSeconds(1)));
                        break;
                    }
                }

                Assert.Equal(3, await SimulatedCluster.CommittedAsync(client, Group, Topic));
            }
        );

    [Fact]
    public void A_commit_in_the_loop_includes_the_current_record_and_no_later_one() =>
        Run(
            async (_, client) =>
            {
                await using (Consumer consumer = Member(client, autoCommit: false))
                {
                    await foreach (ConsumedRecord record in consumer.ReadAsync())
                    {
                        if (record.Offset < 9)
                            continue;
                        await consumer.CommitAsync();
                        break;
                    }

                    Assert.Equal(10, await SimulatedCluster.CommittedAsync(client, Group, Topic));
                    Assert.Equal(10, await FirstAsync(consumer));
                }

                Assert.Equal(10, await SimulatedCluster.CommittedAsync(client, Group, Topic));
            }
        );

    [Fact]
    public void A_commit_after_the_loop_includes_its_last_record_only_if_it_is_named() =>
        Run(
            async (_, client) =>
            {
                await using Consumer consumer = Member(client);
                ConsumedRecord last = default;
                await HandleAsync(consumer, record => (last = record).Offset < 9);
                await consumer.CommitAsync();
                Assert.Equal(9, await SimulatedCluster.CommittedAsync(client, Group, Topic));
                await consumer.CommitAsync(last);
                Assert.Equal(10, await SimulatedCluster.CommittedAsync(client, Group, Topic));
                Assert.Equal(10, await FirstAsync(consumer));
            }
        );

    [Theory, InlineData(false), InlineData(true)]
    public void A_commit_in_a_finally_does_not_include_the_record_whose_handler_was_interrupted(bool isCancelled) =>
        Run(
            async (_, client) =>
            {
                using var stop = new CancellationTokenSource();
                await using (Consumer consumer = Member(client, autoCommit: false))
                {
                    await Assert.ThrowsAnyAsync<Exception>(async () =>
                    {
                        try
                        {
                            await foreach (ConsumedRecord record in consumer.ReadAsync(stop.Token))
                                Interrupt(record);
                        }
                        finally
                        {
                            await consumer.CommitAsync();
                        }
                    });
                }

                Assert.Equal(3, await SimulatedCluster.CommittedAsync(client, Group, Topic));

                void Interrupt(ConsumedRecord record)
                {
                    if (record.Offset != 3)
                        return;
                    if (isCancelled)
                        stop.Cancel();
                    stop.Token.ThrowIfCancellationRequested();
                    throw new InvalidOperationException("no");
                }
            }
        );

    [Fact]
    public void A_commit_in_the_loop_does_not_include_a_record_whose_handler_was_cancelled() =>
        Run(
            async (_, client) =>
            {
                using var stop = new CancellationTokenSource();
                await using Consumer consumer = Member(client, autoCommit: false);
                await Assert.ThrowsAnyAsync<OperationCanceledException>(async () =>
                {
                    await foreach (ConsumedRecord record in consumer.ReadAsync(stop.Token))
                    {
                        try
                        {
                            if (record.Offset == 3)
                                stop.Cancel();
                            stop.Token.ThrowIfCancellationRequested();
                        }
                        finally
                        {
                            await consumer.CommitAsync();
                        }
                    }
                });
                Assert.Equal(3, await SimulatedCluster.CommittedAsync(client, Group, Topic));
            }
        );

    [Fact]
    public void A_commit_of_a_record_includes_all_records_before_it() =>
        Run(
            async (_, client) =>
            {
                await using (Consumer consumer = Member(client))
                {
                    await foreach (ConsumedRecord record in consumer.ReadAsync())
                    {
                        if (record.Offset < 6)
                            continue;
                        await consumer.CommitAsync(record);
                        Assert.Equal(7, await SimulatedCluster.CommittedAsync(client, Group, Topic));
                        break;
                    }
                }

                Assert.Equal(7, await SimulatedCluster.CommittedAsync(client, Group, Topic));
            }
        );

    [Fact]
    public void An_earlier_automatic_commit_does_not_overwrite_one_of_the_caller() =>
        Run(
            async (cluster, client) =>
            {
                await using Consumer consumer = Member(client);
                await foreach (ConsumedRecord record in consumer.ReadAsync())
                {
                    await consumer.CommitAsync(record);
                    // The next automatic commit is due with the next record.
                    await cluster.Delay(TimeSpan.FromSeconds(8));
                    Assert.Equal(record.Offset + 1, await SimulatedCluster.CommittedAsync(client, Group, Topic));
                    if (record.Offset == 5)
                        break;
                }
            }
        );

    [Fact]
    public void Finished_records_are_committed_before_all_polled_records_are_handled() =>
        Run(
            async (cluster, client) =>
            {
                await using Consumer consumer = Member(client);
                await foreach (ConsumedRecord record in consumer.ReadAsync())
                {
                    // The work for each record takes longer than the commit interval of 5 s.
                    await cluster.Delay(TimeSpan.FromSeconds(8));
                    if (record.Offset == 5)
                        break;
                }

                Assert.InRange(await SimulatedCluster.CommittedAsync(client, Group, Topic), 4, 5);
            }
        );

    [Fact]
    public void A_consumer_of_assigned_partitions_commits_while_it_waits_for_records() =>
        Run(
            async (cluster, client) =>
            {
                await using var consumer = new Consumer(
                    client,
                    new ConsumerOptions { GroupId = Group, OffsetReset = OffsetReset.Earliest }
                );
                consumer.Assign([Partition]);
                while ((await consumer.PollAsync(TimeSpan.FromSeconds(1))).Count == 0) { }

                await consumer.PollAsync(TimeSpan.FromSeconds(10));
                Assert.Equal(100, await SimulatedCluster.CommittedAsync(client, Group, Topic));
            }
        );

    [Fact]
    public void A_seek_or_pause_in_the_loop_discards_the_polled_records_of_the_partition() =>
        Run(
            async (_, client) =>
            {
                await using Consumer consumer = Member(client);
                List<long> read = [];
                await foreach (ConsumedRecord record in consumer.ReadAsync())
                {
                    read.Add(record.Offset);
                    if (read.Count == 3)
                        consumer.Seek(Partition, 50);
                    if (read.Count == 5)
                        break;
                }

                Assert.Equal([0, 1, 2, 50, 51], read);
                consumer.Pause(Partition);
                Assert.Empty(await consumer.PollAsync(TimeSpan.FromSeconds(2)));
                consumer.Resume(Partition);
                Assert.Equal(51, await FirstAsync(consumer));
            }
        );

    [
        Theory,
        InlineData("nothing", 0),
        InlineData("cancelled poll", 0),
        InlineData("poll", 100),
        InlineData("commit", 100),
        InlineData("record", 10)
    ]
    public void Polled_records_are_finished_by_the_next_poll_or_a_commit_and_not_by_closing(string next, long committed) =>
        Run(
            async (_, client) =>
            {
                await using (Consumer consumer = Member(client))
                {
                    IReadOnlyList<ConsumedRecord> records = await consumer.PollAsync(TimeSpan.FromSeconds(30));
                    Assert.Equal(100, consumer.Position(Partition));
                    if (next == "cancelled poll")
                        await Assert.ThrowsAnyAsync<OperationCanceledException>(() =>
                            consumer.PollAsync(TimeSpan.Zero, new(canceled: true))
                        );
                    else if (next == "poll")
                        await consumer.PollAsync(TimeSpan.Zero);
                    else if (next != "nothing")
                        await (next == "commit" ? consumer.CommitAsync() : consumer.CommitAsync(records[9]));
                }

                Assert.Equal(committed, await SimulatedCluster.CommittedAsync(client, Group, Topic));
            }
        );

    /// <summary>The form that the manual shows for batches and parallel work.</summary>
    [Fact]
    public void Chunks_of_a_poll_are_not_committed_if_one_of_them_throws() =>
        Run(
            async (_, client) =>
            {
                await Assert.ThrowsAsync<InvalidOperationException>(async () =>
                {
                    await using Consumer consumer = Member(client);
                    while (true)
                    {
                        foreach (ConsumedRecord[] chunk in (await consumer.PollAsync(TimeSpan.FromSeconds(1))).Chunk(30))
                        {
                            if (chunk[0].Offset == 30)
                                throw new InvalidOperationException("no");
                        }
                    }
                });
                Assert.Equal(0, await SimulatedCluster.CommittedAsync(client, Group, Topic));
            }
        );

    private static void Run(Func<SimulatedCluster, KafkaClient, Task> scenario) =>
        SimulatedCluster.Run(async cluster =>
        {
            await using KafkaClient client = cluster.Client();
            await cluster.FillAsync(client, Topic, partitions: 1, records: 100);
            await scenario(cluster, client);
        });

    private Consumer Member(KafkaClient client, bool autoCommit = true)
    {
        var consumer = new Consumer(
            client,
            new ConsumerOptions
            {
                GroupId = Group,
                GroupProtocol = protocol,
                OffsetReset = OffsetReset.Earliest,
                AutoCommit = autoCommit,
            }
        );
        consumer.Subscribe([Topic]);
        return consumer;
    }

    private static async Task HandleAsync(Consumer consumer, Func<ConsumedRecord, bool> handle)
    {
        await foreach (ConsumedRecord record in consumer.ReadAsync())
        {
            if (!handle(record))
                return;
        }
    }

    private static async Task<long> FirstAsync(Consumer consumer)
    {
        await foreach (ConsumedRecord record in consumer.ReadAsync())
            return record.Offset;
        return -1;
    }
}

public sealed class FinishedRecordsInClassicGroupsTests() : FinishedRecordsTests(GroupProtocol.Classic);

public sealed class FinishedRecordsInConsumerGroupsTests() : FinishedRecordsTests(GroupProtocol.Consumer);
