using Moldau.Runtime.Files;
using Moldau.Storage.Directories;

namespace Moldau.Storage;

/// <summary>
/// Represents the move of a log to another directory (KIP-113). Its records are copied to a folder there while the log is in use, and the
/// complete copy replaces the log.
/// The caller runs <see cref="Step"/> until the move ends. If the node ends first, the next start begins again. Thread-safe: one step at a
/// time.
/// </summary>
public sealed class LogMove
{
    private readonly Lock gate = new();
    private readonly LogStore store;
    private readonly LogCopy copy;

    internal LogMove(LogStore store, PartitionLog log, LogDirectory target, string folder)
    {
        this.store = store;
        Log = log;
        Target = target;
        Outcome = log.Directory == target ? MoveOutcome.Moved : MoveOutcome.Copied;
        copy = new LogCopy(log, target, folder);
    }

    /// <summary>Gets the log.</summary>
    public PartitionLog Log { get; }

    /// <summary>Gets the new directory.</summary>
    public LogDirectory Target { get; }

    /// <summary>Gets the state of the move: <see cref="MoveOutcome.Copied"/> until it has ended.</summary>
    public MoveOutcome Outcome { get; private set; }

    /// <summary>
    /// Gets or sets whether the move waits before the copy replaces the log: the metadata does not have the new directory yet.
    /// </summary>
    public bool IsHeld
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>Gets or sets whether the controller was told of the new directory.</summary>
    public bool IsAnnounced
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>Gets whether the last step has copied everything, and the move is held.</summary>
    public bool IsWaiting { get; private set; }

    /// <summary>Gets the number of records that are not copied yet.</summary>
    public long OffsetLag => Math.Max(0, Log.LogEndOffset - copy.State.End.Offset);

    /// <summary>Gets the size of the copy.</summary>
    public long SizeInBytes => copy.State.SizeInBytes;

    /// <summary>
    /// Copies the next batches, or completes the move if everything is copied. Appends wait for the final flushes, so that the copy misses
    /// none. Blocking. Returns the bytes copied; <see cref="Outcome"/> tells whether the move has ended.
    /// </summary>
    /// <param name="bytesMax">The maximum bytes to copy. A batch is copied completely.</param>
    public int Step(int bytesMax)
    {
        lock (gate)
        {
            if (Outcome != MoveOutcome.Copied)
                return 0;
            if (Log.State.Closed || Log.Directory.IsOffline || Target.IsOffline)
                return End(MoveOutcome.Failed);
            try
            {
                CheckTarget(bytesMax);
                int bytes = copy.Continue(bytesMax);
                IsWaiting = copy.IsCaughtUp && IsHeld;
                if (copy.IsCaughtUp && !IsWaiting && LogSwap.Run(store, Log, copy))
                    End(MoveOutcome.Moved);
                return bytes;
            }
            catch (IOException damaged)
                when (damaged is FolderTakenException || (damaged is not FileNotFoundException && Cleaning.LogCleaner.IsDamage(damaged)))
            {
                // A truncation has removed what was read. The next step starts over.
                if (copy.IsOutdated)
                    return 0;
                LogMessages.MoveFailed(store.Logger, damaged, Log.Partition, Target.Path);
            }
            catch (FileNotFoundException)
            {
                // Retention has removed a segment. The next step continues at the new log start.
                return 0;
            }
            catch (LogUnavailableException)
            {
                // The log was deleted, or its copy has failed.
            }
            catch (SourceFailedException broken)
            {
                Log.Directory.Fail(broken.InnerException!);
            }
            catch (IOException broken)
            {
                // A directory without space for the log stays online.
                if (Target.StaysOnlineAfter(broken))
                    LogMessages.MoveFailed(store.Logger, broken, Log.Partition, Target.Path);
                else
                    Target.Fail(broken);
            }

            return End(MoveOutcome.Failed);
        }
    }

    /// <summary>Cancels the move and deletes the copy. Does nothing if the move has ended. Blocking.</summary>
    public void Cancel()
    {
        lock (gate)
        {
            if (Outcome == MoveOutcome.Copied)
                End(MoveOutcome.Cancelled);
        }
    }

    /// <summary>Ends the move when the node stops. The copy is kept, so that the next start begins the move again.</summary>
    internal void Abandon()
    {
        lock (gate)
        {
            Outcome = MoveOutcome.Cancelled;
            copy.State.Close();
        }
    }

    private void CheckTarget(int bytes)
    {
        string name = Log.Partition.ToString(),
            folder = Path.Join(Target.Path, name);
        if (!FolderClaim.IsFree(Target, name, Log.TopicId))
            throw new FolderTakenException(Log.Partition, folder);
        if (!Target.HasRoomFor(bytes))
            throw new DiskException(DiskFailure.Full, Target.Path, $"{Target.Path}: no space for the log");
        RemoveUnused(folder);
    }

    // The log could not be created here earlier, and the copy needs the name. The removal is durable before the log loses its own name: a
    // start that finds the unused folder would discard the copy.
    private void RemoveUnused(string folder)
    {
        if (Target.Files.DirectoryExists(folder))
        {
            Target.Files.DeleteDirectory(folder);
            Target.NameRemoved();
        }

        Target.FlushRemovalsOrThrow();
    }

    private int End(MoveOutcome outcome)
    {
        Outcome = outcome;
        store.Moves.Ended(this);
        if (outcome == MoveOutcome.Moved)
            return 0;
        // If its directory failed during the swap, the log may have lost its name. Then the next start uses the complete copy.
        if (copy.IsComplete)
            copy.KeepForNextStart();
        else
            copy.Discard(FolderNames.Deleted(Log.Partition, store.Unique()));
        return 0;
    }
}

/// <summary>Specifies the state of a move.</summary>
public enum MoveOutcome
{
    /// <summary>The move is in progress.</summary>
    Copied,

    /// <summary>The log is in its new directory.</summary>
    Moved,

    /// <summary>The move was cancelled.</summary>
    Cancelled,

    /// <summary>A directory failed, the log is gone or damaged, or resources are missing.</summary>
    Failed,
}
