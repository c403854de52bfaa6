using Moldau.Client.Waiting;
using Moldau.Protocol;
using Moldau.Protocol.Compression;

namespace Moldau.Client.Producing;

/// <summary>Defines when a record counts as delivered. The values are those of the Kafka protocol.</summary>
public enum Acks : short
{
    /// <summary>When it was passed to the network. Losses are not detected.</summary>
    None = 0,

    /// <summary>When the leader has written it.</summary>
    Leader = 1,

    /// <summary>When all in-sync replicas have written it, with the durability for which the broker is configured.</summary>
    All = -1,
}

/// <summary>Represents the options of a <see cref="Producer"/>. Names and defaults follow Kafka's producer configuration.</summary>
/// <remarks><inheritdoc cref="ClientOptions" path="/remarks"/></remarks>
public sealed record ProducerOptions
{
    /// <summary>Gets when a record counts as delivered (<c>acks</c>). Default all.</summary>
    public Acks Acks { get; init; } = Acks.All;

    /// <summary>
    /// Gets whether retries cannot duplicate or reorder records (<c>enable.idempotence</c>). Has no effect unless <see cref="Acks"/> is
    /// all. Default true.
    /// </summary>
    public bool Idempotence { get; init; } = true;

    /// <summary>
    /// Gets the name under which the producer writes transactions (<c>transactional.id</c>); null for a producer without transactions. Each
    /// instance of a service needs a name of its own, and keeps it over restarts: a producer that starts aborts the open transaction of the
    /// previous one with the same name, and excludes it.
    /// </summary>
    public string? TransactionalId { get; init; }

    /// <summary>
    /// Gets how long a transaction can be open before its coordinator aborts it (<c>transaction.timeout.ms</c>), up to
    /// <c>transaction.max.timeout.ms</c> of the broker. Default 60 s.
    /// </summary>
    public TimeSpan TransactionTimeout
    {
        get;
        init => field = TimeLimit.Positive(value);
    } = TimeSpan.FromSeconds(60);

    /// <summary>Gets the compression of batches (<c>compression.type</c>). Default none.</summary>
    public CompressionType Compression { get; init; } = CompressionType.None;

    /// <summary>Gets the compression level; null for the default of the codec.</summary>
    public int? CompressionLevel { get; init; }

    /// <summary>Gets how long a batch waits for more records (<c>linger.ms</c>). Default 5 ms.</summary>
    public TimeSpan Linger
    {
        get;
        init => field = TimeLimit.Of(value);
    } = TimeSpan.FromMilliseconds(5);

    /// <summary>
    /// Gets the size at which a batch is sent without waiting (<c>batch.size</c>). Default 16 KiB. While the brokers are busy, uncompressed batches
    /// grow up to 16 times this size and at most to 1 MiB, except with <see cref="Acks.None"/>.
    /// </summary>
    public int BatchBytes { get; init; } = 16 * 1024;

    /// <summary>Gets the size limit of requests and of records (<c>max.request.size</c>). Default 1 MiB.</summary>
    public int RequestBytesMax { get; init; } = 1024 * 1024;

    /// <summary>Gets the size to which a full batch may grow while it waits for the sender.</summary>
    internal int GrownBatchBytes =>
        (int)Math.Max(BatchBytes, Math.Min((long)BatchBytes * Limits.BatchGrowth, Math.Min(RequestBytesMax, Limits.GrownBatchBytesMax)));

    /// <summary>
    /// Gets the memory for records that are not delivered yet (<c>buffer.memory</c>). While it is full, calls wait. Default 32 MiB.
    /// </summary>
    public long BufferBytes { get; init; } = 32 * 1024 * 1024;

    /// <summary>Gets how long a call waits for metadata or free memory (<c>max.block.ms</c>). Default 60 s.</summary>
    public TimeSpan BlockTimeout
    {
        get;
        init => field = TimeLimit.Of(value);
    } = TimeSpan.FromSeconds(60);

    /// <summary>Gets the time from the call until an undelivered record fails (<c>delivery.timeout.ms</c>). Default 2 minutes.</summary>
    public TimeSpan DeliveryTimeout
    {
        get;
        init => field = TimeLimit.Of(value);
    } = TimeSpan.FromMinutes(2);

    /// <summary>
    /// Gets the timeout of produce requests, which also limits how long the broker waits for replicas (<c>request.timeout.ms</c>). Default
    /// 30 s.
    /// </summary>
    public TimeSpan RequestTimeout
    {
        get;
        init => field = TimeLimit.Of(value);
    } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// Gets the number of requests in flight to one broker, from 1 to 5 (<c>max.in.flight.requests.per.connection</c>). Without
    /// idempotence, retries can reorder records unless it is 1. Default 5.
    /// </summary>
    public int InFlightMax { get; init; } = Limits.ProduceRequestsInFlight;

    /// <summary>
    /// Gets how long <see cref="Producer.DisposeAsync"/> waits without any delivery before it fails the remaining records. Default 15 s:
    /// the other replicas take over from a crashed broker within 9 s (<c>broker.session.timeout.ms</c>), and a .NET host stops its services
    /// within 30 s.
    /// </summary>
    public TimeSpan CloseTimeout
    {
        get;
        init => field = TimeLimit.Of(value);
    } = TimeSpan.FromSeconds(15);

    /// <summary>
    /// Gets whether <see cref="Producer.FlushAsync"/> and closing throw if records have failed whose call or <see cref="Delivery"/>
    /// nobody has awaited. Default true. Set it to false if the program awaits its deliveries only afterwards, or may lose records.
    /// </summary>
    public bool ThrowOnUnobservedFailures { get; init; } = true;

    /// <summary>
    /// Gets whether records carry the trace context in their headers (<c>traceparent</c>, <c>tracestate</c> and <c>baggage</c>, as defined by
    /// W3C): that of their own activity, or of <see cref="System.Diagnostics.Activity.Current"/> if no listener samples them. It replaces the
    /// context that a record has. Default false.
    /// </summary>
    public bool TraceHeaders { get; init; }

    /// <summary>
    /// Gets what chooses the partitions of records (<c>partitioner.class</c>). Default null: the producer, by the hash of the key as Java's
    /// client does. <see cref="LibrdkafkaPartitioner"/> chooses as Confluent.Kafka does.
    /// </summary>
    public IPartitioner? Partitioner { get; init; }

    /// <summary>Gets the rack of the producer, for <see cref="RackAware"/> (<c>client.rack</c>). Default none.</summary>
    public string? Rack { get; init; }

    /// <summary>
    /// Gets whether records without a key go to partitions whose leader is in <see cref="Rack"/>, as long as there are any
    /// (<c>partitioner.rack.aware</c>, KIP-1123). The partitions fill evenly only if each rack has producers. Default false.
    /// </summary>
    public bool RackAware { get; init; }

    /// <summary>Gets what sees the records and their results, in this order (<c>interceptor.classes</c>). Default none.</summary>
    public IReadOnlyList<IProducerInterceptor> Interceptors { get; init; } = [];

    /// <summary>Gets whether a failed batch makes all later ones of its partition fail, so that the log has no hole.</summary>
    internal bool StopsAtFailure { get; init; }

    /// <summary>Gets whether a broker with <c>auto.create.topics.enable</c> may create the topic of a record.</summary>
    internal bool AllowTopicCreation { get; init; } = true;

    /// <summary>Gets the properties that <see cref="KafkaProperties"/> has not applied, for a warning; null if there are none.</summary>
    internal string? IgnoredProperties { get; init; }

    internal bool IsIdempotent => Idempotence && Acks == Acks.All;

    /// <summary>Returns the exception for a record that is too large to be sent; otherwise null.</summary>
    internal KafkaException? TooLarge(int bytes)
    {
        if (bytes > RequestBytesMax)
            return new KafkaException(
                ErrorCode.MessageTooLarge,
                $"a record of {bytes} bytes is larger than {nameof(RequestBytesMax)} (max.request.size), which is {RequestBytesMax}"
            );
        if (bytes > BufferBytes)
            return new KafkaException(
                ErrorCode.MessageTooLarge,
                $"a record of {bytes} bytes is larger than {nameof(BufferBytes)} (buffer.memory), which is {BufferBytes}"
            );
        return null;
    }

    internal void Check()
    {
        if (CompressionLevel is { } level && !CompressionLevels.IsValid(Compression, level))
            throw new ArgumentOutOfRangeException(nameof(CompressionLevel), level, $"{Compression} does not support this level");
        ArgumentOutOfRangeException.ThrowIfLessThan(InFlightMax, 1, nameof(InFlightMax));
        ArgumentOutOfRangeException.ThrowIfGreaterThan(InFlightMax, Limits.ProduceRequestsInFlight, nameof(InFlightMax));
        ArgumentOutOfRangeException.ThrowIfLessThan(RequestBytesMax, 1, nameof(RequestBytesMax));
        ArgumentOutOfRangeException.ThrowIfLessThan(BufferBytes, 1, nameof(BufferBytes));
        if (RackAware && string.IsNullOrWhiteSpace(Rack))
            throw new ArgumentException(
                $"{nameof(RackAware)} (partitioner.rack.aware) requires {nameof(Rack)} (client.rack)",
                nameof(Rack)
            );
        if (TransactionalId is null)
            return;
        ArgumentException.ThrowIfNullOrEmpty(TransactionalId, nameof(TransactionalId));
        if (!IsIdempotent)
            throw new ArgumentException("transactions require Acks.All and Idempotence", nameof(TransactionalId));
    }
}
