using Moldau.Client;
using Moldau.Client.Producing;

namespace Moldau.Cli.Tests.Insight;

/// <summary>Writes records to a partition, one after the other, until it is disposed.</summary>
internal sealed class SteadyLoad : IAsyncDisposable
{
    private readonly CancellationTokenSource stopped = new();
    private readonly TaskCompletionSource begun = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Task running = Task.CompletedTask;

    /// <summary>Completes when the first record is stored.</summary>
    public static async Task<SteadyLoad> StartAsync(string bootstrap, string clientId, string topic, int partition)
    {
        var load = new SteadyLoad();
        load.running = load.RunAsync(ClientOptions.For(bootstrap) with { ClientId = clientId }, topic, partition);
        await await Task.WhenAny(load.begun.Task, load.running);
        return load;
    }

    public async ValueTask DisposeAsync()
    {
        await stopped.CancelAsync();
        await running;
        stopped.Dispose();
    }

    private async Task RunAsync(ClientOptions options, string topic, int partition)
    {
        await using KafkaClient client = KafkaClient.Create(options);
        await using var producer = new Producer(client);
        while (!stopped.IsCancellationRequested)
        {
            await producer.ProduceAsync(new ProducerRecord(topic, "value"u8.ToArray()) { Partition = partition });
            begun.TrySetResult();
        }
    }
}
