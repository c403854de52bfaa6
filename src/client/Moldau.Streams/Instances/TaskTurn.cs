using Moldau.Streams.Contract;

namespace Moldau.Streams.Instances;

/// <summary>
/// Limits the turn of a task by records and by time. With delegates that block, a turn of all buffered records would outlast the transaction or
/// <c>max.poll.interval.ms</c>, and be repeated for ever.
/// </summary>
internal static class TaskTurn
{
    private const int RecordsMax = 1024;
    private const int RecordsPerLookMax = 32;

    private static readonly TimeSpan DurationMax = TimeSpan.FromMilliseconds(50);

    /// <summary>Processes buffered records. Returns whether the task could go on at once.</summary>
    public static bool Run(IStreamTask task, TimeProvider time)
    {
        long began = time.GetTimestamp();
        for (int done = 0; done < RecordsMax && time.GetElapsedTime(began) < DurationMax; )
        {
            int records = Math.Clamp(done, 1, RecordsPerLookMax);
            if (task.Process(records) < records)
                return false;
            done += records;
        }

        return true;
    }
}
