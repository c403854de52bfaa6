using System.Runtime.ExceptionServices;
using Microsoft.Extensions.Logging;
using Moldau.Protocol;
using Moldau.Replication.Registering;
using Moldau.Runtime;
using Moldau.Runtime.Files;
using Moldau.Storage.Checkpoints;
using Moldau.Storage.Directories;
using Moldau.Storage.Files;
using Moldau.Storage.Integrity;
using Moldau.Storage.Journaling;
using Moldau.Storage.Manifests;
using Moldau.Storage.Scheduling;

namespace Moldau.Storage;

/// <summary>
/// Represents one of the node's log directories (<c>log.dirs</c>), the unit of failure. A failed write or flush is final, since the page
/// cache no longer shows what the disk has: nothing in the directory is written or acknowledged until a restart has read it again.
/// </summary>
public sealed class LogDirectory
{
    /// <summary>The folder for what is fetched from a tier. It has Kafka's name, the only other folder that Kafka accepts here.</summary>
    public const string TierCacheFolder = "remote-log-index-cache";

    private readonly LogStore store;
    private readonly Lock namesGate = new();
    private readonly WarningLimiter shortages;
    private Exception? failure;
    private bool namesUnflushed,
        removalsUnflushed;
    private int logCount;
    private long bytesSinceCheckpoint,
        damagedFiles;

    internal LogDirectory(LogStore store, string path, Uuid id)
    {
        this.store = store;
        Path = path;
        BackgroundThreads = $"background flushes in {path}";
        Id = id;
        shortages = new WarningLimiter(store.Scheduler.Time, TimeSpan.FromMilliseconds(Limits.ShortageMessageMs));
        Deletions = new DelayedDeletions(this);
        Space = new VolumeSpace(store.Files, path);
        Io = new IoScheduler(this);
        Commits = new GroupCommit(this);
        Journal = new Journal(this, store.Options);
        EarlyFlushes = new EarlyFlushes(store, this);
        Checkpoints = new OffsetCheckpoints(store, this);
        Housekeeping = new Housekeeping(store, this);
        Watch = new DiskWatch(store, this);
        Quarantine = new Quarantine(this);
        Runs = new RunRecord(this);
    }

    /// <summary>Gets the path of the folder.</summary>
    public string Path { get; }

    /// <summary>Gets the id of the directory (KIP-858); zero if its <c>meta.properties</c> has none.</summary>
    public Uuid Id { get; }

    /// <summary>Gets the memory budget of the node.</summary>
    public MemoryBudget Memory => store.Options.Memory;

    /// <summary>Gets whether the directory has failed.</summary>
    public bool IsOffline => Volatile.Read(ref failure) is not null;

    /// <summary>Gets the cause of the failure, or null.</summary>
    public Exception? Failure => Volatile.Read(ref failure);

    /// <summary>
    /// Gets or sets whether new logs are placed here only if they are assigned explicitly (<c>cordoned.log.dirs</c>, KIP-1066).
    /// </summary>
    public bool IsCordoned
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>Gets whether the directory has only the metadata log (<c>metadata.log.dir</c> outside of <c>log.dirs</c>).</summary>
    internal bool HasMetadataOnly { get; init; }

    /// <summary>Gets the size of the volume.</summary>
    public long TotalBytes => store.Files.TotalBytes(Path);

    /// <summary>Gets the bytes that are free for this user on the volume.</summary>
    public long FreeBytes => store.Files.FreeBytes(Path);

    /// <summary>
    /// Gets whether records are refused because the volume has no space for them, or a quota is used up. Once that was so, there must be as
    /// much space as the reserve before it ends.
    /// </summary>
    public bool IsFull => Housekeeping.IsFull || !Space.HasRoomFor(1);

    /// <summary>Gets whether the volume is far enough from being full that a cache may use it.</summary>
    public bool HasAmpleRoom => Space.HasAmpleRoom;

    /// <summary>Gets whether records can be appended to the logs of the directory at present.</summary>
    public bool CanStoreRecords => !IsOffline && !IsFull && !IsHanging;

    /// <summary>Gets whether a write to the disk hangs at present, so that others are refused.</summary>
    public bool IsBlocked => Watch.IsBlocked;

    /// <summary>Gets whether the disk has not answered for some seconds.</summary>
    public bool IsHanging => Watch.IsHanging;

    /// <summary>
    /// Gets for how long flushes have been awaited without any write reaching the volume, or that of the journal; zero if none is awaited.
    /// Takes no lock.
    /// </summary>
    public TimeSpan StalledFor => TimeSpan.FromTicks(Math.Max(Io.StalledFor.Ticks, Journal.Rounds.StalledFor.Ticks));

    /// <summary>Gets the folder with the files of the journal: <see cref="Path"/>, or one in <c>moldau.journal.dir</c>.</summary>
    public string JournalFolder => Journal.Volume?.Folder ?? Path;

    /// <summary>Gets the I/O scheduler.</summary>
    public IoScheduler Io { get; }

    /// <summary>Gets the counts of flushes and appended bytes.</summary>
    public DirectoryActivity Activity { get; } = new();

    /// <summary>Gets the place for damaged bytes.</summary>
    public Quarantine Quarantine { get; }

    /// <summary>Gets what the last run has left here. Set once, when the directory is opened.</summary>
    public StartFindings Findings
    {
        get;
        internal set
        {
            Invariant.That(ReferenceEquals(field, StartFindings.None));
            field = value;
        }
    } = StartFindings.None;

    /// <summary>Gets the record of the broker's runs, and the signs of a loss.</summary>
    internal RunRecord Runs { get; }

    /// <summary>Gets whether the journal was corrupt or missing at this start, or at one that did not register. Any log may have lost its end.</summary>
    public bool HasLostJournal => Findings.HadLostJournal || Runs.Signs.ContainsKey(LossSign.JournalDamaged);

    /// <summary>Gets all log directories of the node, including this one.</summary>
    public IReadOnlyList<LogDirectory> OfSameNode => store.AllDirectories;

    /// <summary>
    /// Gets the latest broker epoch that the directory had recorded at the start; -1 if there is none. The hidden marker of a clean stop
    /// outlives <c>rm -r *</c>, so it counts only beside checkpoints. The same holds for a void registration.
    /// </summary>
    public long RecordedBrokerEpoch => Runs.BrokerEpoch;

    /// <summary>Gets whether the directory is an older copy: the broker has run with it since, and it has no record of that.</summary>
    public bool IsOutdated => Runs.Signs.ContainsKey(LossSign.OlderCopy);

    internal Cleaning.LogCleaner Cleaner => store.LogCleaner;

    internal Producers.NewProducers NewProducers => store.NewProducers;

    /// <summary>Gets the file system of the directory.</summary>
    public IFileSystem Files => store.Files;

    internal FileHandleCache Handles => store.Handles;

    internal GuardedScheduler Scheduler => store.Scheduler;

    /// <summary>Gets the logger of the store.</summary>
    public ILogger Logger => store.Logger;

    internal long ProducerExpirationMs => store.ProducerExpirationMs;

    /// <summary>Gets the time of day, for timestamps and ages. It may be set back.</summary>
    public long NowMs => store.NowMs;

    /// <summary>Gets the milliseconds of a clock that only runs forward, for delays and intervals.</summary>
    internal long UptimeMs => store.Scheduler.Time.GetTimestamp() / (store.Scheduler.Time.TimestampFrequency / 1000);

    internal DelayedDeletions Deletions { get; }

    /// <summary>Gets the name of the threads for flushes that nobody waits for.</summary>
    internal string BackgroundThreads { get; }

    internal GroupCommit Commits { get; }

    internal EarlyFlushes EarlyFlushes { get; }

    internal Journal Journal { get; }

    /// <summary>Gets the free space of the volume.</summary>
    internal VolumeSpace Space { get; }

    internal Housekeeping Housekeeping { get; }

    internal OffsetCheckpoints Checkpoints { get; }

    internal DiskWatch Watch { get; }

    /// <summary>Held while a checkpoint file is written. Taken by blocking work only.</summary>
    internal Lock CheckpointGate { get; } = new();

    /// <summary>Gets whether this thread is changing the checkpoints or the journal.</summary>
    internal bool IsHeldByThisThread => CheckpointGate.IsHeldByCurrentThread || Journal.IsHeldByThisThread;

    /// <summary>Gets or sets the lock on the folder, released when the store closes.</summary>
    internal IDisposable? FolderLock { get; set; }

    /// <summary>Gets whether the last run stored a high watermark only when the records below it were durable.</summary>
    internal bool HasDurableWatermarks => Runs.Registration is not null && FlushPolicy == FlushPolicy.Fsync;

    /// <summary>Gets or sets whether a high watermark has changed since the last checkpoint.</summary>
    internal bool HighWatermarksChanged { get; set; }

    /// <summary>Gets or sets whether the start of a log has risen since the last checkpoint.</summary>
    internal bool LogStartsChanged
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>
    /// Gets complete copies of logs that are about to be moved here, and those whose moves failed. The next start may need them with their
    /// offsets. Guarded by <see cref="CheckpointGate"/>.
    /// </summary>
    internal List<LogCopy> CompletedCopies { get; } = [];

    /// <summary>Gets the partitions in each checkpoint file. Guarded by <see cref="CheckpointGate"/>.</summary>
    internal Dictionary<string, HashSet<TopicPartition>> Checkpointed { get; } = new(StringComparer.Ordinal);

    /// <summary>Gets the number of logs in the directory, without the metadata log.</summary>
    internal int LogCount => Volatile.Read(ref logCount);

    internal FlushPolicy FlushPolicy => store.Options.FlushPolicy;

    internal long DeletedTailKeptMs => store.Options.DeletedTailKeptMs;

    internal ILogListener Listener => store.Listener;

    internal long BytesSinceCheckpoint => Interlocked.Read(ref bytesSinceCheckpoint);

    /// <summary>Returns the bytes that a node reserves for itself on a volume of a size.</summary>
    public static long ReservedBytesOf(long totalBytes) => VolumeSpace.ReserveOf(totalBytes);

    /// <summary>Logs damage in a file of the directory, and tells the listener.</summary>
    public void Report(DamagedFile file)
    {
        Interlocked.Increment(ref damagedFiles);
        store.Report(file);
    }

    /// <summary>Gets the number of damaged files that were reported.</summary>
    internal long DamagedFiles => Interlocked.Read(ref damagedFiles);

    /// <summary>Reports the duration of a flush, with the wait for a thread.</summary>
    internal void FlushTook(TimeSpan duration)
    {
        Activity.Flushed(duration);
        store.FlushMeasured?.Invoke(duration);
    }

    /// <summary>Reports that a log has forgotten producers at its limit.</summary>
    internal void ProducersForgotten(TopicPartition partition, int count) => store.ForgottenProducers.Add(partition, count, Logger);

    /// <summary>Updates the number of logs.</summary>
    internal void CountLog(TopicPartition partition, int by)
    {
        if (partition != WellKnown.ClusterMetadata)
            Interlocked.Add(ref logCount, by);
    }

    /// <summary>Takes the directory offline. Only the first call has an effect. The caller does not hold the lock of a log.</summary>
    internal void Fail(Exception cause)
    {
        if (Interlocked.CompareExchange(ref failure, cause, null) is not null)
            return;
        try
        {
            MarkerFile.FailedFlush.Write(Files, Path);
        }
        catch (Exception refused) when (refused is IOException or OutOfMemoryException)
        {
            // No record that is acknowledged as durable depends on the marker.
            LogMessages.FailureNotMarked(Logger, Path, refused.Message);
        }

        Io.Backlog.SetStuck(true);
        // The listener informs the operator. This message helps to find the cause.
        LogMessages.DirectoryFailed(Logger, cause, Path);
        Listener.Failed(this, cause);
    }

    /// <inheritdoc cref="GuardedScheduler.Halt"/>
    public void Halt(Exception cause) => Scheduler.Halt(cause);

    /// <summary>Takes the directory offline although its disk works, and tells nobody: the node is about to stop.</summary>
    internal void Freeze(Exception cause) => Interlocked.CompareExchange(ref failure, cause, null);

    /// <summary>
    /// Returns whether the directory stays online after a failure: only space, descriptors or memory were missing, so the operation had no
    /// effect, and earlier writes are not in doubt. The caller is responsible for its own state, and may hold any lock.
    /// </summary>
    /// <param name="cause">The failure.</param>
    /// <param name="wakesHousekeeping">Whether to wake the background loop to free space.</param>
    internal bool StaysOnlineAfter(Exception cause, bool wakesHousekeeping = true)
    {
        switch ((cause as DiskException)?.Failure)
        {
            // The logs are then flushed in place, and their volume takes records as before.
            case DiskFailure.Full when Journal.Volume?.TryReportFull((DiskException)cause) == true:
                return true;
            case DiskFailure.Full:
                if (Space.NoteRefusal() && wakesHousekeeping)
                    Housekeeping.Wake();
                return true;
            case DiskFailure.Exhausted or DiskFailure.InUse:
                if (!shortages.ShouldLog(out _))
                    return true;
                if (cause is DiskException { Failure: DiskFailure.InUse })
                    LogMessages.FileInUse(Logger, Path, cause.Message);
                else
                    LogMessages.Shortage(Logger, Path, cause.Message);
                return true;
            default:
                return false;
        }
    }

    /// <summary>Takes the directory offline, unless it <see cref="StaysOnlineAfter"/> the failure.</summary>
    internal void FailUnlessShortage(Exception cause)
    {
        if (!StaysOnlineAfter(cause))
            Fail(cause);
    }

    /// <summary>Runs work that can be left undone for lack of resources. Any other failure takes the directory offline.</summary>
    /// <returns>The shortage that has left the work undone, or null.</returns>
    internal IOException? Attempt(Action work, bool wakesHousekeeping = true)
    {
        try
        {
            work();
        }
        catch (IOException broken)
        {
            if (StaysOnlineAfter(broken, wakesHousekeeping))
                return broken;
            Fail(broken);
        }

        return null;
    }

    /// <summary>Runs work unless the directory is offline. Any failure takes it offline. Returns whether the work was done.</summary>
    internal bool RunOrFail(Action work)
    {
        if (IsOffline)
            return false;
        try
        {
            work();
            return true;
        }
        catch (IOException broken)
        {
            Fail(broken);
            return false;
        }
    }

    /// <summary>Waits before a flush is repeated that lacked space or descriptors, unless the store closes.</summary>
    internal Task PauseAfterShortageAsync(CancellationToken closing) =>
        Scheduler.PauseAsync(TimeSpan.FromMilliseconds(Limits.ShortagePauseMs), closing);

    /// <summary>Releases the locks on the folders, when the store closes.</summary>
    internal void Unlock()
    {
        Journal.Volume?.Unlock();
        FolderLock?.Dispose();
    }

    /// <summary>Returns a random number.</summary>
    internal UInt128 Unique() => store.Unique();

    /// <summary>Returns whether a number of bytes may be appended. If not, the background loop is woken to free space.</summary>
    internal bool HasRoomFor(int bytes, SpaceUse use = SpaceUse.Records)
    {
        if (Space.HasRoomFor(bytes, use))
            return true;
        if (Space.NoteRefusal())
            Housekeeping.Wake();
        return false;
    }

    /// <summary>Returns whether a file is in the directory.</summary>
    internal bool Contains(string path) =>
        path.Length > Path.Length
        && path.StartsWith(Path, StringComparison.Ordinal)
        && (System.IO.Path.EndsInDirectorySeparator(Path) || System.IO.Path.EndsInDirectorySeparator(path[..(Path.Length + 1)]));

    /// <summary>Runs blocking work on the threads of this directory, so that a device that hangs delays no other.</summary>
    internal Task RunBlocking(Action work) => Scheduler.RunBlockingOn(Path, work);

    /// <summary>
    /// Runs blocking work for each of some logs on a number of threads. Each takes many logs: scheduling ten thousand of them one by one
    /// takes longer than opening them.
    /// </summary>
    internal Task RunBlocking<T>(T[] logs, int threads, Action<T> work)
    {
        int next = -1;
        return Task.WhenAll([.. logs.Take(threads).Select(_ => RunBlocking(Worker))]);

        void Worker()
        {
            for (int i = Interlocked.Increment(ref next); i < logs.Length; i = Interlocked.Increment(ref next))
                work(logs[i]);
        }
    }

    /// <summary>
    /// Runs work for each of some logs on several background threads, so that their flushes share commits of the file system. Blocking.
    /// </summary>
    internal void RunTogether<T>(T[] logs, Action<T> work)
    {
        int next = -1;
        Scheduler.RunOnThreads(BackgroundThreads, Math.Min(logs.Length, Limits.ConcurrentSmallFlushes), () =>
        {
            try
            {
                while (Interlocked.Increment(ref next) is var index && index < logs.Length)
                    work(logs[index]);
            }
            catch (IOException broken)
            {
                // The caller sees the failure of only one thread, which may be a mere shortage.
                FailUnlessShortage(broken);
                throw;
            }
        });
    }

    /// <summary>Deletes all removed files without their delay. Blocking. Returns whether there were any.</summary>
    internal bool ReclaimSpace() => Deletions.Run(long.MaxValue);

    /// <summary>Counts appended bytes. Wakes the background loop if a restart would have to read too many of them.</summary>
    internal void Appended(int bytes)
    {
        Activity.Appended(bytes);
        long before = Interlocked.Add(ref bytesSinceCheckpoint, bytes) - bytes;
        bool isLong = before < Limits.RecoveryScanBytesMax && before + bytes >= Limits.RecoveryScanBytesMax;
        if (Space.Consume(bytes) || isLong)
            Housekeeping.Wake();
    }

    /// <summary>Counts bytes that were written for other purposes than appends.</summary>
    internal void Written(int bytes)
    {
        if (Space.Consume(bytes))
            Housekeeping.Wake();
    }

    internal void ResetBytesSinceCheckpoint() => Interlocked.Exchange(ref bytesSinceCheckpoint, 0);

    /// <summary>Returns whether a log is being moved to another directory.</summary>
    internal bool IsMoving(TopicPartition partition) => store.Moves.Find(partition) is not null;

    /// <summary>Deletes a file or folder after a delay.</summary>
    internal void DeleteLater(string path, long delayMs, bool isFolder = false)
    {
        Deletions.Add(path, isFolder, UptimeMs + delayMs);
        Housekeeping.Wake();
    }

    /// <summary>Records that a folder was created or renamed.</summary>
    internal void NamesChanged()
    {
        lock (namesGate)
            namesUnflushed = true;
    }

    /// <summary>Records that the folder of a log was renamed because the log is gone.</summary>
    internal void NameRemoved()
    {
        lock (namesGate)
            namesUnflushed = removalsUnflushed = true;
    }

    /// <summary>Makes the renames of removed logs durable, if there were any. Blocking. A directory that fails goes offline.</summary>
    /// <exception cref="DiskException">Descriptors or memory are missing, and the removals are not durable yet.</exception>
    internal void FlushRemovals()
    {
        if (Volatile.Read(ref removalsUnflushed))
            FlushNamesOrFail();
    }

    /// <summary>Makes the renames of removed logs durable, if there were any. Blocking.</summary>
    /// <exception cref="IOException">The directory is offline, or descriptors or memory are missing.</exception>
    internal void FlushRemovalsOrThrow()
    {
        FlushRemovals();
        ThrowIfFailed();
    }

    /// <summary>Makes the names of the log folders durable. Blocking. A directory that fails goes offline.</summary>
    /// <exception cref="DiskException">Descriptors or memory are missing, and the names are not durable yet.</exception>
    internal void FlushNamesOrFail()
    {
        if (!IsOffline && Attempt(FlushNames) is { } shortage)
            ExceptionDispatchInfo.Throw(shortage);
    }

    /// <summary>
    /// Makes the names of the log folders durable. Blocking. Concurrent callers wait for the first one, whose flush covers their changes.
    /// </summary>
    internal void FlushNames()
    {
        lock (namesGate)
        {
            if (!namesUnflushed)
                return;
            Files.FlushDirectory(Path);
            namesUnflushed = removalsUnflushed = false;
        }
    }

    public override string ToString() => Path;

    /// <summary>Returns the logs on the disk with their topic ids, or zero for none, without opening them. Blocking.</summary>
    public IEnumerable<(TopicPartition Partition, Uuid TopicId)> ListLogs()
    {
        foreach (string name in HasMetadataOnly ? [] : Files.ListDirectories(Path))
        {
            if (FolderNames.TryParse(name, out TopicPartition partition))
                yield return (partition, ManifestFile.TopicIdOf(Files, System.IO.Path.Join(Path, name)));
        }
    }

    /// <summary>Returns the paths and sizes of the <c>-stray</c> folders, which the node never deletes. Blocking.</summary>
    public IEnumerable<(string Folder, long Bytes)> ListStrays() =>
        from name in Files.ListDirectories(Path)
        where name.EndsWith(FolderNames.StraySuffix, StringComparison.Ordinal)
        let folder = System.IO.Path.Join(Path, name)
        select (folder, Files.ListFiles(folder).Sum(file => Files.FileLength(System.IO.Path.Join(folder, file))));

    /// <summary>Throws an <see cref="IOException"/> if the directory is offline.</summary>
    internal void ThrowIfFailed()
    {
        if (Failure is { } broken)
            throw new IOException(broken.Message, broken);
    }
}
