using Moldau.Protocol;
using Moldau.Storage.Integrity;

namespace Moldau.Storage.Logs;

/// <summary>
/// Runs reads while retention and truncations may remove segments and a move may replace the state of the log. The only place that handles
/// a failed read: a damaged batch or a missing file does not concern the directory, any other failure takes it offline.
/// </summary>
internal static class GuardedReads
{
    /// <summary>See <see cref="PartitionLog.Read"/>.</summary>
    public static LogReadResult Read(PartitionLog log, in SegmentRead read)
    {
        LogReadResult found = Run(log, read, static (state, wanted) => LogReader.Read(state, wanted), default, out ErrorCode error);
        return error == ErrorCode.None ? found : LogReadResult.Fail(error, log.State);
    }

    /// <summary>Runs a read. Returns another value if it fails.</summary>
    public static T Run<T>(PartitionLog log, Func<LogState, T> read, T otherwise) => Run(log, read, otherwise, out _);

    /// <summary>Runs a read and returns its error, for callers whose clients would take the other value for the answer.</summary>
    public static T Run<T>(PartitionLog log, Func<LogState, T> read, T otherwise, out ErrorCode error) =>
        Run(log, read, static (state, each) => each(state), otherwise, out error);

    // Takes an argument, so that a fetch allocates no closure.
    private static T Run<TArgument, T>(
        PartitionLog log,
        TArgument argument,
        Func<LogState, TArgument, T> read,
        T otherwise,
        out ErrorCode error
    )
    {
        error = ErrorCode.KafkaStorageError;
        for (int attempt = 0; ; attempt++)
        {
            LogState used = log.State;
            int truncations = used.Truncations;
            if (used.Directory.IsOffline)
                return otherwise;
            try
            {
                T found = read(used, argument);
                error = ErrorCode.None;
                return found;
            }
            catch (IOException broken)
            {
                if (IsOutdated(used, truncations, attempt, broken))
                    continue;
                error = Failed(used, broken);
                return otherwise;
            }
        }
    }

    // Returns whether the read failed because the log has changed: retention has removed a segment, a move has renamed the folder, or a
    // truncation has removed the bytes that were read, or other batches have taken their place. The changes run under the lock. After it is
    // released, segments and paths are current, and the next attempt finds them. Not to be called in an exception filter: that runs while
    // the read still holds the lock of its file, for which a thread with the lock of the log may wait.
    private static bool IsOutdated(LogState used, int truncations, int attempt, IOException broken)
    {
        lock (used.Gate)
            return used.Truncations != truncations || (broken is FileNotFoundException && attempt < Limits.ReadRetries);
    }

    private static ErrorCode Failed(LogState log, IOException broken)
    {
        if (log.Closed)
            return ErrorCode.NotLeaderOrFollower;
        if (broken is DamagedRangeException)
            return ErrorCode.CorruptMessage;
        if (SegmentRead.IsMisfit(broken))
        {
            LogMessages.Unreadable(log.Directory.Logger, broken, log.Partition);
            return ErrorCode.CorruptMessage;
        }

        log.Directory.FailUnlessShortage(broken);
        return ErrorCode.KafkaStorageError;
    }
}
