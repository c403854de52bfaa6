using Moldau.Client.Producing;
using Moldau.Client.Tests.Simulated;

namespace Moldau.Client.Tests.Sequences;

public sealed class FlushTests
{
    [Fact]
    public void Flushing_waits_for_deliveries_that_are_being_completed()
    {
        using var play = new ProducerPlay(1, partitions: 2);
        List<Delivery> deliveries = [];
        Task<int>? flushing = null;
        using var log = new LogCollector();
        play.World.Run(async () =>
        {
            await using KafkaClient client = play.Client(log: log);
            await using var producer = new Producer(
                client,
                new ProducerOptions { DeliveryTimeout = TimeSpan.FromSeconds(1), ThrowOnUnobservedFailures = false }
            );
            await producer.ProduceAsync(Record(0));
            play.Machine.Kill();
            for (int i = 0; i < 2; i++)
                deliveries.Add(await producer.EnqueueAsync(Record(i)));
            // Both time out together. The first failure is logged before the second delivery is completed.
            log.Logging = () =>
            {
                if (deliveries.Count(static delivery => delivery.IsCompleted) == 1)
                    flushing ??= FlushAsync(producer);
            };
            await producer.FlushAsync();
            Assert.NotNull(flushing);
            Assert.Equal(2, await flushing);
        });

        async Task<int> FlushAsync(Producer producer)
        {
            await producer.FlushAsync();
            return deliveries.Count(static delivery => delivery.IsCompleted);
        }
    }

    private static ProducerRecord Record(int partition) => new(SequencedBroker.Topic, new byte[10]) { Partition = partition };
}
