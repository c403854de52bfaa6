using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Moldau.Protocol;
using Moldau.Runtime;
using Moldau.Storage;
using Moldau.Storage.Scheduling;

namespace Moldau.Broker.Partitions;

/// <summary>
/// Moves logs between the log directories of this node (KIP-113). Up to <c>num.replica.alter.log.dirs.threads</c> moves run at the same
/// time and share the bandwidth of <c>replica.alter.log.dirs.io.max.bytes.per.second</c>. Asks the controller for the new directory before
/// the copy replaces the log. Thread-safe.
/// </summary>
internal sealed class ReplicaMover(
    LogStore store,
    DirectoryAssignments assignments,
    Func<long> bytesPerSecond,
    int loopsMax,
    IScheduler scheduler,
    ILogger logger
)
{
    /// <summary>Maximum number of bytes that a move to another log directory copies in one step. The throttle may allow fewer.</summary>
    private const int MoveStepBytes = 1024 * 1024;

    /// <summary>Pause before a move continues after retention or the cleaner has removed the files that it was reading.</summary>
    private static readonly TimeSpan MoveRetry = TimeSpan.FromMilliseconds(100);

    /// <summary>Minimum pause for which a throttled move sets a timer.</summary>
    private static readonly TimeSpan ShortestPause = TimeSpan.FromMilliseconds(1);

    private readonly Lock gate = new();
    private readonly ConcurrentQueue<(LogMove Move, Uuid TopicId)> waiting = new();
    private readonly List<BackgroundLoop> loops = [];

    // The directories that the controller was told of and that may prove wrong.
    private readonly ConcurrentDictionary<(Uuid TopicId, int Partition), Uuid> announced = new();
    private int running;
    private bool isStopped;

    private long Rate => Math.Max(1, bytesPerSecond() / Math.Max(1, Volatile.Read(ref running)));

    /// <summary>Starts to move a log and cancels an earlier move of it. Blocks on the disk.</summary>
    public void Begin(HostedPartition partition, LogDirectory target)
    {
        logger.MoveBegun(partition.Name.ToString(), partition.Log.Directory.Path, target.Path);
        lock (gate)
        {
            if (isStopped)
                return;
            waiting.Enqueue((store.Moves.Begin(partition.Log, target), partition.TopicId));
            if (loops.Count < loopsMax)
                loops.Add(BackgroundLoop.Run(scheduler, "replica-mover", MoveWaitingAsync));
            loops.ForEach(static loop => loop.Wake());
        }
    }

    /// <summary>Stops all moves. Completes when their current steps have ended. The next start of the node resumes the moves.</summary>
    public Task StopAsync()
    {
        lock (gate)
            isStopped = true;
        return Task.WhenAll(loops.Select(static loop => loop.StopAsync()));
    }

    private async Task MoveWaitingAsync(CancellationToken stopped)
    {
        while (!stopped.IsCancellationRequested && waiting.TryDequeue(out (LogMove Move, Uuid TopicId) next))
        {
            Interlocked.Increment(ref running);
            await MoveAsync(next.Move, (next.TopicId, next.Move.Log.Partition.Partition), stopped);
            Interlocked.Decrement(ref running);
            CorrectDirectory(next.Move, (next.TopicId, next.Move.Log.Partition.Partition));
        }
    }

    // Before metadata.version 3.7-IV2 the controller is told after the move. It has to forget the directory of a move that has failed, also of
    // one that was replaced by another.
    private void CorrectDirectory(LogMove move, (Uuid TopicId, int Partition) partition)
    {
        if (store.Moves.Find(move.Log.Partition) is not null || store.Find(move.Log.Partition) != move.Log)
            return;
        bool isKnown = announced.TryRemove(partition, out Uuid directory)
            ? directory == move.Log.Directory.Id
            : move.Outcome != MoveOutcome.Moved;
        if (!isKnown)
            assignments.Assign(partition, move.Log.Directory.Id);
    }

    // The controller gets the new directory before the copy replaces the log, as in Kafka. If the node ended in between and started without
    // one of the directories, it would otherwise take the log for a new one, and create it empty.
    private async Task MoveAsync(LogMove move, (Uuid TopicId, int Partition) partition, CancellationToken stopped)
    {
        using var accepted = new Signal(scheduler.Time);
        move.IsHeld = assignments.IsSupported && move.Target.Id != Uuid.Zero;
        while (move.Outcome == MoveOutcome.Copied)
        {
            // The controller may have refused the request, or another assignment may have replaced it.
            if (move.IsWaiting && move.IsHeld && !assignments.IsPending(partition, move.Target.Id))
            {
                move.IsAnnounced = true;
                announced[partition] = move.Target.Id;
                assignments.Assign(partition, move.Target.Id, accepted: () =>
                {
                    move.IsHeld = false;
                    accepted.Set();
                });
            }

            if (move.IsHeld && move.IsAnnounced)
                await accepted.WaitAsync(MoveRetry);
            int copied = await StepAsync(move);
            stopped.ThrowIfCancellationRequested();
            // If nothing was copied although the move is not complete, retention or the cleaner has removed the files that were being read.
            if (copied == 0 && !move.IsWaiting && move.Outcome == MoveOutcome.Copied)
                await scheduler.Delay(MoveRetry, stopped);
            await ThrottleAsync(move, copied, stopped);
        }
    }

    private Task<int> StepAsync(LogMove move)
    {
        int share = Math.Min(move.Log.Directory.Io.ShareOf(IoClass.Reassignment).Bytes, move.Target.Io.ShareOf(IoClass.Reassignment).Bytes);
        return scheduler.ComputeOn(move.Target.Path, () => move.Step((int)Math.Min(Math.Min(MoveStepBytes, share), Rate)));
    }

    // Waits in short steps, because the throttle may be raised and the move may be cancelled: with a low throttle, the copy of one batch
    // can stand for hours.
    private async Task ThrottleAsync(LogMove move, double copied, CancellationToken stopped)
    {
        while (move.Outcome == MoveOutcome.Copied)
        {
            long rate = Rate;
            TimeSpan pause = TimeSpan.FromSeconds(Math.Min(copied / rate, Limits.ThrottleCheckMs / 1000.0));
            if (pause < ShortestPause)
                return;
            await scheduler.Delay(pause, stopped);
            copied -= rate * pause.TotalSeconds;
        }
    }
}
