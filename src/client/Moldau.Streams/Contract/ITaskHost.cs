using System.Net.Sockets;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Protocol;

namespace Moldau.Streams.Contract;

/// <summary>Gives a task its stores and takes its output. Called on the thread of the task, from within its methods.</summary>
internal interface ITaskHost
{
    /// <summary>Returns the restored store of this task's partition. Called once for each store, while the task is created.</summary>
    IOrderedStore OpenStore(StoreDescription store);

    /// <summary>Returns a global store, which has all partitions of its topic. Tasks only call <see cref="IOrderedReader.TryGet"/>.</summary>
    IOrderedReader OpenGlobalStore(StoreDescription store);

    /// <summary>Returns the number of partitions of a source, repartition or sink topic. Called while the task is created.</summary>
    int PartitionCount(string topic);

    /// <summary>Returns the size of the largest record that a topic takes, as <see cref="Formats.RecordSize"/> counts it.</summary>
    int RecordBytesMax(string topic);

    /// <summary>Tells that the windows of a store before a time have expired. After the commit their changelog records may be deleted.</summary>
    void Expire(StoreDescription store, long beforeMs);

    /// <summary>
    /// Takes a record for a sink, repartition, changelog or dead-letter topic. Its bytes and headers are valid during the call only. The
    /// partition is set as Kafka Streams chooses it; it is null for records without a key, for dead letters and for chosen topics.
    /// </summary>
    /// <param name="record">The record.</param>
    /// <param name="changelogOf">The store, if this is a record of its changelog.</param>
    void Send(in ProducerRecord record, StoreDescription? changelogOf);

    /// <summary>Takes a call, which the shell runs and then passes to <see cref="IStreamTask.Complete"/>. The task bounds their number.</summary>
    void Start(AsyncCall call);

    /// <summary>Tells of a record that was dropped or is suspicious. Called for each one, so the shell limits what it logs.</summary>
    void Report(in Incident incident);

    /// <summary>Called before an input record is processed; the result is disposed after it. For traces; may return null.</summary>
    IDisposable? BeginRecord(in ConsumedRecord record);
}

internal enum IncidentKind
{
    /// <summary>A record was dropped because its window had closed.</summary>
    Late,

    /// <summary>A record was dropped because the operator needs a key or a value, and it had none.</summary>
    NullKeyOrValue,

    /// <summary>A record was dropped because its time is negative.</summary>
    InvalidTime,

    /// <summary>A record was processed with the time of its partition, because its own is too far ahead of when it was written.</summary>
    FutureTime,

    /// <summary>A key is in another partition than Java's partitioner chooses. It was processed, but joins and queries may miss it.</summary>
    WrongPartition,

    /// <summary>A record has failed, and was sent to the topic for dead letters.</summary>
    DeadLetter,

    /// <summary>An asynchronous call has failed, and is repeated.</summary>
    CallRetried,

    /// <summary>A record was not processed, because the options name it.</summary>
    Skipped,

    /// <summary>A record is older than the rows of its key. An inner join has taken a later row, and a left join none.</summary>
    OlderThanRow,

    /// <summary>Retention or a truncation has removed input records before they were read.</summary>
    Deleted,

    /// <summary>Compaction has removed input records before they were read, and results may depend on them.</summary>
    Compacted,

    /// <summary>A row has reached its table after a later record had found none.</summary>
    LateRow,

    /// <summary>A record has replaced a newer row of a table behind a repartition.</summary>
    ReplacedNewerRow,
}

/// <summary>Describes what happened to a record. Has neither its key nor its value.</summary>
/// <param name="Kind">What happened.</param>
/// <param name="Operator">The name of the operator.</param>
/// <param name="Partition">The partition of the input record; the default if there is none, as for timers.</param>
/// <param name="Offset">Its offset, or -1.</param>
/// <param name="ExpectedPartition">For <see cref="IncidentKind.WrongPartition"/>, where the key belongs.</param>
/// <param name="Exception">For <see cref="IncidentKind.DeadLetter"/>, the failure.</param>
internal readonly record struct Incident(
    IncidentKind Kind,
    string Operator,
    TopicPartition Partition,
    long Offset,
    int ExpectedPartition = -1,
    Exception? Exception = null
);

/// <summary>
/// Thrown by a task or a query when the serializer of a store must first ask its schema registry, once for each schema. The shell awaits
/// <see cref="Ready"/>, which throws if the registry fails. Then it repeats the query, or aborts and creates the task again.
/// </summary>
internal sealed class SerdeNotReadyException(string topic, Task ready) : Exception($"the serializer for '{topic}' is waiting for a schema")
{
    public Task Ready { get; } = ready;

    /// <summary>Returns whether an exception of a serializer means that its registry was not reached.</summary>
    public static bool IsOutage(Exception? failure) =>
        failure is HttpRequestException or IOException or SocketException or TimeoutException or OperationCanceledException;
}
