using Moldau.Broker.Partitions;
using Moldau.Broker.Scheduling;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Replication;
using Moldau.Storage;

namespace Moldau.Broker.Replication;

/// <summary>Represents the last batch of a log that has an identity, by which it is compared with a replica that may be of another history.</summary>
internal sealed record LastBatch(PartitionLog Log, BatchIdentity Identity)
{
    private const int ReadsMax = 16;

    /// <summary>Gets what to read of the other replica.</summary>
    public ReplicaRange Range => new(Log.Partition, Log.TopicId, Identity.LastOffset, Identity.Epoch, Identity.Bytes);

    /// <summary>Returns that of a log, or of its part below an offset; null if there is none near that end.</summary>
    public static async Task<LastBatch?> ReadAsync(PartitionLog log, DirectoryThreads threads, long below = long.MaxValue)
    {
        for (long end = Math.Min(below, log.LogEndOffset), reads = 0; end > log.LocalStartOffset && reads < ReadsMax; reads++)
        {
            ReadOnlyMemory<byte> batch = default;
            await threads.RunAsync(log.Directory.Path, () => batch = StoredReplicas.Copy(log, new ReadRange(end - 1, end, 1)).Records);
            if (BatchIdentity.Of(batch.Span) is { } identity)
                return new LastBatch(log, identity);
            long damagedFrom = log.Damage.LastOrDefault(range => range.From < end && range.To >= end)?.From ?? end;
            end = Math.Min(end - 1, batch.IsEmpty ? damagedFrom : new RecordBatchHeader(batch.Span).BaseOffset);
        }

        return null;
    }

    /// <summary>Judges the answer to <see cref="Range"/>.</summary>
    public HistoryVerdict Judge(in ReplicaRecords answer) =>
        answer switch
        {
            { Error: ErrorCode.KafkaStorageError or ErrorCode.NotLeaderOrFollower } => HistoryVerdict.Again,
            { Error: ErrorCode.UnknownTopicId or ErrorCode.InconsistentTopicId or ErrorCode.UnknownTopicOrPartition } =>
                HistoryVerdict.Again,
            { Error: ErrorCode.OffsetOutOfRange } => HistoryVerdict.Same,
            { Error: not ErrorCode.None } or { Records.IsEmpty: false } => Identity.Judge(answer.Records.Span),
            { Divergence: null, HadRoom: false } => HistoryVerdict.Again,
            // A leader has all records of its own epoch. If it is only shorter, it may have grown by the next fetch.
            _ => answer.LeadsIn == Identity.Epoch ? HistoryVerdict.Other : HistoryVerdict.Same,
        };
}
