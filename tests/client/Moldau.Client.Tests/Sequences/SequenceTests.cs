using System.Text;
using Moldau.Client.Producing;
using Moldau.Protocol;
using Moldau.Simulation;

namespace Moldau.Client.Tests.Sequences;

/// <summary>Tests the idempotent producer with a broker that checks sequence numbers, in virtual time.</summary>
public sealed class SequenceTests
{
    private const int Partitions = 3;

    /// <summary>
    /// Gets the seeds. With seed 336, a batch that may be in the log follows a gap and a batch that is certainly not in the log.
    /// </summary>
    public static TheoryData<ulong> Seeds => [.. Enumerable.Range(1, 40).Append(336).Select(static seed => (ulong)seed)];

    [Theory, MemberData(nameof(Seeds))]
    public void Delivers_every_record_once_and_in_order_over_dropped_connections(ulong seed)
    {
        using var play = new ProducerPlay(seed, Partitions);
        SeededRandom random = play.World.Random;
        play.Broker.DropPermille = random.Pick([50, 200, 500]);
        int refusedPermille = random.Pick([0, 0, 50]);
        int hiccupPermille = random.Pick([0, 100]);
        play.Broker.Refuses = (_, values) =>
            values.Any(static value => value.StartsWith("bad", StringComparison.Ordinal)) ? ErrorCode.InvalidRecord
            : random.Chance(hiccupPermille) ? ErrorCode.NotLeaderOrFollower
            : ErrorCode.None;
        List<string>[] delivered = [.. Enumerable.Range(0, Partitions).Select(static _ => new List<string>())];
        play.World.Run(
            async () =>
            {
                await using KafkaClient client = play.Client();
                await using var producer = new Producer(
                    client,
                    new ProducerOptions
                    {
                        BatchBytes = random.Pick([1, 200]),
                        Linger = TimeSpan.FromMilliseconds(random.Below(5)),
                        DeliveryTimeout = TimeSpan.FromHours(1),
                    }
                );
                List<(int Partition, string Value, Delivery Delivery)> sent = [];
                for (int i = 0; i < 300; i++)
                {
                    int partition = random.Below(Partitions);
                    string value = random.Chance(refusedPermille) ? $"bad{i}" : $"{i}";
                    var record = new ProducerRecord(SequencedBroker.Topic, Encoding.ASCII.GetBytes(value)) { Partition = partition };
                    sent.Add((partition, value, await producer.EnqueueAsync(record)));
                    if (random.Chance(100))
                        await play.World.Driver.Scheduler.Delay(random.Between(TimeSpan.Zero, TimeSpan.FromMilliseconds(50)));
                }

                foreach ((int partition, string value, Delivery delivery) in sent)
                {
                    try
                    {
                        await delivery;
                        delivered[partition].Add(value);
                    }
                    catch (KafkaException refused)
                    {
                        Assert.Equal(ErrorCode.InvalidRecord, refused.Code);
                    }
                }
            },
            TimeSpan.FromHours(1)
        );
        Assert.Equal(delivered, play.Broker.Logs.Select(static log => log.Values));
    }

    [Theory, MemberData(nameof(Seeds))]
    public void Records_that_time_out_neither_fail_nor_duplicate_later_ones(ulong seed) =>
        TimeOut(seed, static (play, _) => play.Broker.DropPermille = 300);

    // A leader that loses its office answers the appends that wait for the commit like those that it refuses.
    [Theory, MemberData(nameof(Seeds))]
    public void Records_that_are_in_the_log_of_a_former_leader_are_not_duplicated(ulong seed) => TimeOut(seed, static (play, random) =>
        {
            bool hasLeader = true;
            play.Broker.Refuses = (_, _) =>
                (hasLeader = random.Chance(hasLeader ? 900 : 300)) ? ErrorCode.None : ErrorCode.NotLeaderOrFollower;
            play.Broker.FailsAfterAppend = () =>
                random.Chance(300)
                    ? random.Pick([ErrorCode.NotLeaderOrFollower, ErrorCode.NotEnoughReplicasAfterAppend, ErrorCode.RequestTimedOut])
                    : ErrorCode.None;
        });

    [Theory, MemberData(nameof(Seeds))]
    public void Records_that_time_out_while_a_former_leader_refuses_them_are_not_duplicated(ulong seed) =>
        TimeOut(seed, RefuseAsFormerLeader);

    [Theory, MemberData(nameof(Seeds))]
    public void Records_that_a_former_leader_refuses_are_neither_lost_nor_duplicated(ulong seed)
    {
        using var play = new ProducerPlay(seed, partitions: 1);
        RefuseAsFormerLeader(play, play.World.Random);
        string[] values = [.. Enumerable.Range(0, 200).Select(static i => $"{i}")];
        play.World.Run(
            async () =>
            {
                await using KafkaClient client = play.Client();
                await using var producer = new Producer(
                    client,
                    new ProducerOptions { BatchBytes = 1, DeliveryTimeout = TimeSpan.FromHours(1) }
                );
                List<Delivery> sent = [];
                foreach (string value in values)
                    sent.Add(await producer.EnqueueAsync(Record(0, value)));
                foreach (Delivery delivery in sent)
                    await delivery;
            },
            TimeSpan.FromHours(1)
        );
        Assert.Equal(values, play.Broker.Logs[0].Values);
    }

    // A former leader that does not know that it was replaced lacks the latest batches of the log, and refuses those that follow.
    private static void RefuseAsFormerLeader(ProducerPlay play, SeededRandom random)
    {
        int refusals = 0;
        play.Broker.Refuses = (_, _) =>
        {
            refusals = refusals < Limits.SequenceRefusals - 1 && random.Chance(refusals > 0 ? 500 : 100) ? refusals + 1 : 0;
            return refusals > 0 ? ErrorCode.OutOfOrderSequenceNumber : ErrorCode.None;
        };
        play.Broker.FailsAfterAppend = () => random.Chance(200) ? ErrorCode.NotLeaderOrFollower : ErrorCode.None;
    }

    private static void TimeOut(ulong seed, Action<ProducerPlay, SeededRandom> disturb)
    {
        using var play = new ProducerPlay(seed, partitions: 1);
        SeededRandom random = play.World.Random;
        disturb(play, random);
        List<string> delivered = [];
        play.World.Run(async () =>
        {
            await using KafkaClient client = play.Client();
            await using var producer = new Producer(
                client,
                new ProducerOptions { BatchBytes = 1, DeliveryTimeout = TimeSpan.FromMilliseconds(random.Pick([300, 1000])) }
            );
            List<(string Value, Delivery Delivery)> sent = [];
            for (int i = 0; i < 200; i++)
            {
                sent.Add(($"{i}", await producer.EnqueueAsync(Record(0, $"{i}"))));
                await play.World.Driver.Scheduler.Delay(random.Between(TimeSpan.Zero, TimeSpan.FromMilliseconds(100)));
            }

            foreach ((string value, Delivery delivery) in sent)
            {
                try
                {
                    await delivery;
                    delivered.Add(value);
                }
                catch (KafkaException overdue)
                {
                    Assert.NotEqual(ErrorCode.OutOfOrderSequenceNumber, overdue.Code);
                }
            }
        });
        List<string> log = play.Broker.Logs[0].Values;
        Assert.Distinct(log);
        Assert.Equal(delivered, log.Intersect(delivered));
    }

    [Fact]
    public void A_refused_record_does_not_block_partitions_while_another_one_retries()
    {
        using var play = new ProducerPlay(1, Partitions);
        play.Broker.Refuses = static (partition, values) =>
            partition == 0 ? ErrorCode.NotEnoughReplicas
            : values.Contains("bad") ? ErrorCode.InvalidRecord
            : ErrorCode.None;
        play.World.Run(async () =>
        {
            await using KafkaClient client = play.Client();
            await using var producer = new Producer(client, new ProducerOptions { DeliveryTimeout = TimeSpan.FromSeconds(60) });
            Delivery retried = await producer.EnqueueAsync(Record(0, "never"));
            await Assert.ThrowsAsync<KafkaException>(() => producer.ProduceAsync(Record(1, "bad")));
            long start = play.World.NowTicks;
            await producer.ProduceAsync(Record(1, "good"));
            await producer.ProduceAsync(Record(2, "good"));
            Assert.InRange(TimeSpan.FromTicks(play.World.NowTicks - start), TimeSpan.Zero, TimeSpan.FromSeconds(5));
            Assert.False(retried.IsCompleted);
            await Assert.ThrowsAsync<KafkaException>(() => producer.DisposeAsync().AsTask());
        });
    }

    [Fact]
    public void Partitions_take_turns_when_a_request_has_room_for_one_batch()
    {
        using var play = new ProducerPlay(1, partitions: 2);
        List<int> served = [];
        play.Broker.Refuses = (partition, _) =>
        {
            served.Add(partition);
            return ErrorCode.None;
        };
        int[] sent = [.. Enumerable.Range(0, 20).Select(static number => number % 2)];
        play.World.Run(async () =>
        {
            await using KafkaClient client = play.Client();
            await using var producer = new Producer(
                client,
                new ProducerOptions
                {
                    BatchBytes = 1,
                    RequestBytesMax = 150,
                    InFlightMax = 1,
                }
            );
            foreach (int partition in sent)
                await producer.EnqueueAsync(Record(partition, new string('x', 100)));
            await producer.FlushAsync();
        });
        Assert.Equal(sent, served);
    }

    private static ProducerRecord Record(int partition, string value) =>
        new(SequencedBroker.Topic, Encoding.ASCII.GetBytes(value)) { Partition = partition };
}
