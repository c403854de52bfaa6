using Microsoft.Extensions.Logging;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Client.Consuming;
using Moldau.Protocol;
using Moldau.Security;

namespace Moldau.ServiceSupport.Topics;

/// <summary>Represents a compacted topic in which a service keeps its state, with the words for messages about it.</summary>
/// <param name="Name">The topic.</param>
/// <param name="Service">The service, as a sentence begins: <c>The schema registry</c>.</param>
/// <param name="Content">What the topic holds: <c>schemas</c>.</param>
/// <param name="Outage">What the service does while it cannot read the topic.</param>
internal sealed record StateTopic(string Name, string Service, string Content, string Outage)
{
    /// <summary>Gets whether the topic has one partition, which a <see cref="FencedWriter{TState}"/> writes.</summary>
    public bool IsFenced { get; init; }

    /// <summary>Gets how many bytes of values may be read.</summary>
    public long BytesMax { get; init; } = long.MaxValue;
}

/// <summary>
/// Provides a base class that replays the committed records of a topic into immutable views. It begins again if it may have missed
/// tombstones. One caller reads at a time; the properties are for any thread.
/// </summary>
/// <param name="client">The client.</param>
/// <param name="topic">The topic.</param>
/// <param name="timeout">How long to wait for the next record.</param>
/// <param name="logger">The log.</param>
internal abstract class TopicReplay<TState>(KafkaClient client, StateTopic topic, TimeSpan timeout, ILogger logger)
    where TState : class
{
    // Far less than anybody keeps tombstones, and more than a follower pauses.
    private static readonly TimeSpan AwayMin = TimeSpan.FromSeconds(3);

    private volatile TopicView<TState>? view;
    private volatile WriteReceipt? receipt;
    private TopicReader? reader;

    // Null while the state is incomplete. By both clocks: the monotonic one stops while a machine is suspended.
    private (long Timestamp, DateTimeOffset Date)? currentAt;

    /// <summary>Gets the client.</summary>
    public KafkaClient Client => client;

    /// <summary>Gets the topic.</summary>
    public StateTopic Subject => topic;

    /// <summary>Gets the last view; null until the topic was read to its end once.</summary>
    public TopicView<TState>? View => view;

    private TimeProvider Time => client.Scheduler.Time;

    /// <summary>Reads what was committed since the last call, up to the first open transaction.</summary>
    /// <exception cref="KafkaException">The topic cannot be read.</exception>
    public async Task<TopicView<TState>> CatchUpAsync(CancellationToken cancellation)
    {
        TopicMetadata found = await FindAsync(cancellation);
        (long, DateTimeOffset) now = (Time.GetTimestamp(), Time.GetUtcNow());
        IEnumerable<int> numbers = Enumerable.Range(0, topic.IsFenced ? 1 : found.Partitions.Count);
        IReadOnlyDictionary<int, long> ends = await TopicReader.EndsAsync(
            client,
            topic.Name,
            numbers,
            IsolationLevel.ReadCommitted,
            cancellation
        );
        TopicView<TState>? last = view;
        string? doubt = last is null ? null : await FindReplacementAsync(last, found.Id, ends, cancellation);
        TState? state = null;
        if (doubt is null && last is not null && currentAt is not null)
        {
            state = await ReadAsync(last.State, ends, cancellation);
            doubt = state is null ? "offsets are missing, which compaction or an aborted change has left" : null;
        }

        if (doubt is not null)
            logger.TopicReadAgain(topic.Service, doubt);
        if (state is null)
        {
            state = await ReadAllAsync(last?.TopicId == found.Id ? last?.State : null, ends, cancellation);
            // A long reading is no absence: the marker of any change during it would start the next one, without end.
            now = (Time.GetTimestamp(), Time.GetUtcNow());
        }

        currentAt = now;
        return view = new TopicView<TState>(state, found.Id, reader!.Positions());
    }

    /// <summary>Notes the records that are replayed from now on in a receipt. Thread-safe.</summary>
    public void Watch(WriteReceipt next) => receipt = next;

    /// <summary>Closes the consumer. The next record that is read opens another one.</summary>
    public async Task CloseAsync()
    {
        if (reader is not null)
            await reader.DisposeAsync();
    }

    /// <summary>Creates the topic, unless it exists.</summary>
    /// <exception cref="KafkaException">The topic cannot be created.</exception>
    public abstract Task CreateAsync(CancellationToken cancellation);

    /// <summary>Returns the state of an empty topic.</summary>
    /// <param name="earlier">The last state, if the same topic is read again.</param>
    protected abstract TState Empty(TState? earlier);

    /// <summary>Returns a state into which records can be replayed without changing the original.</summary>
    protected abstract TState Copy(TState state);

    /// <summary>Applies a record. Returns why it is ignored; null if it is not.</summary>
    protected abstract string? Replay(TState state, ConsumedRecord record);

    // The look-up of its end would wait for a topic that does not exist.
    private async Task<TopicMetadata> FindAsync(CancellationToken cancellation)
    {
        TopicMetadata found = (await client.Admin.Topics.DescribeAsync([topic.Name], cancellation))[0];
        return found.Error switch
        {
            ErrorCode.None => found,
            ErrorCode.UnknownTopicOrPartition => throw new KafkaException(
                found.Error,
                $"the cluster has no {topic.Content}: there is no topic '{topic.Name}'"
            ),
            _ => throw new KafkaException(
                found.Error,
                $"the topic '{topic.Name}' cannot be read: {AccessErrors.Explain(found.Error, ApiKey.Metadata)}"
            ),
        };
    }

    // Returns why the topic is not the one that was read; null if it is.
    private async Task<string?> FindReplacementAsync(
        TopicView<TState> last,
        Uuid id,
        IReadOnlyDictionary<int, long> ends,
        CancellationToken cancellation
    )
    {
        if (last.TopicId != id)
            return "it was deleted and created again";
        // Brokers before Kafka 2.8 have no ids, and an unclean election truncates a log.
        bool isShorter =
            IsBelow(ends)
            && IsBelow(await TopicReader.EndsAsync(client, topic.Name, ends.Keys, IsolationLevel.ReadUncommitted, cancellation));
        return isShorter ? "it has become shorter" : null;

        bool IsBelow(IReadOnlyDictionary<int, long> offsets) => offsets.Any(end => end.Value < last.Positions.GetValueOrDefault(end.Key));
    }

    private async Task<TState> ReadAllAsync(TState? earlier, IReadOnlyDictionary<int, long> ends, CancellationToken cancellation)
    {
        currentAt = null;
        await CloseAsync();
        reader = new TopicReader(client, topic.Name, timeout) { BytesMax = topic.BytesMax, HasOneWriter = topic.IsFenced };
        return (await ReadAsync(Empty(earlier), ends, cancellation))!;
    }

    // Returns a state with the next records, the same one if there are none, and null if tombstones may be missing.
    private async Task<TState?> ReadAsync(TState known, IReadOnlyDictionary<int, long> ends, CancellationToken cancellation)
    {
        // After a failure, the records that were read are lost with the copy.
        Func<bool>? wasAway = currentAt is { } at
            ? () => Time.GetElapsedTime(at.Timestamp) > AwayMin || Time.GetUtcNow() - at.Date > AwayMin
            : null;
        currentAt = null;
        TState? copy = null;
        return await reader!.ReadAsync(ends, Take, wasAway, cancellation) ? copy ?? known : null;

        ValueTask Take(ConsumedRecord record)
        {
            string? problem = Replay(copy ??= Copy(known), record);
            if (problem is not null)
                logger.RecordIgnored(topic.Service, $"{record.Partition} at offset {record.Offset}: {problem}");
            receipt?.Note(record.Offset, problem);
            return default;
        }
    }
}
