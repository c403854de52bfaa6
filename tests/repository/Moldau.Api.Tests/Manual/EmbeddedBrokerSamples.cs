using Moldau.Hosting;

namespace Moldau.Api.Tests.Manual;

internal static class EmbeddedBrokerSamples
{
    public static async Task StartAsync()
    {
        await using KafkaServer kafka = await KafkaServer.StartAsync(
            new KafkaServerOptions
            {
                DataDirectory = "kafka-data",
                Listen = "127.0.0.1:9092",
                Configuration = new Dictionary<string, string> { ["num.partitions"] = "3" },
            }
        );
        Console.WriteLine(kafka.BootstrapServers);
    }
}
