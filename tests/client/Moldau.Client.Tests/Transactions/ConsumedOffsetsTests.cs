using System.Globalization;
using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Client.Tests.Simulated;
using Moldau.Protocol;
using Moldau.Simulation;
using static Moldau.Client.Tests.Transactions.TransactionPlay;

namespace Moldau.Client.Tests.Transactions;

/// <summary>Tests transactions that commit the offsets of the records from which their own were made, in virtual time.</summary>
public sealed class ConsumedOffsetsTests
{
    private const string Copy = "copy";
    private const int Records = 20;

    private static readonly ConsumerOptions Options = new()
    {
        GroupId = Copy,
        AutoCommit = false,
        OffsetReset = OffsetReset.Earliest,
        PollRecordsMax = 8,
    };

    public static TheoryData<bool> Protocols => TransactionPlay.Protocols;

    public static TheoryData<ulong> Seeds => [.. Enumerable.Range(1, 12).Select(static seed => (ulong)seed)];

    [Theory, MemberData(nameof(Protocols))]
    public void An_aborted_transaction_returns_its_records_again(bool ownEpochs) => Run(ownEpochs, async (cluster, client) =>
        {
            await FillAsync(client);
            await using var consumer = new Consumer(client, Options);
            consumer.Subscribe([Topic]);
            await using Producer producer = Producer(client);
            for (int attempt = 0; await CommittedAsync(client) < Records; attempt++)
            {
                await using Transaction transaction = await producer.BeginTransactionAsync(consumer);
                await CopyAsync(await consumer.PollAsync(TimeSpan.FromSeconds(1)), transaction);
                if (attempt % 2 == 1)
                    await transaction.CommitAsync();
            }

            Assert.Equal(Expected, Sorted(await ReadCommittedAsync(client, Copy)));
        });

    [Theory, MemberData(nameof(Protocols))]
    public void A_transaction_within_a_loop_commits_the_current_record(bool ownEpochs) => Run(ownEpochs, async (cluster, client) =>
        {
            await FillAsync(client);
            await using var consumer = new Consumer(client, Options);
            consumer.Subscribe([Topic]);
            await using Producer producer = Producer(client);
            int done = 0;
            for (int attempt = 0; done < Records; attempt++)
            {
                await foreach (ConsumedRecord record in consumer.ReadAsync())
                {
                    await using Transaction transaction = await producer.BeginTransactionAsync(consumer);
                    await CopyAsync([record], transaction);
                    // Every third transaction is aborted, and ends the loop or not.
                    if (++attempt % 3 == 0)
                    {
                        if (attempt % 2 == 0)
                            break;
                        continue;
                    }

                    await transaction.CommitAsync();
                    if (++done == Records)
                        break;
                }
            }

            Assert.Equal(Expected, Sorted(await ReadCommittedAsync(client, Copy)));
            Assert.Equal(Records, await CommittedAsync(client));
        });

    [Theory, MemberData(nameof(Protocols))]
    public void A_transaction_cannot_be_committed_after_its_consumer_has_lost_a_partition(bool ownEpochs) =>
        Run(ownEpochs, async (cluster, client) =>
        {
            await FillAsync(client);
            await using var consumer = new Consumer(client, Options with { Assignors = [new Groups.RangeAssignor()] });
            consumer.Subscribe([Topic]);
            await using Producer producer = Producer(client);
            await using (Transaction transaction = await producer.BeginTransactionAsync(consumer))
            {
                await CopyAsync(await consumer.PollAsync(TimeSpan.FromSeconds(10)), transaction);
                // The next poll gives up all partitions, because the subscription has changed.
                consumer.Subscribe([Topic, Copy]);
                await consumer.PollAsync(TimeSpan.FromSeconds(1));
                TransactionFailedException failed = await Assert.ThrowsAsync<TransactionFailedException>(() => transaction.CommitAsync());
                Assert.True(failed.IsRetriable);
            }

            Assert.Empty(await ReadCommittedAsync(client, Copy));
            Assert.Equal(0, await CommittedAsync(client));
        });

    [Theory, MemberData(nameof(Protocols))]
    public void After_a_commit_with_an_unknown_outcome_the_group_decides_where_the_consumer_continues(bool ownEpochs) =>
        Run(ownEpochs, async (cluster, client) =>
        {
            await FillAsync(client);
            await using var consumer = new Consumer(client, Options);
            consumer.Subscribe([Topic]);
            await using Producer producer = Producer(client);
            for (int attempt = 0; await CommittedAsync(client) < Records; attempt++)
            {
                await using Transaction transaction = await producer.BeginTransactionAsync(consumer);
                await CopyAsync(await consumer.PollAsync(TimeSpan.FromSeconds(1)), transaction);
                if (attempt == 1)
                {
                    cluster.Relay.IsSilent = static api => api == ApiKey.EndTxn;
                    await Assert.ThrowsAnyAsync<KafkaException>(() => transaction.CommitAsync());
                    cluster.Relay.IsSilent = static _ => false;
                    continue;
                }

                await transaction.CommitAsync();
            }

            Assert.Equal(Expected, Sorted(await ReadCommittedAsync(client, Copy)));
        });

    [Fact]
    public void A_consumer_of_a_transaction_does_not_commit_on_its_own() => Run(ownEpochs: true, async (_, client) =>
        {
            await using Producer producer = Producer(client);
            await using var automatic = new Consumer(client, Options with { AutoCommit = true });
            await Assert.ThrowsAsync<InvalidOperationException>(() => producer.BeginTransactionAsync(automatic));
            await using var withoutGroup = new Consumer(client, Options with { GroupId = null });
            await Assert.ThrowsAsync<InvalidOperationException>(() => producer.BeginTransactionAsync(withoutGroup));
            await using var consumer = new Consumer(client, Options);
            await using Transaction transaction = await producer.BeginTransactionAsync(consumer);
            await Assert.ThrowsAsync<InvalidOperationException>(() => consumer.CommitAsync());
            await using Producer other = Producer(client, "other");
            await Assert.ThrowsAsync<InvalidOperationException>(() => other.BeginTransactionAsync(consumer));
        });

    [Theory, MemberData(nameof(Seeds))]
    public void A_copy_job_that_is_killed_again_and_again_copies_every_record_once(ulong seed) =>
        Run(
            ownEpochs: seed % 2 == 0,
            async (cluster, client) =>
            {
                const int rounds = 20,
                    killsMax = 4;
                var random = new SeededRandom(seed);
                await client.Admin.Topics.CreateAsync([new NewTopic(Copy, 2, 1)]);
                Task filling = FillSlowlyAsync(cluster, client, rounds);
                int kills = 0;
                // With some seeds the network is so slow that a short life ends before the first record.
                TimeSpan longest = TimeSpan.FromSeconds(3);
                while (!filling.IsCompleted || await CommittedAsync(client) < rounds * Records)
                {
                    KafkaClient own = cluster.Client();
                    using var stop = new CancellationTokenSource();
                    Task job = new CopyJob(own, "copy-1").RunAsync(Topic, Copy, stop.Token);
                    await cluster.Delay(random.Between(TimeSpan.FromMilliseconds(50), longest));
                    // Without its connections, the job can neither commit nor abort, like a process that was killed.
                    longest += TimeSpan.FromSeconds(1);
                    bool isKilled = kills < killsMax && random.Chance(300);
                    if (isKilled)
                        await own.DisposeAsync();
                    stop.Cancel();
                    await job.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
                    await own.DisposeAsync();
                    if (!isKilled)
                        continue;
                    // Until the session timeout, the group waits for the member that was killed.
                    kills++;
                    await cluster.Delay(TimeSpan.FromMinutes(1));
                }

                await filling;
                List<string> copied = await ReadCommittedAsync(client, Copy);
                Assert.Equal(Sorted(await ReadCommittedAsync(client)), Sorted(copied));
                Assert.Distinct(copied);
            },
            seed
        );

    private static string[] Expected => [.. Enumerable.Range(0, Records).Select(static i => $"{i:000}")];

    private static List<string> Sorted(List<string> values) => [.. values.Order(StringComparer.Ordinal)];

    private static async Task CopyAsync(IReadOnlyList<ConsumedRecord> records, Transaction transaction)
    {
        foreach (ConsumedRecord record in records)
            await transaction.EnqueueAsync(new ProducerRecord(Copy, record.Value));
    }

    private static async Task FillAsync(KafkaClient client)
    {
        await client.Admin.Topics.CreateAsync([new NewTopic(Copy, 2, 1)]);
        await WriteAsync(client, 0);
    }

    private static async Task FillSlowlyAsync(SimulatedCluster cluster, KafkaClient client, int rounds)
    {
        for (int round = 0; round < rounds; round++)
        {
            await WriteAsync(client, round * Records);
            await cluster.Delay(TimeSpan.FromMilliseconds(300));
        }
    }

    private static async Task WriteAsync(KafkaClient client, int first)
    {
        await using var producer = new Producer(client);
        for (int i = first; i < first + Records; i++)
            await producer.EnqueueAsync(Record(i.ToString("000", CultureInfo.InvariantCulture), partition: i % 2));
        await producer.FlushAsync();
    }

    private static async Task<long> CommittedAsync(KafkaClient client)
    {
        IReadOnlyList<CommittedOffset> committed = await client.Admin.Groups.OffsetsAsync(Options.GroupId!);
        return committed.Where(static each => each.Partition.Topic == Topic).Sum(static each => Math.Max(0, each.Offset));
    }
}
