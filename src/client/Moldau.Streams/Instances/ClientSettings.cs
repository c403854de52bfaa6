using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Client.Groups;
using Moldau.Client.Producing;
using Moldau.Protocol.Compression;

namespace Moldau.Streams.Instances;

/// <summary>Holds the options of the consumers and producers of an instance.</summary>
internal sealed class ClientSettings
{
    // A response stays in memory until its last partition is read, in a pooled array whose size is a power of two. This fits into 1 MiB.
    private const int FetchBytesMax = 1000 * 1024;

    // A commit waits for all deliveries, so a thread gains nothing from being further ahead of the brokers.
    private const int ProducerBufferBytes = 4 << 20;

    private readonly string applicationId;
    private readonly StreamsOptions options;
    private readonly ProducerOptions producer;

    /// <exception cref="ArgumentException">The application changes an option on which the guarantees depend.</exception>
    public ClientSettings(string applicationId, StreamsOptions options)
    {
        (this.applicationId, this.options) = (applicationId, options);
        var consumer = new ConsumerOptions
        {
            GroupId = applicationId,
            AutoCommit = false,
            IsolationLevel = IsolationLevel.ReadCommitted,
            OffsetReset = OffsetReset.Earliest,
            FetchBytesMax = FetchBytesMax,
            SessionTimeout = TimeSpan.FromSeconds(20),
            HeartbeatInterval = TimeSpan.FromSeconds(2),
            Assignors = [],
        };
        Consumer = options.Consumer(consumer);
        if (FixedOf(Consumer) != FixedOf(consumer))
            throw new ArgumentException(
                "StreamsOptions.Consumer must keep GroupId, GroupProtocol, Assignors, IsolationLevel, AutoCommit and CommitStart, on which stream processing depends",
                nameof(options)
            );
        // The transaction of an instance that has died ends before its session does, and does not delay its successors.
        producer = options.Producer(
            new ProducerOptions
            {
                TransactionTimeout = TimeSpan.FromSeconds(15),
                BufferBytes = ProducerBufferBytes,
                CloseTimeout = TimeSpan.FromSeconds(5),
            }
        );
        if (producer is not { TransactionalId: null, Acks: Acks.All, Idempotence: true, Partitioner: null })
            throw new ArgumentException(
                "StreamsOptions.Producer must keep TransactionalId, Acks, Idempotence and Partitioner, on which stream processing depends",
                nameof(options)
            );
        if (options.Guarantee == ProcessingGuarantee.ExactlyOnce && options.CommitInterval >= producer.TransactionTimeout)
            throw new ArgumentException(
                $"CommitInterval must be shorter than the TransactionTimeout of StreamsOptions.Producer, which is {producer.TransactionTimeout}",
                nameof(options)
            );
    }

    /// <summary>Gets the options as the application has left them.</summary>
    public ConsumerOptions Consumer { get; }

    /// <summary>Gets the options of a consumer without a group.</summary>
    public ConsumerOptions Reader =>
        Consumer with
        {
            GroupId = null,
            GroupInstanceId = null,
            OffsetReset = OffsetReset.None,
            AllowTopicCreation = false,
            Interceptors = [],
        };

    /// <summary>Returns the size of the largest record that the producers can send to a topic.</summary>
    /// <param name="batchBytesMax">Its <c>max.message.bytes</c>; null if that is unknown. It applies to compressed batches.</param>
    public int RecordBytesMax(long? batchBytesMax)
    {
        const int BatchHeaderBytes = 61;
        long ofTopic = producer.Compression == CompressionType.None && batchBytesMax is { } bytes ? bytes - BatchHeaderBytes : int.MaxValue;
        return (int)Math.Min(Math.Min(producer.RequestBytesMax, producer.BufferBytes), ofTopic);
    }

    /// <summary>
    /// Returns the options of a member. It is static, with a name that is kept with the state: after a crash the next process replaces it at
    /// once, and not after the session timeout.
    /// </summary>
    public ConsumerOptions MemberOf(Guid instance, int thread, IPartitionAssignor assignor) =>
        Consumer with
        {
            GroupInstanceId = $"{Consumer.GroupInstanceId ?? $"{instance}"}-{thread}",
            Assignors = [assignor],
            AllowTopicCreation = false,
        };

    /// <summary>Returns the options of a producer. After a crash, the next one with this id aborts the open transaction.</summary>
    public ProducerOptions ProducerOf(Guid instance, int thread) =>
        options.Guarantee == ProcessingGuarantee.ExactlyOnce
            ? producer with
            {
                TransactionalId = $"{applicationId}-{instance}-{thread}",
            }
            : producer;

    private static (string?, GroupProtocol, int, IsolationLevel, bool, bool) FixedOf(ConsumerOptions of) =>
        (of.GroupId, of.GroupProtocol, of.Assignors.Count, of.IsolationLevel, of.AutoCommit, of.CommitStart);
}
