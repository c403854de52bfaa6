using System.Runtime.InteropServices;
using Microsoft.Extensions.Logging;
using Moldau.Client;

namespace Moldau.Connect.Hosting;

/// <summary>Provides the whole program of a team's own worker.</summary>
/// <example>
/// <code>
/// return await ConnectHost.RunAsync(args, new ConnectPlugins().AddConnector("com.example.OrderSource", () => new OrderSource()));
/// </code>
/// </example>
public static class ConnectHost
{
    /// <summary>Runs a worker, which logs to the console, until the process gets SIGINT or SIGTERM.</summary>
    /// <param name="args">The path of the worker's properties, or nothing if variables have them all.</param>
    /// <param name="plugins">The classes that configurations can name.</param>
    /// <returns>The exit code: 0 after a signal, 1 if the cluster refuses the worker, and 2 for a wrong configuration.</returns>
    public static async Task<int> RunAsync(string[] args, ConnectPlugins plugins)
    {
        using var stop = new CancellationTokenSource();
        using PosixSignalRegistration interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, Stop),
            terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, Stop);
        using ILoggerFactory loggers = CreateLoggers();
        try
        {
            if (args.Length > 1)
                throw new ConnectException("the only argument is the file with the worker's properties");
            ConnectWorkerOptions options = new()
            {
                Properties = ConnectWorkerOptions.ReadProperties(args.FirstOrDefault()),
                Plugins = plugins,
                LoggerFactory = loggers,
            };
            await using ConnectWorker worker = await ConnectWorker.StartAsync(options, stop.Token);
            await worker.Completion.WaitAsync(stop.Token);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // The worker has stopped its tasks.
        }
        catch (Exception e) when (e is ConnectException or KafkaException)
        {
            await Console.Error.WriteLineAsync($"error: {e.Message}");
            return e is KafkaException ? 1 : 2;
        }

        return 0;

        // A second signal ends the process at once.
        void Stop(PosixSignalContext signal)
        {
            signal.Cancel = !stop.IsCancellationRequested;
            stop.Cancel();
        }
    }

    private static ILoggerFactory CreateLoggers() =>
        LoggerFactory.Create(static log =>
            log.SetMinimumLevel(LogLevel.Trace)
                .AddSimpleConsole(static format =>
                {
                    format.SingleLine = true;
                    format.UseUtcTimestamp = true;
                    format.TimestampFormat = "yyyy-MM-ddTHH:mm:ss.fffZ ";
                })
        );
}
