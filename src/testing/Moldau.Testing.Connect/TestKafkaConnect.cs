using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Connect;
using Moldau.Connect.Hosting;

namespace Moldau.Testing;

/// <summary>Adds Kafka Connect to a <see cref="TestKafka"/>.</summary>
public static class TestKafkaConnect
{
    /// <summary>Starts a worker. Several workers of one cluster share their connectors, unless they get different values of <c>group.id</c>.</summary>
    /// <param name="kafka">The cluster.</param>
    /// <param name="plugins">The classes that configurations can name.</param>
    /// <param name="properties">Worker properties. By default, tasks commit their offsets every 100 ms.</param>
    /// <param name="loggers">The log of the worker and its plug-ins.</param>
    /// <exception cref="Moldau.Connect.Configuration.ConfigException">A property is invalid.</exception>
    public static async Task<TestConnect> StartConnectAsync(
        this TestKafka kafka,
        ConnectPlugins plugins,
        IReadOnlyDictionary<string, string>? properties = null,
        ILoggerFactory? loggers = null
    )
    {
        Dictionary<string, string> all = new()
        {
            ["bootstrap.servers"] = kafka.BootstrapServers,
            ["group.id"] = "connect",
            ["rest.port"] = "0",
            ["heartbeat.interval.ms"] = "200",
            ["retry.backoff.ms"] = "10",
            // A debugger or a busy machine must not make the worker stop its tasks.
            ["session.timeout.ms"] = "60000",
            ["offset.flush.interval.ms"] = "100",
            ["offset.storage.partitions"] = "1",
            ["status.storage.partitions"] = "1",
        };
        foreach ((string key, string value) in properties ?? new Dictionary<string, string>())
            all[key] = value;
        ConnectWorkerOptions options = new()
        {
            Properties = all,
            Plugins = plugins,
            LoggerFactory = loggers ?? NullLoggerFactory.Instance,
        };
        return new TestConnect(await ConnectWorker.StartAsync(options), kafka);
    }
}
