using System.Text;
using Moldau.Client.Admin;
using Moldau.Client.Producing;
using Moldau.Client.Tests.Simulated;
using Moldau.Protocol;

namespace Moldau.Client.Tests.Sequences;

/// <summary>Tests that each failed record is reported: by its delivery, or else by the next flush or the disposal.</summary>
public sealed class UnobservedFailureTests
{
    [Theory, InlineData("flush"), InlineData("close"), InlineData("dispose")]
    public void Failures_that_nobody_awaits_are_reported_once(string call) =>
        Run(
            async (producer, _) =>
            {
                Func<Task> end = call switch
                {
                    "flush" => () => producer.FlushAsync(),
                    "close" => () => producer.CloseAsync(),
                    _ => () => producer.DisposeAsync().AsTask(),
                };
                KafkaException failure = await Assert.ThrowsAsync<KafkaException>(end);
                Assert.Equal(ErrorCode.MessageTooLarge, failure.Code);
                Assert.StartsWith("10 enqueued records were not delivered", failure.Message, StringComparison.Ordinal);
            }
        );

    [Theory, InlineData(false), InlineData(true)]
    public void Only_the_failures_are_reported_whose_own_delivery_was_not_awaited(bool isLate) =>
        Run(
            async (producer, deliveries) =>
            {
                if (isLate)
                    await deliveries[99];
                // One of them twice, and the records around them in the same batch.
                Task[] awaited = [.. deliveries.Take(75).Append(deliveries[70]).Select(static delivery => delivery.AsTask())];
                KafkaException failure = await Assert.ThrowsAsync<KafkaException>(() => producer.FlushAsync());
                Assert.StartsWith("2 enqueued records", failure.Message, StringComparison.Ordinal);
                await Assert.ThrowsAsync<KafkaException>(() => Task.WhenAll(awaited));
            }
        );

    [Fact]
    public void A_program_that_awaits_each_delivery_gets_no_further_exception() =>
        Run(
            async (producer, deliveries) =>
            {
                for (int i = 0; i < deliveries.Count; i++)
                    Assert.Equal(i % 10 == 0, await Record.ExceptionAsync(deliveries[i].AsTask) is KafkaException);
                await producer.FlushAsync();
            }
        );

    [Fact]
    public void Without_the_option_only_the_deliveries_throw() =>
        Run(
            async (producer, deliveries) =>
            {
                await producer.FlushAsync();
                await Assert.ThrowsAsync<KafkaException>(deliveries[0].AsTask);
            },
            new ProducerOptions { ThrowOnUnobservedFailures = false }
        );

    [Fact]
    public void A_timeout_stays_a_timeout_when_the_disposal_reports_the_other_records() =>
        SimulatedCluster.Run(async cluster =>
        {
            await using KafkaClient client = cluster.Client();
            await client.Admin.Topics.CreateAsync([new NewTopic("orders", 1)]);
            KafkaTimeoutException failure = await Assert.ThrowsAsync<KafkaTimeoutException>(async () =>
            {
                var stuck = new ProducerOptions { Linger = TimeSpan.FromMinutes(1), DeliveryTimeout = TimeSpan.FromSeconds(5) };
                await using var producer = new Producer(client, stuck);
                Delivery first = await producer.EnqueueAsync(new("orders", "a"u8.ToArray()));
                await producer.EnqueueAsync(new("orders", "b"u8.ToArray()));
                await first;
            });
            Assert.StartsWith("1 enqueued record was not delivered", failure.Message, StringComparison.Ordinal);
        });

    // Enqueues 100 records, of which the broker refuses every tenth. The disposal at the end must not throw.
    private static void Run(Func<Producer, List<Delivery>, Task> scenario, ProducerOptions? options = null)
    {
        using var play = new ProducerPlay(1, partitions: 1);
        play.Broker.Refuses = static (_, values) => values.Contains("large") ? ErrorCode.MessageTooLarge : ErrorCode.None;
        play.World.Run(async () =>
        {
            await using KafkaClient client = play.Client();
            await using var producer = new Producer(client, options);
            List<Delivery> deliveries = [];
            for (int i = 0; i < 100; i++)
                deliveries.Add(
                    await producer.EnqueueAsync(new(SequencedBroker.Topic, Encoding.ASCII.GetBytes(i % 10 == 0 ? "large" : "x")))
                );
            await scenario(producer, deliveries);
        });
        Assert.Equal(90, play.Broker.Logs[0].Values.Count);
    }
}
