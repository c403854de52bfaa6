using Moldau.Client.Serialization;

namespace Moldau.Testing;

/// <summary>Represents the options of a <see cref="SimulatedKafka"/>. All times are simulated.</summary>
public sealed record SimulatedKafkaOptions
{
    /// <summary>Gets the number of nodes, from 1 to 5. Default 3.</summary>
    public int Nodes { get; init; } = 3;

    /// <summary>Gets whether the cluster has an object store for tiered topics, which answers within 50 ms. Default false.</summary>
    public bool HasStore { get; init; }

    /// <summary>
    /// Gets configuration keys of Apache Kafka for all nodes, such as <c>num.partitions</c>. They override everything else.
    /// </summary>
    public IReadOnlyDictionary<string, string> Configuration { get; init; } = new Dictionary<string, string>();

    /// <summary>
    /// Gets the names and passwords of the users. With any, clients at <see cref="SimulatedKafka.BootstrapServers"/> have to log in with SASL: PLAIN,
    /// SCRAM-SHA-256 or SCRAM-SHA-512. Default: none.
    /// </summary>
    public IReadOnlyDictionary<string, string> Users { get; init; } = new Dictionary<string, string>();

    /// <summary>
    /// Gets the serializers of <see cref="SimulatedKafka.ProduceAsync{T}(string, string?, T)"/> and
    /// <see cref="SimulatedKafka.NextAsync{T}(string)"/>. Default: those of the client, and JSON for all other types.
    /// </summary>
    public SerdeSet Serdes { get; init; } = TestKafkaOptions.AnyJson;

    /// <summary>Gets how long a call waits for what it was asked for before it throws. Default 5 minutes.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>Gets how long a test may take. One that still runs then fails, with the methods that wait. Default 6 hours.</summary>
    public TimeSpan TimeLimit { get; init; } = TimeSpan.FromHours(6);

    /// <summary>Gets whether connections break now and then, as the seed decides. Default true.</summary>
    public bool LosesConnections { get; init; } = true;

    /// <summary>
    /// Gets whether each seed is played twice, and the test fails if the two runs differ: then its code uses something that the seed does
    /// not decide. The message shows the first difference. Default false.
    /// </summary>
    public bool PlaysTwice { get; init; }

    /// <summary>
    /// Gets the action that receives a line for each message, disk operation, fault and log entry. Default: none. Use it with a single
    /// seed.
    /// </summary>
    public Action<string>? Trace { get; init; }
}
