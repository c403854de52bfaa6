using System.Globalization;
using System.Text;
using Moldau.Client.Admin;
using Moldau.Client.Producing;
using Moldau.Client.Sharing;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Messages;
using Moldau.Testing;

namespace Moldau.Client.Tests.Guarantee;

#pragma warning disable CA5394 // The values have to repeat with the seed.

/// <summary>
/// Runs a queue whose jobs are slow, fail for a while or always, and are written in transactions, while members are killed and nodes fail.
/// </summary>
internal sealed class SlowJobTrial(SimulatedKafka kafka)
{
    private const string Topic = "jobs",
        Group = "workers",
        DeadLetterTopic = "dlq.workers";

    private const int Limit = 100,
        Rounds = 8,
        TransactionsPerRound = 30;

    private static readonly TimeSpan SlowTime = TimeSpan.FromSeconds(90);

    private readonly Random random = kafka.Random;
    private readonly Queue<SimulatedService> members = new();
    private readonly HashSet<int> committed = [],
        aborted = [],
        accepted = [];
    private int written;
    private int started;

    private enum Kind
    {
        Quick,
        Slow,
        Failing,
        Poisonous,
    }

    /// <summary>Gets the most offsets that the group had finished behind an unfinished record.</summary>
    public int WidestSpan { get; private set; }

    /// <summary>Gets the most ranges that a snapshot of the share coordinator had.</summary>
    public int LargestState { get; private set; }

    public int Jobs => committed.Count;

    private AdminClient Admin => kafka.Client.Admin;

    public async Task RunAsync()
    {
        await BeginAsync();
        for (int round = 0; round < Rounds; round++)
        {
            Task fault = round > 0 && random.Next(2) == 0 ? kafka.CauseFaultsAsync(1) : Task.CompletedTask;
            await WriteAsync();
            await kafka.AdvanceAsync(TimeSpan.FromSeconds(random.Next(3, 15)));
            await fault;
            await ObserveAsync();
            if (random.Next(3) == 0)
            {
                members.Dequeue().Kill();
                StartMember();
            }
        }

        for (int i = 0; await ObserveAsync() != 0; i++)
        {
            Assert.True(i < 360, "after half an hour the group still has a lag");
            await kafka.AdvanceAsync(TimeSpan.FromSeconds(5));
        }

        await CheckOutcomesAsync();
        await CheckStateAsync();
    }

    // The first job is slow, so that every history has a wide span.
    private static Kind KindOf(int job) =>
        job switch
        {
            _ when job % 500 == 0 => Kind.Slow,
            _ when job % 37 == 0 => Kind.Poisonous,
            _ when job % 11 == 0 => Kind.Failing,
            _ => Kind.Quick,
        };

    private async Task BeginAsync()
    {
        await kafka.CreateTopicAsync(Topic);
        await Admin.ShareGroups.SetDeadLetterTopicAsync(Group, DeadLetterTopic);
        (string Key, string Value)[] configs =
        [
            ("share.auto.offset.reset", "earliest"),
            ("share.isolation.level", "read_committed"),
            ("share.partition.max.record.locks", $"{Limit}"),
            ("share.release.backoff.mode", "exponential"),
            ("share.release.backoff.ms", "500"),
        ];
        await Admin.Configs.AlterAsync(
            new ConfigResource(ConfigResourceType.Group, Group),
            [.. configs.Select(static each => new ConfigChange(each.Key, ConfigOperation.Set, each.Value))]
        );
        // Until all brokers know the configs.
        await kafka.AdvanceAsync(TimeSpan.FromSeconds(2));
        for (int i = 0; i < 3; i++)
            StartMember();
    }

    private async Task WriteAsync()
    {
        await using var producer = new Producer(
            kafka.Client,
            new ProducerOptions { TransactionalId = "writer", ThrowOnUnobservedFailures = false }
        );
        try
        {
            for (int i = 0; i < TransactionsPerRound; i++)
                await WriteAsync(producer, isAborted: i > 0 && random.Next(6) == 0);
        }
        catch (KafkaException)
        {
            // The jobs of this transaction may exist or not.
        }
    }

    private async Task WriteAsync(Producer producer, bool isAborted)
    {
        int[] jobs = [.. Enumerable.Range(written, random.Next(1, 8))];
        written += jobs.Length;
        await using Transaction transaction = await producer.BeginTransactionAsync();
        foreach (int job in jobs)
        {
            byte[] number = Encoding.UTF8.GetBytes(job.ToString(CultureInfo.InvariantCulture));
            await transaction.ProduceAsync(new ProducerRecord(Topic, number) { Headers = new[] { new RecordHeader("job", number) } });
        }

        if (isAborted)
        {
            aborted.UnionWith(jobs);
            return;
        }

        await transaction.CommitAsync();
        committed.UnionWith(jobs);
    }

    private void StartMember() => members.Enqueue(kafka.StartService($"member-{started++}", ConsumeAsync));

    private async Task ConsumeAsync(SimulatedService service)
    {
        await using KafkaClient client = service.CreateClient();
        var options = new ShareConsumerOptions
        {
            GroupId = Group,
            AcknowledgementMode = AcknowledgementMode.Explicit,
            AcquireMode = AcquireMode.RecordLimit,
            PollRecordsMax = 5,
        };
        await using var consumer = new ShareConsumer(client, options);
        consumer.Subscribe([Topic]);
        while (true)
        {
            foreach (SharedRecord record in await consumer.PollAsync(TimeSpan.FromSeconds(1)))
                await HandleAsync(consumer, record, service.Time);
        }
    }

    private async Task HandleAsync(ShareConsumer consumer, SharedRecord record, TimeProvider time)
    {
        int job = int.Parse(record.Value.Span, CultureInfo.InvariantCulture);
        Assert.DoesNotContain(job, aborted);
        if (KindOf(job) == Kind.Slow)
            await Task.Delay(SlowTime, time);
        if (KindOf(job) == Kind.Poisonous && job % 2 == 0)
            consumer.Reject(record, "poison");
        else if (KindOf(job) == Kind.Poisonous || (KindOf(job) == Kind.Failing && record.DeliveryCount < 3))
            consumer.Release(record, "outage");
        else
        {
            accepted.Add(job);
            consumer.Acknowledge(record);
        }
    }

    // Returns the lag; negative if it is unknown.
    private async Task<long> ObserveAsync()
    {
        try
        {
            if (await Admin.ShareGroups.AllOffsetsAsync(Group, static () => { }, CancellationToken.None) is not [var offset])
                return -1;
            WidestSpan = Math.Max(WidestSpan, offset.Finished ?? 0);
            Assert.InRange(offset.Waiting ?? 0, 0, Limit);
            return offset.Lag;
        }
        catch (KafkaException)
        {
            return -1;
        }
    }

    private async Task CheckOutcomesAsync()
    {
        HashSet<int> dead = [];
        foreach (TestRecord letter in await kafka.ReadAllAsync(DeadLetterTopic))
        {
            Assert.Equal(letter.ValueBytes, letter.Headers.Single(static header => header.Key == "job").Value);
            dead.Add(int.Parse(letter.Value!, CultureInfo.InvariantCulture));
        }

        Assert.Empty(committed.Except(accepted).Except(dead));
        Assert.Empty(dead.Intersect(aborted));
    }

    // Each unfinished record can divide two finished ranges.
    private async Task CheckStateAsync()
    {
        foreach (TestRecord record in await kafka.ReadAllAsync("__share_group_state"))
        {
            if (record is not { KeyBytes: [0, 0, ..], ValueBytes: { } value })
                continue;
            var snapshot = new ShareSnapshotValue();
            var reader = new WireReader(value.AsSpan(sizeof(short)).ToArray());
            snapshot.Read(ref reader, 0);
            LargestState = Math.Max(LargestState, snapshot.StateBatches.Count);
        }

        Assert.InRange(LargestState, 1, 2 * Limit);
    }
}
