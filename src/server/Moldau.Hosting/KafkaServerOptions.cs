using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Moldau.ObjectStores;
using Moldau.Runtime.Files;

namespace Moldau.Hosting;

/// <summary>Represents the options of a <see cref="KafkaServer"/>.</summary>
public sealed record KafkaServerOptions
{
    /// <summary>
    /// Gets the folder for the data, which is created if it is absent. Several nodes have a folder each in it. Needed unless
    /// <see cref="Configuration"/> has <c>log.dirs</c>.
    /// </summary>
    public string? DataDirectory { get; init; }

    /// <summary>
    /// Gets the address of the first node as <c>host:port</c>; further nodes use the ports after it, and the first three also the port +
    /// 10000. With port 0, each node gets a free port. Default <c>127.0.0.1:9092</c>.
    /// </summary>
    public string Listen { get; init; } = "127.0.0.1:9092";

    /// <summary>Gets the number of nodes, from 1 to 9. Default 1.</summary>
    public int Nodes { get; init; } = 1;

    /// <summary>
    /// Gets configuration keys of Apache Kafka for all nodes, such as <c>num.partitions</c>. They override everything else.
    /// </summary>
    public IReadOnlyDictionary<string, string> Configuration { get; init; } = new Dictionary<string, string>();

    /// <summary>Gets the factory of the loggers of the nodes. Default: no logging.</summary>
    public ILoggerFactory LoggerFactory { get; init; } = NullLoggerFactory.Instance;

    /// <summary>
    /// Gets the kinds of object stores that <c>moldau.store</c> may name besides folders and HDFS: those of the packages
    /// Moldau.ObjectStores.S3 and Moldau.ObjectStores.Azure.
    /// </summary>
    public IReadOnlyList<IStoreProvider> StoreProviders { get; init; } = [];

    /// <summary>Gets a store that replaces the configured one, for benchmarks.</summary>
    internal IObjectStore? Store { get; init; }

    /// <summary>Gets other disks than those of the machine, for benchmarks.</summary>
    internal IFileSystem? Files { get; init; }
}
