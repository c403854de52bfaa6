using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Moldau.Testing;

namespace Moldau.Api.Tests.Manual;

/// <summary>Compiles the samples of docs/reference/testing.md.</summary>
internal static class TestingReferenceSamples
{
    public static void StartHost(SimulatedKafka kafka)
    {
        kafka.StartService("billing", service =>
        {
            HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
            builder.Configuration["ConnectionStrings:kafka"] = kafka.BootstrapServers;
            builder.Services.AddSingleton(service.Time);
            builder.AddKafka("kafka").UseClient(service.CreateClient).AddWorker<string, Order, Billing>("orders", group: "billing");
            return service.RunHostAsync(builder.Build());
        });
    }
}
