using Moldau.Client.Producing;
using Moldau.Client.Tests.Scripted;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Simulation;

namespace Moldau.Client.Tests.Sequences;

public sealed class RefusedProducerIdTests
{
    [Fact]
    public void A_record_that_fails_while_the_producer_id_is_refused_has_the_refusal_as_its_cause()
    {
        using SimulatedWorld world = new(1);
        var cluster = new ScriptedCluster(world);
        cluster.Add("t");
        cluster.Special = static (_, request) =>
            request is InitProducerIdRequest ? new InitProducerIdResponse { ErrorCode = (short)ErrorCode.CoordinatorLoadInProgress } : null;
        world.Run(async () =>
        {
            await using KafkaClient client = cluster.Client(world);
            await using var producer = new Producer(client, new ProducerOptions { ThrowOnUnobservedFailures = false });
            Delivery delivery = await producer.EnqueueAsync(new ProducerRecord("t", "v"u8.ToArray()));
            await world.Driver.Scheduler.Delay(TimeSpan.FromSeconds(1));
            await producer.CloseAsync(new CancellationToken(canceled: true));
            KafkaException failure = await Assert.ThrowsAsync<KafkaException>(async () => await delivery);
            KafkaException cause = Assert.IsType<KafkaException>(failure.InnerException);
            Assert.Equal(ErrorCode.CoordinatorLoadInProgress, cause.Code);
            Assert.Contains("no memory", cause.Message, StringComparison.Ordinal);
        });
    }
}
