using Moldau.Client.Consuming;
using Moldau.Client.Waiting;

namespace Moldau.Client.Sharing;

/// <summary>
/// Represents the options of a <see cref="ShareConsumer"/>. Names and defaults follow Kafka's share consumer. Where a group begins to read
/// and how long a record is locked are settings of the group (<c>share.auto.offset.reset</c>, <c>share.record.lock.duration.ms</c>).
/// </summary>
/// <remarks><inheritdoc cref="ClientOptions" path="/remarks"/></remarks>
public sealed record ShareConsumerOptions
{
    /// <summary>Gets the name of the share group (<c>group.id</c>).</summary>
    public required string GroupId { get; init; }

    /// <summary>Gets how records are acknowledged (<c>share.acknowledgement.mode</c>). Default implicit.</summary>
    public AcknowledgementMode AcknowledgementMode { get; init; }

    /// <summary>
    /// Gets whether locks are still renewed after the caller has asked for further records, for callers that handle records in parallel
    /// with <see cref="AcknowledgementMode.Explicit"/>. Default false: a record that is not acknowledged by then is renewed once more, and
    /// is delivered again when that lock ends.
    /// </summary>
    public bool RenewAcrossPolls { get; init; }

    /// <summary>Gets how many records are acquired at once (<c>share.acquire.mode</c>). Default whole batches.</summary>
    public AcquireMode AcquireMode { get; init; }

    /// <summary>
    /// Gets the number of records that a poll returns at most (<c>max.poll.records</c>). Default 500. With
    /// <see cref="AcquireMode.BatchOptimized"/>, the rest of a batch follows with the next polls.
    /// </summary>
    public int PollRecordsMax { get; init; } = 500;

    /// <summary>
    /// Gets the number of bytes for which a broker waits before it responds to a fetch (<c>fetch.min.bytes</c>). Default 1.
    /// </summary>
    public int FetchBytesMin { get; init; } = 1;

    /// <summary>Gets the size limit of a fetch response (<c>fetch.max.bytes</c>). Default 50 MiB.</summary>
    public int FetchBytesMax { get; init; } = 50 * 1024 * 1024;

    /// <summary>Gets how long a broker waits for <see cref="FetchBytesMin"/> (<c>fetch.max.wait.ms</c>). Default 500 ms.</summary>
    public TimeSpan FetchWaitMax
    {
        get;
        init => field = TimeLimit.Of(value);
    } = TimeSpan.FromMilliseconds(500);

    /// <summary>Gets whether the checksums of record batches are verified (<c>check.crcs</c>). Default true.</summary>
    public bool CheckCrcs { get; init; } = true;

    /// <summary>Gets the rack of the consumer (<c>client.rack</c>). Default none.</summary>
    public string? Rack { get; init; }

    /// <summary>Gets whether brokers may create missing topics (<c>allow.auto.create.topics</c>). Default true.</summary>
    public bool AllowTopicCreation { get; init; } = true;

    /// <summary>
    /// Gets the time between two polls, or between two records of <see cref="ShareConsumer.ReadAsync"/>, after which the consumer leaves the
    /// group until its next poll (<c>max.poll.interval.ms</c>). It also limits for how long the lock of a record is renewed while the caller
    /// handles it. Default 5 minutes.
    /// </summary>
    public TimeSpan PollIntervalMax
    {
        get;
        init => field = TimeLimit.Positive(value);
    } = TimeSpan.FromMinutes(5);

    /// <summary>Gets how long closing or unsubscribing may take. Default 5 s, as with <see cref="ConsumerOptions.CloseTimeout"/>.</summary>
    public TimeSpan CloseTimeout
    {
        get;
        init => field = TimeLimit.Of(value);
    } = TimeSpan.FromSeconds(5);

    /// <summary>Gets the properties that <see cref="KafkaProperties"/> has not applied, for a warning; null if there are none.</summary>
    internal string? IgnoredProperties { get; init; }
}
