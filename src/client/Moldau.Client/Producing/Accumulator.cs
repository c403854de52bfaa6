using System.Diagnostics;
using Moldau.Client.Clusters;
using Moldau.Client.Waiting;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Compression;
using Moldau.Runtime;

namespace Moldau.Client.Producing;

/// <summary>
/// Collects records into batches, which the <see cref="Sender"/> takes and sends. One lock guards all state; batches are compressed and
/// sent outside of it. Full batches are compressed at once, each on a thread of the scheduler, so that a partition is not limited to the
/// speed of one thread. Thread-safe.
/// </summary>
internal sealed class Accumulator(
    ProducerOptions options,
    IScheduler scheduler,
    TimeProvider? recordClock = null,
    Predicate<int>? isNear = null
) : IDisposable
{
    private readonly Lock gate = new();
    private readonly Dictionary<TopicPartition, LinkedListNode<PartitionQueue>> queues = [];
    private readonly LinkedList<PartitionQueue> order = [];
    private readonly LinkedList<ProducerBatch> unreleased = [];
    private readonly Stack<RecordBatchBuilder> builders = new();
    private readonly Partitioner partitioner = new(scheduler, options.BatchBytes, isNear);
    private readonly CompressionRatios ratios = new();
    private readonly HashSet<string> ungrowing = new(StringComparer.Ordinal);
    private TaskCompletionSource? emptied;
    private int flushes;
    private bool isClosed;
    private bool isDisposed;

    /// <summary>Gets the lock, which the sender holds while it enumerates <see cref="Queues"/>.</summary>
    public Lock Gate => gate;

    /// <summary>Gets the buffer memory (<see cref="ProducerOptions.BufferBytes"/>).</summary>
    public Permits Memory { get; } = new(options.BufferBytes);

    /// <summary>Gets the queues of all partitions, beginning with the one that was served longest ago. The caller holds the lock.</summary>
    public IEnumerable<PartitionQueue> Queues => order;

    /// <summary>Gets a reason why records stay in the buffer; null if nothing has failed.</summary>
    public KafkaException? LastFailure
    {
        get
        {
            lock (gate)
                return order.Select(static queue => queue.LastFailure).FirstOrDefault(static failure => failure is not null);
        }
    }

    /// <summary>Gets a retriable error of a partition that has batches; null if there is none.</summary>
    public KafkaException? RetriedFailure
    {
        get
        {
            lock (gate)
                return order.FirstOrDefault(static queue => queue is { IsEmpty: false, LastFailure.IsRetriable: true })?.LastFailure;
        }
    }

    /// <summary>Gets or sets what is called when a batch was compressed.</summary>
    public Action Compressed { get; set; } = static () => { };

    /// <summary>Appends a record. The caller has acquired the memory for it.</summary>
    /// <param name="topic">The metadata of the topic.</param>
    /// <param name="record">The record.</param>
    /// <param name="bytes">The acquired memory.</param>
    /// <param name="activity">The activity of the record, which ends with the delivery.</param>
    /// <param name="wakes">Whether the sender has to be woken.</param>
    /// <exception cref="KafkaException">The topic has no such partition.</exception>
    /// <exception cref="ObjectDisposedException">The producer is closed.</exception>
    public Delivery Append(TopicMetadata topic, in ProducerRecord record, int bytes, Activity? activity, out bool wakes)
    {
        int? chosen = record.Partition is null ? options.Partitioner?.Choose(topic, record) : null;
        long timestampMs = (record.Timestamp ?? (recordClock ?? scheduler.Time).GetUtcNow()).ToUnixTimeMilliseconds();
        lock (gate)
        {
            ObjectDisposedException.ThrowIf(isClosed, typeof(Producer));
            PartitionQueue queue = QueueOf(
                new TopicPartition(
                    topic.Name,
                    partitioner.Choose(topic, chosen is null ? record : record with { Partition = chosen }, bytes)
                )
            );
            ProducerBatch? batch = queue.OpenBatch;
            wakes = batch is null;
            int limit = LimitOf(topic.Name);
            if (batch is not null && !HasRoomFor(batch, limit, timestampMs, record, bytes))
            {
                Seal(batch);
                wakes = true;
                batch = null;
            }

            if (batch is null)
            {
                batch = new ProducerBatch(queue.Partition, NewBuilder(topic.Name), scheduler.Time.GetTimestamp());
                queue.Add(batch);
                batch.Unreleased = unreleased.AddLast(batch);
            }

            int index = batch.Builder.Append(timestampMs, record.Key, record.Value, record.Headers.Span);
            batch.ReservedBytes += bytes;
            if (activity is not null)
                (batch.Activities ??= []).Add((index, activity));
            if (!batch.IsFull && batch.Builder.EstimatedSizeInBytes >= options.BatchBytes)
            {
                batch.IsFull = true;
                wakes = true;
                if (limit == options.BatchBytes)
                    Seal(batch);
            }

            return new Delivery(batch, index, timestampMs);
        }
    }

    /// <summary>
    /// Returns whether a batch can be encoded without being compressed first. If not, seals the batch and compresses it in the background,
    /// which ends with a call of <see cref="Compressed"/>. The caller holds the lock.
    /// </summary>
    public bool IsCompressed(ProducerBatch batch)
    {
        if (options.Compression == CompressionType.None)
            return true;
        if (batch.Compression == CompressionState.None)
            Seal(batch);
        return batch.Compression == CompressionState.Done;
    }

    /// <summary>Returns the time until the first batch of a queue is ready to be sent. The caller holds the lock.</summary>
    public TimeSpan TimeToSend(ProducerBatch head)
    {
        TimeProvider time = scheduler.Time;
        if (head.Attempts > 0)
            return head.NotBefore == 0 ? TimeSpan.Zero : Left(time.GetElapsedTime(time.GetTimestamp(), head.NotBefore));
        if (head.IsSealed || head.IsFull || flushes > 0 || Memory.HasWaiters)
            return TimeSpan.Zero;
        return Left(options.Linger - time.GetElapsedTime(head.CreatedAt));
    }

    /// <summary>Returns the time until the delivery timeout of a batch. The caller holds the lock.</summary>
    public TimeSpan TimeToExpiry(ProducerBatch batch) => Left(options.DeliveryTimeout - scheduler.Time.GetElapsedTime(batch.CreatedAt));

    /// <summary>Returns the queue of a partition, which must have had a batch. The caller holds the lock.</summary>
    public PartitionQueue Queue(TopicPartition partition) => queues[partition].Value;

    /// <summary>
    /// Moves a queue behind all others after a batch was taken from it, so that no partition is starved. The caller holds the lock and does
    /// not enumerate <see cref="Queues"/>.
    /// </summary>
    public void EndTurn(PartitionQueue queue)
    {
        LinkedListNode<PartitionQueue> node = queues[queue.Partition];
        order.Remove(node);
        order.AddLast(node);
    }

    /// <summary>
    /// Releases the memory and the builder of a completed batch. Records that wait for the memory are appended during the call, which must
    /// not hold the lock.
    /// </summary>
    public void Release(ProducerBatch batch)
    {
        Remove(batch);
        Memory.Release(batch.ReservedBytes);
    }

    /// <summary>
    /// Splits a batch into two, which take over its records and its share of the buffer memory. The caller holds the lock.
    /// </summary>
    public BatchParts Split(ProducerBatch batch)
    {
        ratios.Reset(batch.Partition.Topic);
        ungrowing.Add(batch.Partition.Topic);
        return Split(batch, [0, batch.Builder.Count / 2]);
    }

    /// <summary>Copies the records of a batch into parts, which take over its memory. The caller holds the lock.</summary>
    /// <param name="batch">The batch.</param>
    /// <param name="starts">The position in the batch of the first record of each part, ascending from 0.</param>
    public BatchParts Split(ProducerBatch batch, int[] starts)
    {
        long share = batch.ReservedBytes / starts.Length;
        ProducerBatch[] parts = Array.ConvertAll(starts, start => NewPart(batch, batch.First + start, share));
        parts[^1].ReservedBytes += batch.ReservedBytes % starts.Length;
        var split = new BatchParts(parts);
        using var decompressed = new Protocol.Compression.PooledBuffer();
        using RecordReader records = RecordReader.Open(batch.Encode(), decompressed);
        for (int index = batch.First; records.MoveNext(); index++)
        {
            Record record = records.Current;
            split.Of(index).Builder.Append(record.TimestampMs, record.Key, record.Value, record.Headers.ToArray());
        }

        foreach ((int Index, Activity Activity) each in batch.Activities ?? [])
            (split.Of(each.Index).Activities ??= []).Add(each);
        foreach (ProducerBatch part in parts)
            part.Unreleased = unreleased.AddLast(part);
        return split;
    }

    /// <summary>Waits until no batch is in the buffer or in a request.</summary>
    public Task EmptyAsync()
    {
        lock (gate)
        {
            if (unreleased.Count == 0)
                return Task.CompletedTask;
            emptied ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            return emptied.Task;
        }
    }

    /// <summary>Refuses further records.</summary>
    public void Close()
    {
        lock (gate)
            isClosed = true;
    }

    /// <summary>Makes all batches ready to be sent without lingering, until <see cref="EndFlush"/>.</summary>
    public void BeginFlush()
    {
        lock (gate)
            flushes++;
    }

    /// <summary>
    /// Returns tasks for the deliveries of all batches, including those that have left their queue but are not completed yet.
    /// </summary>
    public List<Task> Deliveries()
    {
        lock (gate)
            return [.. unreleased.Select(static batch => batch.WaitForOutcomeAsync())];
    }

    public void EndFlush()
    {
        lock (gate)
            flushes--;
    }

    public void Dispose()
    {
        lock (gate)
        {
            isDisposed = true;
            while (builders.TryPop(out RecordBatchBuilder? builder))
                builder.Dispose();
        }
    }

    private PartitionQueue QueueOf(TopicPartition partition)
    {
        if (!queues.TryGetValue(partition, out LinkedListNode<PartitionQueue>? node))
            queues[partition] = node = order.AddLast(new PartitionQueue(partition) { StopsAtFailure = options.StopsAtFailure });
        return node.Value;
    }

    // A full batch accepts further records until the sender takes it: while the brokers are busy, a few large batches cost much less than many
    // small ones. Compressed batches do not grow, because compression begins when they are full. Nor do those without
    // acknowledgement: nothing would tell that one is too large for its topic.
    private int LimitOf(string topic) =>
        options.Compression != CompressionType.None || options.Acks == Acks.None || ungrowing.Contains(topic)
            ? options.BatchBytes
            : options.GrownBatchBytes;

    // As in Kafka, the limit of a request is also that of an uncompressed batch. Without it, a batch of equal records would use all memory.
    private bool HasRoomFor(ProducerBatch batch, int limit, long timestampMs, in ProducerRecord record, int bytes) =>
        batch.Builder.HasRoomFor(limit, timestampMs, record.Key, record.Value, record.Headers.Span)
        && (options.Compression == CompressionType.None || batch.Builder.SizeInBytes + bytes <= options.RequestBytesMax);

    // The caller holds the lock.
    private void Seal(ProducerBatch batch)
    {
        batch.IsSealed = true;
        if (options.Compression == CompressionType.None || batch.Compression != CompressionState.None)
            return;
        batch.Compression = CompressionState.Running;
        _ = scheduler.Start("compression", () =>
        {
            Compress(batch);
            return Task.CompletedTask;
        });
    }

    private void Compress(ProducerBatch batch)
    {
        int plain = batch.Builder.SizeInBytes,
            compressed = batch.Compress();
        bool isReleased;
        lock (gate)
        {
            batch.Compression = CompressionState.Done;
            isReleased = batch.IsReleased;
            if (compressed > 0)
                ratios.Add(batch.Partition.Topic, (double)compressed / plain);
        }

        if (isReleased)
            Recycle(batch.Builder);
        Compressed();
    }

    private ProducerBatch NewPart(ProducerBatch batch, int first, long reservedBytes) =>
        new(batch.Partition, NewBuilder(batch.Partition.Topic), batch.CreatedAt, batch)
        {
            First = first,
            Order = batch.Order,
            ReservedBytes = reservedBytes,
            IsSealed = true,
        };

    private void Remove(ProducerBatch batch)
    {
        lock (gate)
        {
            if (batch.Unreleased is { List: not null } listed)
                unreleased.Remove(listed);
            if (unreleased.Count == 0)
            {
                emptied?.SetResult();
                emptied = null;
            }

            // A batch that fails before it is sent may still be compressed.
            batch.IsReleased = batch.Compression == CompressionState.Running;
            if (batch.IsReleased)
                return;
        }

        Recycle(batch.Builder);
    }

    private void Recycle(RecordBatchBuilder builder)
    {
        lock (gate)
        {
            if (!isDisposed && builders.Count < Limits.IdleBuilders)
            {
                builders.Push(builder);
                return;
            }
        }

        builder.Dispose();
    }

    private RecordBatchBuilder NewBuilder(string topic)
    {
        var batch = new RecordBatchOptions
        {
            Compression = options.Compression,
            CompressionLevel = options.CompressionLevel,
            IsTransactional = options.TransactionalId is not null,
        };
        if (builders.TryPop(out RecordBatchBuilder? builder))
            builder.Reset(batch);
        else
            builder = new RecordBatchBuilder(batch);
        if (options.Compression != CompressionType.None)
            builder.ExpectedCompressionRatio = ratios.Expected(topic);
        return builder;
    }

    private static TimeSpan Left(TimeSpan span) => span > TimeSpan.Zero ? span : TimeSpan.Zero;
}
