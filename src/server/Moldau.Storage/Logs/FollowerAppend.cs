using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Storage.Producers;

namespace Moldau.Storage.Logs;

/// <summary>Appends batches that have offsets already.</summary>
internal static class FollowerAppend
{
    /// <summary>Appends verified batches.</summary>
    /// <exception cref="IOException">The write failed.</exception>
    public static AppendResult Append(
        LogState log,
        ReadOnlyMemory<byte> batches,
        in ReplicatedRecords found,
        int leaderEpoch,
        WriteMode? mode
    )
    {
        TransactionMarker?[] markers = Markers(batches);
        lock (log.Gate)
        {
            var start = (Offset)log.LogStartOffset;
            if (log.Directory.IsOffline)
                return AppendResult.Fail(ErrorCode.KafkaStorageError, "the log directory is offline", start);
            if (log.Closed)
                return AppendResult.Fail(ErrorCode.NotLeaderOrFollower, "the log is closed", start);
            if (leaderEpoch < log.Fence)
                return AppendResult.Fail(ErrorCode.FencedLeaderEpoch, $"leader epoch {log.Fence} has begun", start);
            if (mode is not null && (mode != log.Config.WriteMode || found.FirstOffset != log.End.Offset))
                return AppendResult.Fail(ErrorCode.FencedLeaderEpoch, "the log has another writer", start);
            if (found.BatchCount > 0)
            {
                if (found.FirstOffset < log.End.Offset)
                    throw new UnexpectedAppendOffsetException(log.Partition, found.FirstOffset, log.End.Offset);
                var shape = new AppendShape(found.FirstOffset, found.LastOffset, found.MaxTimestampMs);
                LogAppend.Write(log, batches.Span, shape, markers, log.Directory.NowMs);
            }

            return new AppendResult
            {
                BaseOffset = found.FirstOffset,
                LastOffset = found.LastOffset,
                LogAppendTimeMs = -1,
                LogStartOffset = start,
                RecordErrors = [],
            };
        }
    }

    // One entry per control batch, null for those without a producer.
    private static TransactionMarker?[] Markers(ReadOnlyMemory<byte> batches)
    {
        List<TransactionMarker?>? markers = null;
        var walk = new RecordBatchEnumerator(batches.Span);
        while (walk.MoveNext())
        {
            if (!walk.Current.IsControl)
                continue;
            (markers ??= []).Add(
                walk.Current.HasProducerId ? TransactionMarker.Read(batches.Slice(walk.Position, walk.CurrentBytes.Length)) : null
            );
        }

        return markers is null ? [] : [.. markers];
    }
}
