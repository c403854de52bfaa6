using Moldau.Client.Producing;
using Moldau.Client.Tests.Simulated;
using Moldau.Protocol;

namespace Moldau.Client.Tests.Sequences;

/// <summary>Tests what happens to records and callers when a producer is closed, in virtual time.</summary>
public sealed class ClosingTests
{
    private static readonly TimeSpan Soon = TimeSpan.FromSeconds(20);

    [Theory, InlineData(false), InlineData(true)]
    public void Closing_ends_in_time_and_fails_the_records_when_the_broker_is_down(bool isSilent)
    {
        using var play = new ProducerPlay(1, partitions: 1);
        Delivery delivery = default;
        play.World.Run(async () =>
        {
            KafkaClient client = play.Client();
            var producer = new Producer(client);
            await producer.ProduceAsync(Record(10));
            if (isSilent)
                play.Machine.PowerCut();
            else
                play.Machine.Kill();
            delivery = await producer.EnqueueAsync(Record(10));
            long start = play.World.NowTicks;
            await Assert.ThrowsAsync<KafkaException>(() => producer.DisposeAsync().AsTask());
            Assert.InRange(TimeSpan.FromTicks(play.World.NowTicks - start), TimeSpan.Zero, Soon);
            await Assert.ThrowsAnyAsync<KafkaException>(() => delivery.AsTask());
        });
    }

    [Fact]
    public void A_call_that_waits_for_memory_ends_when_the_producer_is_closed()
    {
        using var play = new ProducerPlay(1, partitions: 1);
        play.Broker.Refuses = static (_, _) => ErrorCode.NotEnoughReplicas;
        play.World.Run(async () =>
        {
            await using KafkaClient client = play.Client();
            var producer = new Producer(client, new ProducerOptions { BufferBytes = 150 });
            await producer.EnqueueAsync(Record(80));
            Task waiting = producer.EnqueueAsync(Record(80)).AsTask();
            await Assert.ThrowsAsync<KafkaException>(() => producer.DisposeAsync().AsTask());
            await Assert.ThrowsAsync<ObjectDisposedException>(() => waiting);
        });
    }

    [Theory, InlineData(false), InlineData(true)]
    public void Records_fail_at_once_when_the_client_is_closed_first(bool isFault)
    {
        using var play = new ProducerPlay(1, partitions: 1);
        var scheduler = new HookedScheduler(play.World.Driver.Scheduler);
        play.World.Run(async () =>
        {
            KafkaClient client = play.Client(scheduler);
            await using var producer = new Producer(
                client,
                new ProducerOptions { BufferBytes = 150, DeliveryTimeout = TimeSpan.FromSeconds(1) }
            );
            await producer.ProduceAsync(Record(10));
            Delivery buffered = await producer.EnqueueAsync(Record(80));
            Task<DeliveryReport> waiting = producer.ProduceAsync(Record(80));
            if (isFault)
                scheduler.Starting = static loop => throw new InvalidOperationException($"{loop} is broken");
            else
                await client.DisposeAsync();
            (long start, long steps) = (play.World.NowTicks, play.World.Steps);
            foreach (Task<DeliveryReport> record in new[] { buffered.AsTask(), waiting, producer.ProduceAsync(Record(10)) })
            {
                KafkaException failure = await Assert.ThrowsAsync<KafkaException>(() => record);
                Assert.Equal((ErrorCode.OperationNotAttempted, isFault), (failure.Code, failure.InnerException is not null));
            }

            Assert.InRange(TimeSpan.FromTicks(play.World.NowTicks - start), TimeSpan.Zero, TimeSpan.FromMilliseconds(100));
            await play.World.Driver.Scheduler.Delay(TimeSpan.FromSeconds(1));
            Assert.InRange(play.World.Steps - steps, 0, 1000);
        });
    }

    [Fact]
    public void An_exception_of_the_logger_does_not_close_the_client()
    {
        using var play = new ProducerPlay(1, partitions: 1);
        play.Broker.Refuses = (_, _) => play.Broker.Logs[0].Values.Count == 0 ? ErrorCode.None : ErrorCode.InvalidRecord;
        using var log = new LogCollector { Logging = static () => throw new ObjectDisposedException("the log") };
        play.World.Run(async () =>
        {
            await using KafkaClient client = play.Client(log: log);
            await using var producer = new Producer(client);
            await producer.ProduceAsync(Record(10));
            for (int i = 0; i < 2; i++)
                Assert.Equal(
                    ErrorCode.InvalidRecord,
                    (await Assert.ThrowsAsync<KafkaException>(() => producer.ProduceAsync(Record(10)))).Code
                );
        });
    }

    [Fact]
    public void Closing_delivers_the_records_in_the_buffer()
    {
        using var play = new ProducerPlay(1, partitions: 1);
        play.World.Run(async () =>
        {
            await using KafkaClient client = play.Client();
            await using (var producer = new Producer(client, new ProducerOptions { Linger = TimeSpan.FromMinutes(1) }))
                await producer.EnqueueAsync(Record(10));
            Assert.Single(play.Broker.Logs[0].Values);
        });
    }

    private static ProducerRecord Record(int bytes) => new(SequencedBroker.Topic, new byte[bytes]) { Partition = 0 };
}
