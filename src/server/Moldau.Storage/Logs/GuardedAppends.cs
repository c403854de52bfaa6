using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Storage.Directories;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Logs;

/// <summary>Runs appends while the disk may be full, hang or fail, and a move may replace the state of the log.</summary>
internal static class GuardedAppends
{
    /// <summary>See <see cref="PartitionLog.AppendAsLeader"/>.</summary>
    public static AppendResult AsLeader(PartitionLog log, Memory<byte> records, in AppendContext context)
    {
        if (!MayAppend(log.State, records.Length, context.Origin == AppendOrigin.Client ? SpaceUse.Records : SpaceUse.OwnTopics))
            return Refuse(log.State);
        ProduceFailure? failure = ProduceValidator.Validate(
            records,
            context.Check is null ? log.State.Rules.Options : log.State.Rules.Options with { Check = context.Check },
            context.ProduceVersion,
            context.Origin,
            log.Directory.NowMs,
            out ValidatedBatch batch
        );
        if (failure is not null)
            return AppendResult.Fail(failure, log.LogStartOffset);
        AppendResult result;
        LogSegment activeBefore = log.State.Active;
        using (batch)
        {
            try
            {
                FirstAppend.Prepare(log.State);
                LogState used;
                // If the log was moved meanwhile its old state is closed, and the batch goes to the new one.
                do result = LeaderAppend.Append(used = log.State, batch, context);
                while (result.Error == ErrorCode.NotLeaderOrFollower && used != log.State);
            }
            catch (RecordFormatException damaged)
            {
                return AppendResult.Fail(ErrorCode.InvalidRecord, damaged.Message, log.LogStartOffset);
            }
            catch (IOException broken)
            {
                return Refuse(log, broken);
            }
        }

        if (result.Error == ErrorCode.None && !result.IsDuplicate)
            AfterAppend(log, records.Length, activeBefore);
        return result;
    }

    /// <summary>See <see cref="PartitionLog.AppendAsFollower"/>, and with a mode <see cref="PartitionLog.AppendCopied"/>.</summary>
    public static AppendResult AsFollower(PartitionLog log, ReadOnlyMemory<byte> records, int leaderEpoch, WriteMode? mode)
    {
        if (!MayAppend(log.State, records.Length, log.SpaceUse))
            return Refuse(log.State);
        ReplicatedRecords found = ReplicatedRecords.Scan(records.Span, leaderEpoch);
        AppendResult result;
        LogSegment activeBefore = log.State.Active;
        try
        {
            FirstAppend.Prepare(log.State);
            LogState used;
            do result = FollowerAppend.Append(used = log.State, records[..found.ValidBytes], found, leaderEpoch, mode);
            while (result.Error == ErrorCode.NotLeaderOrFollower && used != log.State);
        }
        catch (IOException broken) when (broken is not UnexpectedAppendOffsetException and not RecordFormatException)
        {
            return Refuse(log, broken);
        }

        if (result.Error == ErrorCode.None && found.BatchCount > 0)
            AfterAppend(log, found.ValidBytes, activeBefore);
        return result;
    }

    private static void AfterAppend(PartitionLog log, int bytes, LogSegment activeBefore)
    {
        LogState now = log.State;
        try
        {
            // Producers do not wait for a replica that catches up. Its fetcher bounds what it has ahead.
            if (now.Flush.IsOnAppend && !log.IsCatchingUp)
                now.Ticket.Appended(bytes);
            bool flushesAll = now.Flush.IsOnAppend || now.End.Offset - now.Flush.InPlace.Offset >= now.Config.FlushMessages;
            if (flushesAll)
                LogFlush.Request(now, FlushScope.All);
            // The manifest and the cleaner take only segments that are flushed in place, and should not wait for the journal's release.
            if (flushesAll ? now.Flush.HasRolled : now.Active != activeBefore)
                LogFlush.Request(now, FlushScope.Rolled);
            log.Directory.Listener.Appended(log);
        }
        catch (Exception unexpected) when (unexpected is not IOException)
        {
            // A flush that counts as requested may never run, and a retry of the batch would wait for it.
            now.Directory.Halt(unexpected);
            throw;
        }
    }

    // A thread that writes to a disk that hangs cannot be freed. The node cannot do without its metadata log.
    private static bool MayAppend(LogState log, int bytes, SpaceUse use)
    {
        log.Directory.Watch.Changing();
        if (use == SpaceUse.Records && log.Directory.Io.Backlog.Refuses)
            return false;
        return use == SpaceUse.MetadataLog || (!log.IsBlocked && log.Directory.HasRoomFor(bytes, use));
    }

    private static AppendResult Refuse(LogState log) =>
        AppendResult.Fail(
            ErrorCode.KafkaStorageError,
            log.IsBlocked || log.Directory.Io.Backlog.Refuses
                ? $"the disk of log directory {log.WaitsFor ?? log.Directory} does not answer"
                : $"the volume of log directory {log.Directory} is full; records are accepted again once there is space",
            (Offset)log.LogStartOffset
        );

    private static AppendResult Refuse(PartitionLog log, IOException broken)
    {
        log.HandleFailure(broken);
        return AppendResult.Fail(ErrorCode.KafkaStorageError, broken.Message, log.LogStartOffset);
    }
}
