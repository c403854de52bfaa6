using Moldau.Client;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;

namespace Moldau.Testing.Tests.Simulated;

[Collection(nameof(Simulations))]
public sealed class BillingTests
{
    [Fact]
    public async Task Each_order_gets_an_invoice()
    {
        await SimulatedKafka.RunAsync(seeds: ..10, async kafka =>
        {
            SimulatedService billing = kafka.StartService("billing", BillAsync);
            Task faults = kafka.CauseFaultsAsync(3);
            for (int order = 0; order < 20; order++)
                await kafka.ProduceAsync("orders", $"{order}", "tea");
            billing.Kill();
            kafka.StartService("billing", BillAsync);
            await faults;
            await kafka.WaitUntilIdleAsync("billing");
            Assert.Equal(20, (await kafka.ReadAllAsync("invoices")).Select(static invoice => invoice.Key).Distinct().Count());
        });
    }

    private static async Task BillAsync(SimulatedService service)
    {
        await using KafkaClient client = service.CreateClient();
        await using var producer = new Producer(client);
        var options = new ConsumerOptions
        {
            GroupId = "billing",
            OffsetReset = OffsetReset.Earliest,
            AutoCommit = false,
        };
        await using var consumer = new Consumer(client, options);
        consumer.Subscribe(["orders"]);
        while (true)
        {
            foreach (ConsumedRecord order in await consumer.PollAsync(TimeSpan.FromSeconds(1)))
                await producer.ProduceAsync(new ProducerRecord("invoices", order.Key, "paid"u8.ToArray()));
            await consumer.CommitAsync();
        }
    }
}
