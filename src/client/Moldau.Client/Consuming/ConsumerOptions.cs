using Moldau.Client.Admin;
using Moldau.Client.Groups;
using Moldau.Client.Waiting;
using Moldau.Protocol;

namespace Moldau.Client.Consuming;

/// <summary>
/// Defines where a consumer starts in a partition without a committed offset, or with one beyond the end of the log
/// (<c>auto.offset.reset</c>). With <see cref="ConsumerOptions.CommitStart"/>, a group reads partitions that were created after its start
/// from their beginning. If retention has removed the records at its position, a consumer continues at the start of the log, except with
/// <see cref="None"/>.
/// </summary>
public enum OffsetReset
{
    /// <summary>At the end of the log.</summary>
    Latest,

    /// <summary>At the start of the log.</summary>
    Earliest,

    /// <summary>Polls throw <see cref="OffsetOutOfRangeException"/>.</summary>
    None,

    /// <summary>At the first record that is not older than <see cref="ConsumerOptions.OffsetResetAge"/> (KIP-1106).</summary>
    ByDuration,
}

/// <summary>Represents the options of a <see cref="Consumer"/>. Names and defaults follow Kafka's consumer configuration.</summary>
/// <remarks><inheritdoc cref="ClientOptions" path="/remarks"/></remarks>
public sealed record ConsumerOptions
{
    /// <summary>
    /// Gets the name of the group (<c>group.id</c>). Without a group, partitions are assigned with <see cref="Consumer.Assign"/> and
    /// offsets are not committed.
    /// </summary>
    public string? GroupId { get; init; }

    /// <summary>
    /// Gets the name of a static member, which survives restarts (<c>group.instance.id</c>, KIP-345). A restart within the session timeout
    /// causes no rebalance.
    /// </summary>
    public string? GroupInstanceId { get; init; }

    /// <summary>Gets the protocol of the group (<c>group.protocol</c>). Default classic.</summary>
    public GroupProtocol GroupProtocol { get; init; }

    /// <summary>
    /// Gets the assignor that the brokers use (<c>group.remote.assignor</c>), for example <c>uniform</c> or <c>range</c>. Only with
    /// <see cref="GroupProtocol.Consumer"/>. Default: the first one in the configuration of the brokers.
    /// </summary>
    public string? RemoteAssignor { get; init; }

    /// <summary>Gets where to start without a valid committed offset (<c>auto.offset.reset</c>). Default latest.</summary>
    public OffsetReset OffsetReset { get; init; } = OffsetReset.Latest;

    /// <summary>
    /// Gets the age of the oldest records to start with, if <see cref="OffsetReset"/> is <see cref="OffsetReset.ByDuration"/>
    /// (<c>auto.offset.reset=by_duration:PT1H</c>). Default 0.
    /// </summary>
    public TimeSpan OffsetResetAge
    {
        get;
        init =>
            field =
                value >= TimeSpan.Zero
                    ? value
                    : throw new ArgumentOutOfRangeException(nameof(OffsetResetAge), value, "must not be negative");
    }

    /// <summary>
    /// Gets whether finished records are committed automatically (<c>enable.auto.commit</c>): with <see cref="Consumer.ReadAsync"/> the
    /// records before the current one, with <see cref="Consumer.PollAsync(TimeSpan, CancellationToken)"/> those of the earlier polls.
    /// Default true.
    /// </summary>
    public bool AutoCommit { get; init; } = true;

    /// <summary>
    /// Gets whether a member with <see cref="OffsetReset.Latest"/> or <see cref="OffsetReset.ByDuration"/> commits the offset at which its
    /// group starts, before it returns the first record, and reads partitions that are created later from their beginning. Otherwise a
    /// restart before the first commit skips records, and so does an added partition. Default: the value of <see cref="AutoCommit"/>, and
    /// true for workers. Set it in a consumer that commits by itself. One that leaves it unset logs a warning at such a start, and reads the
    /// partitions that are added while it runs from their beginning, once its group has committed.
    /// </summary>
    public bool CommitStart
    {
        get => StatedCommitStart ?? AutoCommit;
        init => StatedCommitStart = value;
    }

    /// <summary>
    /// Gets what a poll calls when retention has removed records that the consumer has not read, before it continues at the start of the
    /// log. If the call throws, so does the poll, and the position stays. The loss is also logged. Default none.
    /// </summary>
    public Action<LostRecords>? OnRecordsLost { get; init; }

    /// <summary>Gets the interval of automatic commits (<c>auto.commit.interval.ms</c>). Default 5 s.</summary>
    public TimeSpan AutoCommitInterval
    {
        get;
        init => field = TimeLimit.Of(value);
    } = TimeSpan.FromSeconds(5);

    /// <summary>
    /// Gets whether records of open and aborted transactions are returned (<c>isolation.level</c>). Default read_uncommitted, unlike
    /// in Confluent.Kafka. A consumer for which it is not set logs a warning at the first record of a transaction.
    /// </summary>
    public IsolationLevel IsolationLevel
    {
        get => StatedIsolation ?? IsolationLevel.ReadUncommitted;
        init => StatedIsolation = value;
    }

    /// <summary>Gets the maximum number of records that a poll returns (<c>max.poll.records</c>). Default 500.</summary>
    public int PollRecordsMax { get; init; } = 500;

    /// <summary>
    /// Gets the number of bytes for which a broker waits before it responds to a fetch (<c>fetch.min.bytes</c>). Default 1.
    /// </summary>
    public int FetchBytesMin { get; init; } = 1;

    /// <summary>
    /// Gets the size limit of a fetch response, and of the decompressed records of a poll (<c>fetch.max.bytes</c>). Default 50 MiB.
    /// </summary>
    public int FetchBytesMax { get; init; } = 50 * 1024 * 1024;

    /// <summary>Gets the size limit for each partition in a fetch response (<c>max.partition.fetch.bytes</c>). Default 1 MiB.</summary>
    public int PartitionBytesMax { get; init; } = 1024 * 1024;

    /// <summary>Gets how long a broker waits for <see cref="FetchBytesMin"/> (<c>fetch.max.wait.ms</c>). Default 500 ms.</summary>
    public TimeSpan FetchWaitMax
    {
        get;
        init => field = TimeLimit.Of(value);
    } = TimeSpan.FromMilliseconds(500);

    /// <summary>Gets whether the checksums of record batches are verified (<c>check.crcs</c>). Default true.</summary>
    public bool CheckCrcs { get; init; } = true;

    /// <summary>Gets the rack of the consumer, for reads from the closest replica (<c>client.rack</c>). Default none.</summary>
    public string? Rack { get; init; }

    /// <summary>Gets whether brokers may create missing topics (<c>allow.auto.create.topics</c>). Default true.</summary>
    public bool AllowTopicCreation { get; init; } = true;

    /// <summary>
    /// Gets the time without a heartbeat after which the coordinator removes the consumer from the group (<c>session.timeout.ms</c>).
    /// The consumer returns no records after that time. Default 45 s. With <see cref="GroupProtocol.Consumer"/> the group's
    /// <c>consumer.session.timeout.ms</c> applies, and this value only if the consumer may not read that.
    /// </summary>
    public TimeSpan SessionTimeout
    {
        get;
        init => field = TimeLimit.Positive(value);
    } = TimeSpan.FromSeconds(45);

    /// <summary>
    /// Gets the interval of heartbeats to the coordinator (<c>heartbeat.interval.ms</c>). Default 3 s. With
    /// <see cref="GroupProtocol.Consumer"/> the brokers decide on it.
    /// </summary>
    public TimeSpan HeartbeatInterval
    {
        get;
        init => field = TimeLimit.Positive(value);
    } = TimeSpan.FromSeconds(3);

    /// <summary>
    /// Gets the time between two polls, or between two records of <see cref="Consumer.ReadAsync"/>, after which the consumer leaves the
    /// group (<c>max.poll.interval.ms</c>). Default 5 minutes.
    /// </summary>
    public TimeSpan PollIntervalMax
    {
        get;
        init => field = TimeLimit.Positive(value);
    } = TimeSpan.FromMinutes(5);

    /// <summary>
    /// Gets how long closing or unsubscribing may take to commit and to leave the group, like the timeout of <c>close</c> in Java's client.
    /// Default 5 s, because a .NET host stops all its services within 30 s.
    /// </summary>
    public TimeSpan CloseTimeout
    {
        get;
        init => field = TimeLimit.Of(value);
    } = TimeSpan.FromSeconds(5);

    /// <summary>
    /// Gets the assignors in order of preference (<c>partition.assignment.strategy</c>). Default range, then cooperative-sticky. Not used with
    /// <see cref="GroupProtocol.Consumer"/>, see <see cref="RemoteAssignor"/>.
    /// </summary>
    public IReadOnlyList<IPartitionAssignor> Assignors { get; init; } = [new RangeAssignor(), new CooperativeStickyAssignor()];

    /// <summary>Gets what sees the records that polls return, in this order (<c>interceptor.classes</c>). Default none.</summary>
    public IReadOnlyList<IConsumerInterceptor> Interceptors { get; init; } = [];

    /// <summary>Gets the isolation level that the application has chosen; null if it has the default.</summary>
    internal IsolationLevel? StatedIsolation { get; init; }

    /// <summary>Gets the <see cref="CommitStart"/> that the application has chosen; null if it has the default.</summary>
    internal bool? StatedCommitStart { get; init; }

    /// <summary>
    /// Gets a function that returns whether to move past a batch with magic 2 without copying or returning its records. It is called
    /// within a poll, and must not keep the bytes. Default none.
    /// </summary>
    internal Func<ReadOnlyMemory<byte>, bool>? SkipsBatch { get; init; }

    /// <summary>
    /// Gets the owner of the connections for fetches, which then outlive the consumer; null for its own. Such a consumer is short-lived, and
    /// leaves no fetch sessions on the brokers.
    /// </summary>
    internal int? FetchOwner { get; init; }

    /// <summary>Gets the topics that are read from their start, whatever <see cref="OffsetReset"/> says. Default none.</summary>
    internal IReadOnlyList<string> TopicsFromStart { get; init; } = [];

    /// <summary>
    /// Gets a function that returns the offset of the first polled record of a partition that the caller still works on, or null. The lag
    /// counts from there. Called on any thread. Default none.
    /// </summary>
    internal Func<TopicPartition, long?>? FirstInWork { get; init; }

    /// <summary>Returns the <see cref="OffsetReset"/> that applies to a partition.</summary>
    internal OffsetReset OffsetResetOf(TopicPartition partition) =>
        TopicsFromStart.Contains(partition.Topic) ? OffsetReset.Earliest : OffsetReset;

    /// <summary>Returns where to start without a valid committed offset. Not for <see cref="OffsetReset.None"/>.</summary>
    internal OffsetSpec ResetSpec(TopicPartition partition, TimeProvider time)
    {
        OffsetReset reset = OffsetResetOf(partition);
        if (reset == OffsetReset.Latest)
            return OffsetSpec.Latest;
        DateTimeOffset now = time.GetUtcNow();
        return reset == OffsetReset.Earliest || OffsetResetAge >= now - DateTimeOffset.UnixEpoch
            ? OffsetSpec.Earliest
            : OffsetSpec.At(now - OffsetResetAge);
    }

    /// <summary>Gets the properties that <see cref="KafkaProperties"/> has not applied, for a warning; null if there are none.</summary>
    internal string? IgnoredProperties { get; init; }
}
