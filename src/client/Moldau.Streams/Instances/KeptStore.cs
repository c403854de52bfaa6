using Moldau.Protocol;
using Moldau.Streams.Contract;
using Moldau.Streams.Disk;

namespace Moldau.Streams.Instances;

/// <summary>
/// Represents a store of this instance with the partitions that it follows: one of a changelog, or all of a global topic. Belongs to the
/// <see cref="StateKeeper"/>, or to the task that has borrowed it. <see cref="Read"/> and the numbers are for all threads.
/// </summary>
internal sealed class KeptStore : IOrderedReader
{
    private volatile bool isServing;
    private volatile long[]? ends;

    /// <param name="description">The store.</param>
    /// <param name="partition">The partition; -1 for a global store.</param>
    /// <param name="topics">The topics.</param>
    /// <param name="disk">The disk.</param>
    public KeptStore(StoreDescription description, int partition, SessionTopics topics, StateDisk disk)
    {
        Description = description;
        Topic = topics.ByName[description.Topic];
        Partitions =
            partition >= 0
                ? [new(description.Topic, partition)]
                : [.. Enumerable.Range(0, Topic.Partitions).Select(number => new TopicPartition(description.Topic, number))];
        FilePrefix = StoreFiles.PrefixOf(description.Name, partition);
        string identity =
            $"cluster {topics.ClusterId}, topic {description.Topic} with id {Topic.Id}, partition {partition}, layout {description.Layout}";
        Disk = new DiskStore(new StoreFiles(disk, FilePrefix, identity));
    }

    public StoreDescription Description { get; }

    public KnownTopic Topic { get; }

    public TopicPartition[] Partitions { get; }

    public string FilePrefix { get; }

    public DiskStore Disk { get; }

    public bool IsOpen { get; set; }

    public bool IsFollowed { get; set; }

    /// <summary>Gets or sets whether the brokers have refused the checkpoint as a position in the changelog.</summary>
    public bool IsOutOfRange { get; set; }

    /// <summary>Gets or sets how many records were applied since <see cref="StoreDescription.Settle"/>.</summary>
    public long Unsettled { get; set; }

    /// <summary>Gets or sets why the keeper has to empty the store; null if it need not.</summary>
    public string? Failure { get; set; }

    /// <summary>Gets or sets the latest known end of each partition; null if they are unknown.</summary>
    public long[]? Ends
    {
        get => ends;
        set => ends = value;
    }

    /// <summary>Gets or sets the ends up to which a global store is filled before it serves; null until they are looked up.</summary>
    public long[]? FirstEnds { get; set; }

    /// <summary>Gets or sets whether the store is complete, and answers reads of other threads.</summary>
    public bool IsServing
    {
        get => isServing;
        set
        {
            lock (Disk.Gate)
                isServing = value;
        }
    }

    public long RecordsLeft => ends?.Select((end, index) => Math.Max(0, end - Disk.Checkpoint.OffsetOf(index))).Sum() ?? 0;

    /// <summary>Returns whether tombstones that the store has not seen may have been compacted away.</summary>
    public bool IsOlderThanTombstones(long nowMs) => !Disk.IsEmpty && nowMs - Disk.Checkpoint.CurrentAtMs > Topic.TombstoneMs;

    /// <summary>Notes that the store is up to date with its topic, or on its way there.</summary>
    public void Touch(long nowMs)
    {
        const int PrecisionMs = 1000;
        if (Math.Abs(nowMs - Disk.Checkpoint.CurrentAtMs) >= PrecisionMs)
            Disk.Checkpoint = Disk.Checkpoint with { CurrentAtMs = nowMs };
    }

    /// <summary>Reads the committed state on any thread. Returns false unless the store <see cref="IsServing"/>.</summary>
    public bool Read<T>(Func<IOrderedReader, T> read, out T? result)
    {
        lock (Disk.Gate)
        {
            result = isServing ? read(Disk) : default;
            return isServing;
        }
    }

    /// <summary>Reads a global store for a task.</summary>
    /// <exception cref="StoreDamagedException">The store is being restored again. The task starts again after that.</exception>
    public bool TryGet(ReadOnlySpan<byte> key, out ReadOnlyMemory<byte> value)
    {
        lock (Disk.Gate)
            return isServing
                ? Disk.TryGet(key, out value)
                : throw new StoreDamagedException($"the global store '{Description.Name}' is being restored");
    }

    public IStoreCursor Scan(ReadOnlySpan<byte> from, ReadOnlySpan<byte> to, bool backward = false) =>
        throw new NotSupportedException("tasks read global stores by key only: a cursor would not hold the lock");
}
