using Microsoft.Extensions.Hosting;

namespace Moldau.Streams.Hosting;

/// <summary>Runs an instance while the host does. Its failure stops the host, by default.</summary>
internal sealed class StreamsService(StreamsInstance instance) : BackgroundService
{
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        try
        {
            await instance.RunAsync(stoppingToken);
        }
        catch (Exception)
        {
            // If the application catches or ignores the exception, a supervisor must still not see a regular end.
            if (Environment.ExitCode == 0)
                Environment.ExitCode = 1;
            throw;
        }
    }
}
