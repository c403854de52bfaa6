using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Client.Serialization;
using Moldau.ObjectStores;

namespace Moldau.Testing;

/// <summary>Represents the options of a <see cref="TestKafka"/>.</summary>
public sealed record TestKafkaOptions
{
    /// <summary>The value of <see cref="Store"/> for a store in memory, which disappears with the test.</summary>
    public const string MemoryStore = "memory://store";

    // The names of properties are written as they are, and read in any case.
    internal static readonly SerdeSet AnyJson = SerdeSet.Default.WithJson(
        new JsonSerializerOptions { PropertyNameCaseInsensitive = true, TypeInfoResolver = new DefaultJsonTypeInfoResolver() }
    );

    /// <summary>Gets the number of nodes, from 1 to 5. Default 1.</summary>
    public int Nodes { get; init; } = 1;

    /// <summary>Gets whether the cluster has a schema registry, at <see cref="TestKafka.SchemaRegistryUrl"/>. Default false.</summary>
    public bool SchemaRegistry { get; init; }

    /// <summary>
    /// Gets whether clients at <see cref="TestKafka.BootstrapServers"/> have to use TLS. <see cref="TestKafka.Security"/> trusts the certificate.
    /// Default false.
    /// </summary>
    public bool Tls { get; init; }

    /// <summary>
    /// Gets the names and passwords of the users. With any, clients at <see cref="TestKafka.BootstrapServers"/> have to log in with SASL: PLAIN,
    /// SCRAM-SHA-256 or SCRAM-SHA-512. Default: none.
    /// </summary>
    public IReadOnlyDictionary<string, string> Users { get; init; } = new Dictionary<string, string>();

    /// <summary>
    /// Gets the folder for the data, which stays there for the next start. Default: the data is in memory and disappears with the test.
    /// </summary>
    public string? DataDirectory { get; init; }

    /// <summary>
    /// Gets the object store for tiered topics: <see cref="MemoryStore"/>, a folder that exists, or a URL. Default: none.
    /// </summary>
    public string? Store { get; init; }

    /// <summary>Gets the providers that a <see cref="Store"/> in S3 or Azure needs.</summary>
    public IReadOnlyList<IStoreProvider> StoreProviders { get; init; } = [];

    /// <summary>
    /// Gets configuration keys of Apache Kafka for all nodes, such as <c>num.partitions</c>. They override everything else.
    /// </summary>
    public IReadOnlyDictionary<string, string> Configuration { get; init; } = new Dictionary<string, string>();

    /// <summary>
    /// Gets files and folders of <c>moldau apply</c>, whose resources the cluster has from its start. Replication factors are reduced to
    /// the number of nodes. What needs an authorizer, a registry, an object store or a secret that is not there is logged and left out, and so
    /// are tables.
    /// </summary>
    public IReadOnlyList<string> Resources { get; init; } = [];

    /// <summary>
    /// Gets the serializers of <see cref="TestKafka.ProduceAsync{T}(string, string?, T)"/> and
    /// <see cref="TestKafka.NextAsync{T}(string)"/>. Default: those of the client, and JSON for all other types.
    /// </summary>
    public SerdeSet Serdes { get; init; } = AnyJson;

    /// <summary>Gets how long a call waits for what it was asked for, in real time, before it throws. Default 30 s.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>Gets how long a node may take to start. Default 30 s: in the first start of a process, .NET compiles the broker.</summary>
    public TimeSpan StartTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>Gets the factory of the loggers of the nodes. Default: no logging.</summary>
    public ILoggerFactory LoggerFactory { get; init; } = NullLoggerFactory.Instance;
}
