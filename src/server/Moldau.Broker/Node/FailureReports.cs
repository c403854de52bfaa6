using Moldau.Broker.Scheduling;
using Moldau.Protocol;
using Moldau.Runtime;

namespace Moldau.Broker.Node;

/// <summary>
/// The exception that stops the node when the failure of a log directory could not be reported: the controller would not elect other
/// leaders for the partitions in it.
/// </summary>
internal sealed class DirectoryFailureNotReportedException(Uuid directory, TimeSpan time)
    : Exception(
        $"the failure of log directory {directory} could not be reported to the controller within {time.TotalMilliseconds:0} ms (log.dir.failure.timeout.ms); it would not elect other leaders for the partitions in it"
    );

/// <summary>
/// Tracks which failures of log directories have been reported to the controller (KIP-858). If a report takes longer than
/// <c>log.dir.failure.timeout.ms</c>, the node is stopped: its session then expires, and the controller elects other leaders. Thread-safe.
/// A failed directory stays failed until the node is restarted.
/// </summary>
internal sealed class FailureReports(Purgatory deadlines, TimeSpan timeout, IScheduler scheduler, Action<Exception> fatal)
{
    private readonly Lock gate = new();
    private readonly Dictionary<Uuid, Waiter> acknowledgements = [];
    private bool isEnded;

    /// <summary>Starts the timeout for each offline directory that is not tracked yet.</summary>
    public void Track(IEnumerable<Uuid> directories)
    {
        long deadline = deadlines.DeadlineAfter(timeout);
        lock (gate)
        {
            if (isEnded)
                return;
            foreach (Uuid directory in directories)
            {
                var acknowledgement = new Waiter();
                if (acknowledgements.TryAdd(directory, acknowledgement))
                    _ = scheduler.Start("directory failure", () => WatchAsync(directory, acknowledgement, deadline));
            }
        }
    }

    /// <summary>Called when the controller has accepted a heartbeat with these offline directories.</summary>
    public void Acknowledge(IEnumerable<Uuid> directories)
    {
        lock (gate)
        {
            foreach (Uuid directory in directories)
            {
                if (acknowledgements.TryGetValue(directory, out Waiter? acknowledgement))
                    acknowledgement.TryEnd(true);
            }
        }
    }

    /// <summary>Ends all timeouts, because the node stops.</summary>
    public void End()
    {
        lock (gate)
        {
            isEnded = true;
            foreach (Waiter acknowledgement in acknowledgements.Values)
                acknowledgement.TryEnd(true);
        }
    }

    private async Task WatchAsync(Uuid directory, Waiter acknowledgement, long deadline)
    {
        if (!await deadlines.WaitAsync(acknowledgement, deadline, CancellationToken.None))
            fatal(new DirectoryFailureNotReportedException(directory, timeout));
    }
}
