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

    /// <summary>
    /// Delivers scheduled records by <see cref="TestKafka.Clock"/> until the cluster is disposed, as <c>ScheduleSourceConnector</c> does.
    /// <see cref="TestKafka.AdvanceAsync"/> then returns when the records that have become due are in their topics.
    /// </summary>
    /// <param name="kafka">The cluster.</param>
    /// <param name="topic">The topic of schedules, which is created if it does not exist. Its dead letters go to <c>dlq.TOPIC</c>.</param>
    /// <param name="targets">The topics to which schedules may write.</param>
    /// <exception cref="ArgumentException">There is no target, or the topic of schedules is one.</exception>
    public static async Task StartSchedulerAsync(this TestKafka kafka, string topic, params IEnumerable<string> targets)
    {
        var delivery = new ScheduleDelivery(kafka.ClientOptions with { ClientId = "scheduler" }, kafka.Clock, topic, targets);
        try
        {
            await delivery.StartAsync(kafka.Timeout);
        }
        catch
        {
            await delivery.DisposeAsync();
            throw;
        }

        kafka.Add(delivery);
    }
}
