using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Moldau.Client.Consuming;
using Moldau.Client.Hosting;
using Moldau.Client.Producing;

namespace Moldau.Testing.Tests.Simulated;

/// <summary>Workers and typed producers of <c>AddKafka</c> run in a simulation as they are.</summary>
[Collection(nameof(Simulations))]
public sealed class WorkerTests
{
    [Fact]
    public Task Workers_handle_each_order_while_they_are_killed_and_stopped() => SimulatedKafka.RunAsync(seeds: ..10, async kafka =>
        {
            await kafka.CreateTopicAsync("orders", partitions: 3);
            SimulatedService first = kafka.StartService("first", service => service.RunHostAsync(NewHost(kafka, service)));
            using var stopping = new CancellationTokenSource();
            SimulatedService second = kafka.StartService("second", service =>
                service.RunHostAsync(NewHost(kafka, service), stopping.Token)
            );
            for (int order = 0; order < 20; order++)
                await kafka.ProduceAsync("orders", $"{order}", $"{order}");
            await kafka.AdvanceAsync(TimeSpan.FromSeconds(kafka.Random.Next(10)));
            first.Kill();
            stopping.Cancel();
            await second.Ended;
            kafka.StartService("third", service => service.RunHostAsync(NewHost(kafka, service)));
            await kafka.WaitUntilIdleAsync("billing");
            Assert.Equal(20, (await kafka.ReadAllAsync("invoices")).Select(static invoice => invoice.Value).Distinct().Count());
        });

    [Fact]
    public async Task The_exception_of_a_worker_that_stops_fails_the_test()
    {
        SeedFailedException found = await Assert.ThrowsAsync<SeedFailedException>(() => SimulatedKafka.RunAsync(seed: 1, async kafka =>
            {
                await kafka.ProduceAsync("orders", null, "bad");
                kafka.StartService("billing", service => service.RunHostAsync(NewHost(kafka, service)));
                await kafka.WaitUntilIdleAsync("billing");
            }));
        Assert.Contains("WorkerStoppedException escaped billing", found.Message, StringComparison.Ordinal);
    }

    private static IHost NewHost(SimulatedKafka kafka, SimulatedService service)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration["ConnectionStrings:kafka"] = kafka.BootstrapServers;
        builder.Services.AddSingleton(service.Time);
        builder
            .AddKafka("kafka")
            .UseClient(service.CreateClient)
            .AddProducer<string, string>("invoices")
            .AddWorker<string, string, Billing>("orders", group: "billing");
        return builder.Build();
    }

    private sealed class Billing(Producer<string, string> invoices, TimeProvider time) : IRecordHandler<string, string>
    {
        public async Task HandleAsync(ConsumedRecord<string, string> record, CancellationToken cancellation)
        {
            if (record.Value == "bad")
                throw new InvalidDataException("no number");
            await Task.Delay(TimeSpan.FromMilliseconds(500), time, cancellation);
            await invoices.ProduceAsync(record.Key, record.Value, cancellation);
        }
    }
}
