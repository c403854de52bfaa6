using System.Collections.Concurrent;
using Moldau.Protocol;
using Moldau.Storage.Directories;

namespace Moldau.Storage;

/// <summary>Keeps the moves of logs between directories: those in progress, and those that the last run has left. Thread-safe.</summary>
public sealed class DirectoryMoves
{
    private readonly ConcurrentDictionary<TopicPartition, LogMove> running = new();
    private readonly ConcurrentDictionary<TopicPartition, LogDirectory> interrupted = new();
    private readonly LogStore store;

    internal DirectoryMoves(LogStore store) => this.store = store;

    /// <summary>Gets the moves in progress, ordered by topic and partition.</summary>
    public IEnumerable<LogMove> Running =>
        running
            .Values.OrderBy(static move => move.Log.Partition.Topic, StringComparer.Ordinal)
            .ThenBy(static move => move.Log.Partition.Partition);

    /// <summary>Gets the incomplete copies of interrupted moves whose logs were not found, until they are settled.</summary>
    internal List<FoundLog> AbandonedCopies { get; } = [];

    /// <summary>Returns whether a log can be moved: the folder name of the copy is longer than that of the log.</summary>
    public static bool CanMove(TopicPartition partition) => FolderNames.Future(partition, UInt128.Zero) is not null;

    /// <summary>Returns the move of a log, or null.</summary>
    public LogMove? Find(TopicPartition partition) => running.GetValueOrDefault(partition);

    /// <summary>
    /// Starts to move a log. An earlier move of the log is cancelled. The caller runs the steps of the move, which has ended already if the
    /// log is in the directory. Blocking.
    /// </summary>
    public LogMove Begin(PartitionLog log, LogDirectory target)
    {
        Find(log.Partition)?.Cancel();
        var move = new LogMove(store, log, target, Path.Join(target.Path, FolderNames.Future(log.Partition, store.Unique())));
        if (move.Outcome == MoveOutcome.Copied)
            Invariant.That(running.TryAdd(log.Partition, move));
        return move;
    }

    /// <summary>
    /// Decides on the incomplete copies of interrupted moves whose logs were not found. One in the directory that the metadata has for its
    /// partition becomes the log, as in Kafka, for <see cref="LogStore.OpenUntouched"/>; the others are renamed to <c>-stray</c>. Blocking.
    /// Called by one thread.
    /// </summary>
    public void SettleAbandonedCopies(Func<TopicPartition, Uuid?> assignedDirectory)
    {
        var resolution = new InterruptedMoves(store);
        foreach (FoundLog copy in AbandonedCopies)
            resolution.Settle(copy, assignedDirectory(copy.Partition));
        AbandonedCopies.Clear();
    }

    /// <summary>Returns the directory that a log was being moved to when the node ended, or null. Later calls return null.</summary>
    public LogDirectory? TakeInterrupted(TopicPartition partition) =>
        interrupted.TryRemove(partition, out LogDirectory? target) ? target : null;

    internal void Interrupted(TopicPartition partition, LogDirectory target) => interrupted[partition] = target;

    internal void Ended(LogMove move) => running.TryRemove(KeyValuePair.Create(move.Log.Partition, move));

    /// <summary>Gives up the move of a log that is closed. The next log of this name may belong to another topic. Blocking.</summary>
    internal void Forget(TopicPartition partition)
    {
        Find(partition)?.Cancel();
        interrupted.TryRemove(partition, out _);
    }
}
