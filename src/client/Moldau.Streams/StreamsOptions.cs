using System.Collections.ObjectModel;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;

namespace Moldau.Streams;

/// <summary>Defines what a failure may do to the results of an application (<c>processing.guarantee</c>).</summary>
public enum ProcessingGuarantee
{
    /// <summary>Output, state and input offsets are committed in one transaction. Readers of the output need read_committed.</summary>
    ExactlyOnce,

    /// <summary>There are no transactions. After a failure, records may be written and counted again.</summary>
    AtLeastOnce,
}

/// <summary>Represents the options of a <see cref="StreamsInstance"/>. The documentation names the keys of Kafka Streams.</summary>
public sealed record StreamsOptions
{
    private const long MemoryBytesMin = 64 * 1024;

    /// <summary>Gets what a failure may do to the results (<c>processing.guarantee</c>). Default exactly once.</summary>
    public ProcessingGuarantee Guarantee { get; init; }

    /// <summary>Gets the time between commits, after which readers see the output (<c>commit.interval.ms</c>). Default 100 ms.</summary>
    public TimeSpan CommitInterval { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <summary>Gets how many tasks the instance processes at the same time (<c>num.stream.threads</c>). Default 1.</summary>
    public int Threads { get; init; } = 1;

    /// <summary>Gets how many other instances keep a copy of the state of each task (<c>num.standby.replicas</c>). Default 0.</summary>
    public int Standbys { get; init; }

    /// <summary>
    /// Gets where the stores are kept (<c>state.dir</c>). Default null: the directory <c>moldau-streams</c> in the local application data of
    /// the user.
    /// </summary>
    public StateStorage? Storage { get; init; }

    /// <summary>
    /// Gets the memory for all stores of the instance together: caches, uncommitted writes and output, and writes that are not on the disk
    /// yet. The buffers of consumers and producers are not part of it. Default 128 MiB.
    /// </summary>
    public long MemoryBytes { get; init; } = 128 << 20;

    /// <summary>
    /// Gets whether aggregates pass on only the last update of a key between two commits. Otherwise they pass on each one, as with
    /// <c>statestore.cache.max.bytes=0</c>. Default true.
    /// </summary>
    public bool CombineUpdates { get; init; } = true;

    /// <summary>Gets how long the state of a task stays on the disk after it has moved away (<c>state.cleanup.delay.ms</c>). Default 10 minutes.</summary>
    public TimeSpan UnusedStateAge { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>
    /// Gets where this instance answers queries, such as its URL (<c>application.server</c>). The others get it in
    /// <see cref="KeyLocation.Endpoint"/>. Default none.
    /// </summary>
    public string? Endpoint { get; init; }

    /// <summary>Gets the replicas of new internal topics (<c>replication.factor</c>). Default -1: the default of the brokers.</summary>
    public short ReplicationFactor { get; init; } = -1;

    /// <summary>
    /// Gets configs for all internal topics, such as <c>min.insync.replicas</c> or <c>max.message.bytes</c> (<c>topic.</c> prefix). They are
    /// also applied to existing ones. Those that decide which records are deleted cannot be set.
    /// </summary>
    public IReadOnlyDictionary<string, string> TopicConfigs { get; init; } = ReadOnlyDictionary<string, string>.Empty;

    /// <summary>
    /// Gets input records that are reported and not processed, such as one that a <see cref="ProcessingException"/> names. Unlike a moved offset,
    /// this skips none of the records before it. Default none.
    /// </summary>
    public IReadOnlyCollection<RecordPosition> Skip { get; init; } = [];

    /// <summary>
    /// Gets how long a stop waits for asynchronous calls and the last commit. Work that is not committed by then is repeated. Default 15 s.
    /// </summary>
    public TimeSpan StopTimeout { get; init; } = TimeSpan.FromSeconds(15);

    /// <summary>
    /// Gets a function that changes the options of the consumers, such as the session timeout (20 s) or the offset reset (earliest). Group,
    /// protocol, assignors, isolation level and automatic commits cannot be changed. With a <see cref="ConsumerOptions.GroupInstanceId"/> an
    /// instance that stops keeps its tasks for the session timeout.
    /// </summary>
    public Func<ConsumerOptions, ConsumerOptions> Consumer { get; init; } = static options => options;

    /// <summary>
    /// Gets a function that changes the options of the producers, such as the compression or the transaction timeout (15 s). Transactional id,
    /// acks, idempotence and partitioner cannot be changed.
    /// </summary>
    public Func<ProducerOptions, ProducerOptions> Producer { get; init; } = static options => options;

    /// <summary>Gets the wall clock of timers and idle windows. Default null: that of the client, which commits and timeouts always use.</summary>
    public TimeProvider? Clock { get; init; }

    /// <summary>Gets the factory of the logger, whose category is <c>Moldau.Streams</c>. Default: no logging.</summary>
    public ILoggerFactory LoggerFactory { get; init; } = NullLoggerFactory.Instance;

    internal void Check()
    {
        if (!Enum.IsDefined(Guarantee))
            throw new ArgumentOutOfRangeException(nameof(Guarantee), Guarantee, "is neither ExactlyOnce nor AtLeastOnce");
        ArgumentOutOfRangeException.ThrowIfLessThan(CommitInterval, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfLessThan(Threads, 1);
        ArgumentOutOfRangeException.ThrowIfNegative(Standbys);
        ArgumentOutOfRangeException.ThrowIfLessThan(MemoryBytes, MemoryBytesMin);
        ArgumentOutOfRangeException.ThrowIfLessThan(UnusedStateAge, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfLessThan(StopTimeout, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(StopTimeout, TimeSpan.FromDays(1));
        if (
            TopicConfigs.Keys.FirstOrDefault(static key =>
                key is "cleanup.policy" or "retention.ms" or "retention.bytes" or "message.timestamp.type"
            ) is
            { } own
        )
            throw new ArgumentException($"{own} cannot be set for internal topics, because the state depends on it", nameof(TopicConfigs));
        if (ReplicationFactor is 0 or < -1)
            throw new ArgumentOutOfRangeException(nameof(ReplicationFactor), ReplicationFactor, "must be positive, or -1 for the default");
    }
}
