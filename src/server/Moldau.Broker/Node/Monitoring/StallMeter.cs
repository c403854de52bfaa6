using Moldau.Metadata.Demoting;
using Moldau.Protocol;
using Moldau.Storage;

namespace Moldau.Broker.Node.Monitoring;

/// <summary>
/// Measures for how long the flushes of each log directory have made no progress (docs/design/replication.md#stalls). Thread-safe.
/// </summary>
/// <param name="directories">Returns the directories for whose flushes writes wait.</param>
/// <param name="nowMs">Returns the monotonic time.</param>
internal sealed class StallMeter(Func<IReadOnlyList<LogDirectory>> directories, Func<long> nowMs)
{
    /// <summary>A longer time between two samples means that the process has paused, which says nothing about a volume.</summary>
    private const long PauseMs = 350;

    private readonly Lock gate = new();
    private readonly Dictionary<Uuid, StallLimit> limits = [];
    private long sampledMs = long.MinValue / 2,
        runningSinceMs;

    /// <summary>Returns the directories that wait at present. Called at least ten times a second.</summary>
    public DirectoryStall[] Sample()
    {
        DirectoryStall[] stalls = [];
        lock (gate)
        {
            long now = nowMs();
            if (now - sampledMs > PauseMs)
                runningSinceMs = now;
            sampledMs = now;
            foreach (LogDirectory directory in directories())
            {
                if (directory.IsOffline || directory.Id == Uuid.Zero)
                    continue;
                if (!limits.TryGetValue(directory.Id, out StallLimit? limit))
                    limits[directory.Id] = limit = new StallLimit();
                int forMs = int.CreateSaturating(Math.Min(directory.StalledFor.TotalMilliseconds, now - runningSinceMs)),
                    limitMs = limit.Sample(now, forMs);
                if (forMs >= DirectoryStall.ReportedMs)
                    stalls = [.. stalls, new DirectoryStall(directory.Id, forMs, limitMs)];
            }
        }

        return stalls;
    }
}
