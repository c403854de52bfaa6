using Aspire.Hosting.ApplicationModel;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Moldau.Aspire.Hosting;

/// <summary>Deletes the temporary data of a node when the AppHost has stopped, and not when the node is restarted.</summary>
internal sealed class TemporaryData(MoldauResource node, ILogger<TemporaryData> logger) : IHostedLifecycleService
{
    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken)
    {
        try
        {
            if (Directory.Exists(node.TemporaryDirectory))
                Directory.Delete(node.TemporaryDirectory, recursive: true);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            logger.DataNotDeleted(node.TemporaryDirectory, e.Message);
        }

        return Task.CompletedTask;
    }
}
