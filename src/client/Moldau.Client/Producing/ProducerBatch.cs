using System.Buffers.Binary;
using System.Diagnostics;
using Moldau.Protocol;
using Moldau.Protocol.Batches;

namespace Moldau.Client.Producing;

/// <summary>Represents the result of a delivered batch: its position in the log, or the batches that have replaced it.</summary>
internal readonly record struct BatchOutcome(long BaseOffset, long AppendTimeMs, BatchParts? Parts = null);

/// <summary>Represents a broker's refusal of a batch because of its records.</summary>
/// <param name="Message">The reason for the batch.</param>
/// <param name="Reasons">The records at fault, by their position in the batch (KIP-467); empty if that is all of them.</param>
internal sealed record BatchRefusal(string Message, IReadOnlyDictionary<int, string?> Reasons)
{
    /// <summary>Returns the reason for the record at a position; null if it is not at fault.</summary>
    public string? Of(int position) =>
        Reasons.Count == 0 ? Message
        : Reasons.TryGetValue(position, out string? own) ? own ?? Message
        : null;
}

/// <summary>Represents the batches that replace a refused one: its halves if it was too large, or its invalid records and those between.</summary>
internal sealed class BatchParts(params ProducerBatch[] parts)
{
    private readonly int[] starts = Array.ConvertAll(parts, static part => part.First);

    /// <summary>Gets the parts in the order of their records.</summary>
    public IReadOnlyList<ProducerBatch> All => parts;

    /// <summary>Returns the part that contains the record with an index.</summary>
    public ProducerBatch Of(int index)
    {
        int found = Array.BinarySearch(starts, index);
        return parts[found >= 0 ? found : ~found - 1];
    }
}

/// <summary>
/// Represents a batch of records for one partition. The accumulator's lock guards the state. After the batch is sealed, only the sender
/// uses its bytes.
/// </summary>
internal sealed class ProducerBatch(TopicPartition partition, RecordBatchBuilder builder, long createdAt, ProducerBatch? whole = null)
{
    private readonly TaskCompletionSource<BatchOutcome> outcome = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Memory<byte> bytes;
    private Exception? failure;
    private ProducerIdentity written;
    private int writtenSequence = -1;

    public TopicPartition Partition => partition;

    public RecordBatchBuilder Builder => builder;

    /// <summary>Gets the time of the first record, as a timestamp of the clock.</summary>
    public long CreatedAt => createdAt;

    public Task<BatchOutcome> Outcome => outcome.Task;

    /// <summary>Gets the records whose deliveries were awaited, which the parts of a split batch share.</summary>
    public ObservedRecords Observed { get; } = whole?.Observed ?? new();

    /// <summary>Gets or sets what a broker has found wrong with the records themselves; null if none has.</summary>
    public BatchRefusal? Refusal { get; set; }

    /// <summary>Gets the index of the first record, which is not 0 in the later parts of a split batch.</summary>
    public int First { get; init; }

    /// <summary>Gets or sets the activities of the records, by index; null without a listener.</summary>
    public List<(int Index, Activity Activity)>? Activities { get; set; }

    /// <summary>Gets or sets the buffer memory that the batch uses.</summary>
    public long ReservedBytes { get; set; }

    /// <summary>Gets or sets the place of the batch among those that use memory.</summary>
    public LinkedListNode<ProducerBatch>? Unreleased { get; set; }

    /// <summary>Gets or sets whether the batch has the size to be sent. It may accept further records nevertheless.</summary>
    public bool IsFull { get; set; }

    /// <summary>Gets or sets whether the batch accepts no further records.</summary>
    public bool IsSealed { get; set; }

    /// <summary>Gets or sets the state of the compression, which runs on another thread.</summary>
    public CompressionState Compression { get; set; }

    /// <summary>
    /// Gets or sets whether the memory of the batch was released while it was being compressed, so that its builder is still in use.
    /// </summary>
    public bool IsReleased { get; set; }

    /// <summary>Gets or sets the first sequence number; -1 before the batch is sent, and without idempotence.</summary>
    public int BaseSequence { get; set; } = -1;

    /// <summary>Gets or sets the producer id and epoch to which <see cref="BaseSequence"/> belongs.</summary>
    public ProducerIdentity Identity { get; set; } = ProducerIdentity.None;

    /// <summary>
    /// Gets or sets the place of the batch in its partition. Sequence numbers cannot serve for that, because they wrap around.
    /// </summary>
    public long Order { get; set; } = -1;

    /// <summary>Gets or sets how often the batch was sent.</summary>
    public int Attempts { get; set; }

    /// <summary>Gets or sets whether the batch may be in the log, because an attempt ended without a clear response.</summary>
    public bool MayBeWritten { get; set; }

    /// <summary>Gets or sets when the batch can be sent again, as a timestamp of the clock.</summary>
    public long NotBefore { get; set; }

    /// <summary>Gets or sets the broker to which the batch is in flight; -1 if it is not in flight.</summary>
    public int SentTo { get; set; } = -1;

    /// <summary>Gets or sets the id of the topic to which the batch was sent last.</summary>
    public Uuid TopicId { get; set; }

    /// <summary>Compresses the batch before <see cref="Encode"/>, which throws the exception if there is one.</summary>
    /// <returns>The size of the batch in bytes; 0 after an exception.</returns>
    public int Compress()
    {
        try
        {
            bytes = builder.Build();
        }
        catch (Exception e)
        {
            // For example, the codec does not support the compression level.
            failure = e;
        }

        return bytes.Length;
    }

    /// <summary>Gets the size of the encoded batch; an estimate before it is compressed.</summary>
    public int SizeInBytes => bytes.IsEmpty ? builder.EstimatedSizeInBytes : bytes.Length;

    /// <summary>Returns the encoded batch.</summary>
    public ReadOnlyMemory<byte> Encode()
    {
        if (failure is not null)
            throw new InvalidOperationException(failure.Message, failure);
        if (bytes.IsEmpty)
            bytes = builder.Build();
        // The builder does not know the producer id and the sequence number, and both can change before a retry.
        if (Identity != written || BaseSequence != writtenSequence)
        {
            Span<byte> span = bytes.Span;
            BinaryPrimitives.WriteInt64BigEndian(span[RecordBatchLayout.ProducerId..], Identity.Id);
            BinaryPrimitives.WriteInt16BigEndian(span[RecordBatchLayout.ProducerEpoch..], Identity.Epoch);
            BinaryPrimitives.WriteInt32BigEndian(span[RecordBatchLayout.BaseSequence..], BaseSequence);
            RecordBatch.WriteCrc(span);
            written = Identity;
            writtenSequence = BaseSequence;
        }

        return bytes;
    }

    /// <summary>Returns whether the batch precedes another one of the same partition.</summary>
    public bool IsBefore(ProducerBatch other) => Order < other.Order || (Order == other.Order && First < other.First);

    /// <summary>Waits until all records were delivered or have failed, including those that were moved to other batches.</summary>
    public async Task WaitForOutcomeAsync()
    {
        if ((await Outcome).Parts is not { } parts)
            return;
        foreach (ProducerBatch part in parts.All.SkipLast(1))
            await part.WaitForOutcomeAsync()
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        await parts.All[^1].WaitForOutcomeAsync();
    }

    /// <summary>Completes the deliveries. Returns false if they were completed before.</summary>
    public bool Succeed(BatchOutcome result) => outcome.TrySetResult(result);

    /// <summary>Fails the deliveries. Returns false if they were completed before.</summary>
    public bool Fail(KafkaException failure)
    {
        if (!outcome.TrySetException(failure))
            return false;
        // The caller may not await the delivery: reading the exception marks it as observed.
        _ = outcome.Task.Exception;
        return true;
    }
}

/// <summary>Defines the states of a batch on its way to its compressed form.</summary>
internal enum CompressionState
{
    /// <summary>The batch is not sealed yet.</summary>
    None,

    /// <summary>A thread compresses the batch.</summary>
    Running,

    /// <summary>The batch can be sent.</summary>
    Done,
}

/// <summary>Represents the id and epoch of an idempotent producer.</summary>
internal readonly record struct ProducerIdentity(long Id, short Epoch)
{
    public static readonly ProducerIdentity None = new(-1, -1);
}
