using Moldau.Client.Producing;
using Moldau.Protocol;

namespace Moldau.Client.Tests.Sequences;

/// <summary>Tests that the exception of a failed delivery has its cause.</summary>
public sealed class FailureCauseTests
{
    [Theory, InlineData(false), InlineData(true)]
    public void A_record_that_was_not_delivered_in_time_carries_the_last_failure(bool isClosed)
    {
        using var play = new ProducerPlay(1, partitions: 1);
        play.World.Run(async () =>
        {
            await using KafkaClient client = play.Client();
            var producer = new Producer(client, new ProducerOptions { DeliveryTimeout = TimeSpan.FromSeconds(isClosed ? 120 : 10) });
            await producer.ProduceAsync(Record());
            play.Machine.Kill();
            Delivery lost = await producer.EnqueueAsync(Record());
            if (isClosed)
                await Assert.ThrowsAsync<KafkaException>(() => producer.DisposeAsync().AsTask());
            KafkaException failure = await Assert.ThrowsAnyAsync<KafkaException>(() => lost.AsTask());
            Assert.IsType<KafkaConnectionException>(failure.InnerException);
            await producer.DisposeAsync();
        });
    }

    [Fact]
    public void A_record_that_the_broker_keeps_refusing_carries_the_refusal()
    {
        using var play = new ProducerPlay(2, partitions: 1);
        play.Broker.Refuses = static (_, _) => ErrorCode.NotEnoughReplicas;
        play.World.Run(async () =>
        {
            await using KafkaClient client = play.Client();
            await using var producer = new Producer(client, new ProducerOptions { DeliveryTimeout = TimeSpan.FromSeconds(5) });
            KafkaException failure = await Assert.ThrowsAnyAsync<KafkaException>(() => producer.ProduceAsync(Record()));
            Assert.Equal(ErrorCode.NotEnoughReplicas, ((failure.InnerException as KafkaException) ?? failure).Code);
        });
    }

    [Fact]
    public void A_record_without_room_in_the_buffer_carries_the_reason_why_the_others_are_still_there()
    {
        using var play = new ProducerPlay(3, partitions: 1);
        play.Broker.Refuses = static (_, _) => ErrorCode.NotEnoughReplicas;
        play.World.Run(async () =>
        {
            await using KafkaClient client = play.Client();
            var options = new ProducerOptions
            {
                BufferBytes = 150,
                BlockTimeout = TimeSpan.FromSeconds(3),
                CloseTimeout = TimeSpan.Zero,
                ThrowOnUnobservedFailures = false,
            };
            await using var producer = new Producer(client, options);
            var large = new ProducerRecord(SequencedBroker.Topic, new byte[80]) { Partition = 0 };
            await producer.EnqueueAsync(large);
            KafkaTimeoutException full = await Assert.ThrowsAsync<KafkaTimeoutException>(() => producer.EnqueueAsync(large).AsTask());
            Assert.Equal(ErrorCode.NotEnoughReplicas, Assert.IsType<KafkaException>(full.InnerException).Code);
        });
    }

    private static ProducerRecord Record() => new(SequencedBroker.Topic, "x"u8.ToArray()) { Partition = 0 };
}
