using System.Text;
using Moldau.Client.Producing;
using Moldau.Simulation;

namespace Moldau.Client.Tests.Sequences;

/// <summary>Tests calls that are made without awaiting the earlier ones, in virtual time.</summary>
public sealed class CallOrderTests
{
    private const int Count = 200;

    public static TheoryData<ulong> Seeds => [.. Enumerable.Range(1, 20).Select(static seed => (ulong)seed)];

    [Theory, MemberData(nameof(Seeds))]
    public void Records_that_wait_for_metadata_keep_their_order(ulong seed) => Send(seed, new ProducerOptions());

    [Theory, MemberData(nameof(Seeds))]
    public void Records_that_wait_for_memory_keep_their_order(ulong seed) => Send(seed, new ProducerOptions { BufferBytes = 200 });

    [Theory, InlineData(200), InlineData(100_000)]
    public void Flushing_includes_records_that_are_not_in_the_buffer_yet(long bufferBytes)
    {
        using var play = new ProducerPlay(1, partitions: 1);
        play.World.Run(async () =>
        {
            await using KafkaClient client = play.Client();
            await using var producer = new Producer(client, new ProducerOptions { BufferBytes = bufferBytes });
            List<Task> calls = [.. Enumerable.Range(0, Count).Select(number => producer.EnqueueAsync(Record(number)).AsTask())];
            await producer.FlushAsync();
            Assert.Equal(Count, play.Broker.Logs[0].Values.Count);
            await Task.WhenAll(calls);
        });
    }

    private static void Send(ulong seed, ProducerOptions options)
    {
        using var play = new ProducerPlay(seed, partitions: 1);
        SeededRandom random = play.World.Random;
        play.World.Run(async () =>
        {
            await using KafkaClient client = play.Client();
            await using var producer = new Producer(client, options);
            List<Task<DeliveryReport>> calls = [];
            for (int i = 0; i < Count; i++)
            {
                calls.Add(producer.ProduceAsync(Record(i)));
                // So that later calls are made while some of the earlier ones go on.
                if (random.Chance(300))
                    await play.World.Driver.Scheduler.Delay(random.Between(TimeSpan.Zero, TimeSpan.FromMilliseconds(1)));
            }

            for (int i = 0; i < Count; i++)
                Assert.Equal(i, (await calls[i]).Offset);
        });
    }

    private static ProducerRecord Record(int number) => new(SequencedBroker.Topic, Encoding.ASCII.GetBytes($"{number}"));
}
