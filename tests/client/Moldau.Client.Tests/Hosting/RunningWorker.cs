using Moldau.Client.Consuming;
using Moldau.Client.Hosting;
using Moldau.Client.Hosting.Workers;
using Moldau.Client.Tests.Serialization;
using Moldau.Client.Tests.Simulated;

namespace Moldau.Client.Tests.Hosting;

/// <summary>Represents a worker of the group billing for the topic orders, which notes the calls of its handler.</summary>
internal sealed class RunningWorker : IAsyncDisposable
{
    private readonly CancellationTokenSource stopping = new();

    public RunningWorker(
        SimulatedCluster cluster,
        SimulatedWorkers workers,
        Func<ConsumedRecord<string, Order>, CancellationToken, Task> handle,
        Action<WorkerBuilder>? configure = null,
        int batchMax = 1
    )
    {
        RecordCall<string, Order> call = async (_, records, cancellation) =>
        {
            foreach (ConsumedRecord<string, Order> record in records)
            {
                Attempts.Add((record.Value.Number, cluster.Time.GetUtcNow()));
                await handle(record, cancellation);
            }

            Done.AddRange(records.Select(static record => record.Value.Number));
        };
        Running = workers.Start("orders", "billing", call, stopping.Token, configure, batchMax);
    }

    /// <summary>Gets the numbers of the orders for which the handler was called, and when.</summary>
    public List<(int Number, DateTimeOffset Time)> Attempts { get; } = [];

    /// <summary>Gets the numbers of the orders for which the handler has succeeded.</summary>
    public List<int> Done { get; } = [];

    public Task Running { get; }

    public Task StopAsync()
    {
        stopping.Cancel();
        return Running;
    }

    public async ValueTask DisposeAsync() => await StopAsync();
}
