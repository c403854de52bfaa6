using Microsoft.Extensions.Hosting;

namespace Moldau.Client.Hosting;

/// <summary>
/// Delivers buffered records when all services of the host have stopped, because they may send until then, and within the time that the host
/// has left.
/// </summary>
internal sealed class KafkaClosing(KafkaSource source) : IHostedLifecycleService
{
    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => source.CloseAsync(cancellationToken);
}
