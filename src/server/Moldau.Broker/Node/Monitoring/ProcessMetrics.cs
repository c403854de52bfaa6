using System.Diagnostics;
using System.Globalization;
using System.Reflection;
using Moldau.Broker.Configuration;
using Moldau.Broker.Metrics;
using static Moldau.Broker.Metrics.MetricFamily;

namespace Moldau.Broker.Node.Monitoring;

/// <summary>Measures the process: what every Prometheus client exports, and how far the node is in its life.</summary>
internal static class ProcessMetrics
{
    private const string Server = "kafka.server.KafkaServer.",
        OwnStatistics = "/proc/self/io",
        OwnDescriptors = "/proc/self/fd";

    /// <summary>Returns the metrics.</summary>
    /// <param name="options">The node's configuration.</param>
    /// <param name="roles">The node's roles.</param>
    /// <param name="state">Returns how far the node is.</param>
    public static IEnumerable<MetricFamily> Create(NodeOptions options, NodeRoles roles, Func<NodeState> state) =>
        [
            Gauge("moldau.node.info", "1", "Always 1; the labels describe the node.", sink => AddInfo(sink, options, roles)),
            Gauge($"{Server}BrokerState", "1", "State of the node: 1 starting, 3 running, 7 stopping.", () => (int)state()),
            // Sums, but gauges for Kafka and so in existing dashboards.
            Gauge($"{Server}linux_disk_read_bytes", "By", "Bytes that the process has read from disks since its start.", static () =>
                DiskBytes("read_bytes")
            ),
            Gauge($"{Server}linux_disk_write_bytes", "By", "Bytes that the process has written to disks since its start.", static () =>
                DiskBytes("write_bytes")
            ),
            Counter("process.cpu.seconds", "s", "CPU time of the process.", static () =>
                OfProcess(static process => process.TotalProcessorTime.TotalSeconds)
            ),
            Gauge("process.resident_memory_bytes", "By", "Memory of the process that is in RAM.", static () => Environment.WorkingSet),
            Gauge("process.start_time_seconds", "s", "Start of the process, since the Unix epoch.", static () =>
                OfProcess(static process => new DateTimeOffset(process.StartTime).ToUnixTimeMilliseconds() / 1000.0)
            ),
            Gauge("process.open_fds", "{file}", "Open file descriptors.", static () => OpenDescriptors()),
            Gauge("dotnet.gc.heap_bytes", "By", "Size of the managed heap.", static () => GC.GetTotalMemory(forceFullCollection: false)),
            Counter("dotnet.gc.pause_seconds", "s", "Time for which garbage collections have stopped the process.", static () =>
                GC.GetTotalPauseDuration().TotalSeconds
            ),
        ];

    /// <summary>Returns the number of open file descriptors of the process; null on other systems than Linux.</summary>
    public static int? OpenDescriptors() =>
        Directory.Exists(OwnDescriptors) ? Directory.EnumerateFileSystemEntries(OwnDescriptors).Count() : null;

    /// <summary>Gets the release.</summary>
    public static string Version =>
        typeof(ProcessMetrics).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion ?? "";

    private static void AddInfo(MetricSink sink, NodeOptions options, NodeRoles roles)
    {
        string names =
            roles.IsBrokerAlone ? "broker"
            : roles.IsControllerAlone ? "controller"
            : "broker,controller";
        sink.Add(1, [new("node_id", options.NodeId.ToString(CultureInfo.InvariantCulture)), new("roles", names), new("version", Version)]);
    }

    private static double? OfProcess(Func<Process, double> value)
    {
        using var process = Process.GetCurrentProcess();
        return value(process);
    }

    // Only Linux has the file.
    private static double? DiskBytes(string key)
    {
        if (!File.Exists(OwnStatistics))
            return null;
        string? found = File.ReadLines(OwnStatistics).FirstOrDefault(line => line.StartsWith($"{key}: ", StringComparison.Ordinal));
        return found is null ? null : double.Parse(found.AsSpan(key.Length + 2), CultureInfo.InvariantCulture);
    }
}
