using System.Buffers.Binary;
using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Moldau.Protocol;
using Moldau.Runtime;
using Moldau.Runtime.Files;
using Moldau.Storage.Checkpoints;
using Moldau.Storage.Cleaning;
using Moldau.Storage.Directories;
using Moldau.Storage.Files;
using Moldau.Storage.Integrity;
using Moldau.Storage.Logs;
using Moldau.Storage.Scrubbing;

namespace Moldau.Storage;

/// <summary>
/// Manages all logs of a node in its log directories: opens, creates and deletes them, writes checkpoints and applies retention. Background
/// work runs on the scheduler from <see cref="Start"/> to <see cref="CloseAsync"/>. Thread-safe.
/// </summary>
public sealed class LogStore
{
    private static readonly ILogListener NoListener = new SilentListener();

    private readonly OpenLogs logs = new();
    private readonly ConcurrentDictionary<TopicPartition, LogDirectory> preferred = new();
    private readonly ConcurrentDictionary<TopicPartition, bool> offline = new();
    private readonly ConcurrentQueue<DamagedFile> unreported = new();
    private ILogListener listener = NoListener;
    private List<LogDirectory> directories = [];

    private LogStore(LogStoreOptions options, IFileSystem files, IScheduler scheduler, ILogger logger)
    {
        Options = options;
        ProducerExpirationMs = options.ProducerExpirationMs;
        ThreadsPerDirectory = options.ThreadsPerDirectory;
        var retrying = new RetryingFileSystem(ReopeningFileSystem.Over(files, scheduler, logger), scheduler);
        Files = retrying;
        FileCalls = retrying.Calls;
        Scheduler = GuardedScheduler.Over(scheduler);
        Scheduler.Watch(new GuardedStore(this));
        Logger = logger;
        Handles = new FileHandleCache(Files, options.CachedFilesMax) { ChecksClosedFiles = options.FlushPolicy == FlushPolicy.Fsync };
        Handles.RunRead = (path, read) => DirectoryOf(path)?.Io.ReadAsync(read);
        Handles.ReadFailed = ReadFailed;
        retrying.ReclaimDescriptors = Handles.CloseIdle;
        retrying.ReclaimSpace = ReclaimSpace;
        LogCleaner = new LogCleaner(this);
        Scrubber = new Scrubber(this);
        Moves = new DirectoryMoves(this);
        Runs = new NodeRuns(this);
        Vanished = new VanishedLogs(this);
        ForgottenProducers = new Producers.ForgottenProducers(scheduler.Time);
        NewProducers = new Producers.NewProducers(options.Memory.State.Producers, scheduler.Time);
    }

    /// <summary>Gets the log directories for partitions in the order of the configuration, including offline ones.</summary>
    public IReadOnlyList<LogDirectory> Directories { get; private set; } = [];

    /// <summary>Gets all log directories, also one that has only the metadata log.</summary>
    public IReadOnlyList<LogDirectory> AllDirectories => directories;

    /// <summary>Gets or sets an action that receives the duration of each flush, on any thread.</summary>
    public Action<TimeSpan>? FlushMeasured { get; set; }

    /// <summary>Gets all logs, ordered by topic and partition.</summary>
    public IEnumerable<PartitionLog> Logs => logs.All;

    /// <summary>Gets the moves of logs between the directories.</summary>
    public DirectoryMoves Moves { get; }

    /// <summary>Gets what the directories record about the runs of the node.</summary>
    public NodeRuns Runs { get; }

    /// <summary>Gets checks of files that others keep in the directories. The scrubber runs each once in a pass, on a thread that may block.</summary>
    public ConcurrentQueue<Action> FileChecks { get; } = new();

    internal long NowMs => Scheduler.Time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Gets or sets the listener for appends, flushes and failures. Set it before logs are used.</summary>
    public ILogListener Listener
    {
        get => listener;
        set
        {
            listener = value;
            while (unreported.TryDequeue(out DamagedFile? file))
                value.FileDamaged(file);
            foreach (LogDirectory directory in directories)
            {
                if (directory.Failure is { } failure)
                    value.Failed(directory, failure);
            }
        }
    }

    /// <summary>Gets or sets <c>producer.id.expiration.ms</c>. A lower value applies at once: it is the remedy for a node that refuses producers.</summary>
    public long ProducerExpirationMs
    {
        get => Volatile.Read(ref field);
        set
        {
            if (Interlocked.Exchange(ref field, value) > value)
                directories.ForEach(static directory => directory.Housekeeping.RequestExpiry());
        }
    }

    /// <summary>
    /// Gets or sets the logs of one directory that are closed concurrently; null for as many as are useful. Set by one thread at a time.
    /// </summary>
    public int? ThreadsPerDirectory { get; set; }

    /// <summary>Gets or sets how compacted logs are cleaned. A change applies at once and restarts cleanings in progress.</summary>
    public CleanerOptions Cleaner
    {
        get => LogCleaner.Options;
        set => LogCleaner.Configure(value);
    }

    /// <summary>Gets the scrubber, which reads all segments in the background to find damage.</summary>
    public Scrubber Scrubber { get; }

    /// <summary>Gets the damaged logs that are not compacted until the next scrub.</summary>
    public IEnumerable<PartitionLog> Uncleanable => LogCleaner.Logs.Uncleanable;

    /// <summary>Gets the producers that logs have forgotten because they had too many.</summary>
    public Producers.ForgottenProducers ForgottenProducers { get; }

    /// <summary>Gets the logs whose folders were missing at the start.</summary>
    public VanishedLogs Vanished { get; }

    /// <summary>
    /// Gets the marks of the logs that were found although the cluster had given their directory up. Such a log may both lack records and
    /// have the only copy of others, until it has been compared with its leader or the backup.
    /// </summary>
    public MarkedReplicas Returned { get; } = new(OwnFiles.ReturnedPrefix);

    /// <summary>Gets the marks of the logs that may have records from before a loss of metadata, until all replicas have been in sync.</summary>
    public MarkedReplicas Uncompared { get; } = new(OwnFiles.UncomparedPrefix);

    /// <summary>Gets all kinds of marks.</summary>
    public MarkedReplicas[] Marks => [Returned, Uncompared, Refills, Held];

    /// <summary>Gets the replicas that are not served, because they would lead and may lack acknowledged records.</summary>
    public MarkedReplicas Held { get; } = new(OwnFiles.HeldPrefix);

    /// <summary>Gets the marks of the logs that are being filled from the backup, and have never been served.</summary>
    public MarkedReplicas Refills { get; } = new(OwnFiles.RefillPrefix);

    /// <summary>
    /// Gets the logs that this node leaves as they are for Apache Kafka: those of topics with tiered storage, whose older segments are
    /// elsewhere, and until the metadata is known those that look like them. Their entries in the checkpoint files are kept.
    /// </summary>
    internal ConcurrentDictionary<TopicPartition, FoundLog> Untouched { get; } = new();

    /// <summary>Gets the partitions whose logs this node leaves as they are.</summary>
    public IEnumerable<TopicPartition> UntouchedPartitions => Untouched.Keys;

    internal Producers.NewProducers NewProducers { get; }

    internal LogCleaner LogCleaner { get; }

    internal LogStoreOptions Options { get; }

    /// <summary>Gets the memory budget of the node.</summary>
    public MemoryBudget Memory => Options.Memory;

    internal int OnlineDirectories => Directories.Count(static directory => !directory.IsOffline);

    /// <summary>
    /// Gets the file system for other users of the log directories, such as the quorum. It retries operations that lack space or
    /// descriptors.
    /// </summary>
    public IFileSystem Files { get; }

    internal GuardedScheduler Scheduler { get; }

    internal ILogger Logger { get; }

    internal FileCalls FileCalls { get; }

    internal FileHandleCache Handles { get; }

    /// <summary>
    /// Opens every log in the directories. A directory that fails is offline, and the others are used. If all fail, or the one that has
    /// only the metadata log, the first failure is thrown.
    /// </summary>
    /// <exception cref="IOException">No directory can be used, or another process uses one.</exception>
    /// <exception cref="DuplicateLogException">A partition is in two directories.</exception>
    /// <exception cref="JournalMissingException">The journal that a crash has left on another volume is not there.</exception>
    /// <exception cref="JournalVolumeException">The volume for the journals is not mounted.</exception>
    public static async Task<LogStore> OpenAsync(
        LogStoreOptions options,
        IFileSystem files,
        IScheduler scheduler,
        ILogger logger,
        IProgress<RecoveryProgress>? progress = null
    )
    {
        var store = new LogStore(options, files, scheduler, logger);
        var opening = new StoreOpening(store, progress);
        store.directories = opening.Directories;
        store.Directories = opening.ForPartitions;
        bool isOpen = false;
        try
        {
            await opening.RunAsync();
            LogDirectory? unusable = store.directories.Find(static directory => directory is { HasMetadataOnly: true, IsOffline: true });
            if (store.Directories.Count > 0 && store.OnlineDirectories == 0)
                unusable = store.Directories[0];
            isOpen = unusable is null;
            return isOpen ? store : throw new IOException($"no log directory can be used: {unusable!.Failure!.Message}", unusable.Failure);
        }
        finally
        {
            if (!isOpen)
                store.directories.ForEach(static directory => directory.Unlock());
        }
    }

    /// <inheritdoc cref="FileHandleCache.RemoveClosed"/>
    public void ForgetClosedFiles() => Handles.RemoveClosed();

    /// <summary>
    /// Starts retention, cleaning, checkpoints and expiry. Call it after the logs have the configuration of their topics: the default
    /// retention could remove records that a topic keeps.
    /// </summary>
    public void Start()
    {
        foreach (PartitionLog log in Logs)
            LogDeletion.DeleteRemovedFiles(log.State);
        directories.ForEach(static directory => directory.Space.Measure());
        directories.ForEach(static directory => directory.Housekeeping.Start());
        directories.ForEach(static directory => directory.EarlyFlushes.Start());
        LogCleaner.Start();
        Scrubber.Start();
    }

    /// <summary>Returns the log of a partition, or null.</summary>
    public PartitionLog? Find(TopicPartition partition) => logs.Find(partition);

    /// <summary>Returns the logs that satisfy a rule, ordered by topic and partition. The others are not sorted.</summary>
    public IEnumerable<PartitionLog> LogsWhere(Func<PartitionLog, bool> rule) => logs.Where(rule);

    /// <summary>
    /// Sets the directory for the log of a partition that does not exist yet. It is remembered until the log is created or the node ends.
    /// </summary>
    public void Prefer(TopicPartition partition, LogDirectory directory)
    {
        if (preferred.Count < Limits.PreferredDirectoriesMax || preferred.ContainsKey(partition))
            preferred[partition] = directory;
    }

    /// <summary>Gets whether topic names that differ only in case share a folder in any of the directories.</summary>
    public bool IgnoresCase => Directories.Any(static directory => directory.Findings.IgnoresCase);

    /// <summary>
    /// Creates the log of a partition, in the given directory or the one with the fewest logs. The first flush makes it durable. Blocking.
    /// </summary>
    /// <exception cref="FolderTakenException">The folder contains the log of another topic.</exception>
    /// <exception cref="IOException">The directory fails, none is online, resources are missing, or the name is reserved.</exception>
    public PartitionLog Create(TopicPartition partition, Uuid topicId, LogConfig config, Uuid? directoryId = null)
    {
        // The error of the system would count as a failure of the disk, and take the directory offline.
        if (Files.ReservesDeviceNames && DeviceNames.IsReserved(partition.ToString()))
            throw new IOException($"the log of {partition} cannot be created: Windows takes the name of its folder for that of a device");
        bool hasPreference = preferred.TryGetValue(partition, out LogDirectory? wanted) && !wanted.IsOffline && directoryId is null;
        LogDirectory directory = hasPreference ? wanted! : Choose(directoryId);
        if (directory.IsBlocked)
            throw new DiskException(DiskFailure.InUse, directory.Path, $"{directory.Path}: the disk does not answer");
        PartitionLog log = null!;
        directory.Watch.WatchCreation(() => log = Create(partition, topicId, config, directory));
        return log;
    }

    private PartitionLog Create(TopicPartition partition, Uuid topicId, LogConfig config, LogDirectory directory)
    {
        string folder = Path.Join(directory.Path, partition.ToString());
        // A crash must not bring back a log that was removed from another directory, or two logs of one partition would be found.
        foreach (LogDirectory other in directories)
        {
            if (other != directory)
                other.FlushRemovals();
        }

        try
        {
            if (!FolderClaim.IsFree(directory, partition.ToString(), topicId))
                throw new FolderTakenException(partition, folder);
            directory.Checkpoints.Forget(partition);
            directory.Journal.Forget(partition);
            Files.CreateDirectory(folder);
            PartitionMetadataFile.Write(Files, folder, topicId);
            var state = new LogState(directory, partition, topicId, folder, config)
            {
                Flush = { HasNewNames = true, HasNewTopicId = true },
                Touched = true,
            };
            state.Segments = [LogRoll.Begin(state, 0, directory.NowMs)];
            directory.NamesChanged();
            var log = new PartitionLog(state);
            Add(log);
            preferred.TryRemove(partition, out _);
            return log;
        }
        catch (IOException broken) when (broken is not FolderTakenException)
        {
            directory.FailUnlessShortage(broken);
            throw;
        }
    }

    /// <summary>
    /// Closes a log and leaves it on the disk as it is, until <see cref="OpenUntouched"/>. Its entries in the checkpoint files are kept.
    /// Blocking.
    /// </summary>
    public void LeaveUntouched(TopicPartition partition)
    {
        Moves.Forget(partition);
        if (Find(partition) is not { } log)
            return;
        lock (log.Directory.CheckpointGate)
        {
            Untouched[partition] = FoundLog.Closing(log.State);
            logs.Remove(partition);
        }

        log.Directory.CountLog(partition, -1);
        StoreClosing.Close(log.State, clean: true);
    }

    /// <summary>Opens a log that was left as it is. Returns null if there is none. Blocking.</summary>
    /// <exception cref="IOException">The directory is offline or fails, or resources are missing.</exception>
    public PartitionLog? OpenUntouched(TopicPartition partition, LogConfig config)
    {
        if (!Untouched.TryRemove(partition, out FoundLog found))
            return null;
        try
        {
            found.Directory.ThrowIfFailed();
            // Opening deletes its mark.
            found.Directory.Journal.Forget(partition);
            return StoreOpening.Open(this, found, config, NowMs);
        }
        catch (IOException broken)
        {
            // The next attempt must not take it for a log that does not exist.
            Untouched[partition] = found;
            found.Directory.FailUnlessShortage(broken);
            throw;
        }
    }

    /// <summary>
    /// Deletes a log. Its folder is renamed to <c>topic-partition.uniqueid-delete</c> at once and removed after
    /// <c>file.delete.delay.ms</c>. Returns false if there is no log.
    /// </summary>
    public bool Delete(TopicPartition partition) => Remove(partition, FolderNames.Deleted(partition, Unique()), isStray: false);

    /// <summary>
    /// Closes a log whose partition is not on this node according to the metadata. Its folder is renamed to
    /// <c>topic-partition.uniqueid-stray</c> and kept, as in Kafka.
    /// </summary>
    public bool PutAside(TopicPartition partition) => Remove(partition, FolderNames.Stray(partition, Unique()), isStray: true);

    private bool Remove(TopicPartition partition, string name, bool isStray)
    {
        Moves.Forget(partition);
        if (Untouched.TryRemove(partition, out FoundLog untouched))
        {
            LogRemoval.Run(this, untouched, name, isStray);
            return true;
        }

        if (logs.Remove(partition) is not { } log)
            return false;
        log.Directory.CountLog(partition, -1);
        // Otherwise the log would be missed after a crash: see LastRun.
        log.Directory.HighWatermarksChanged = true;
        // A new log of the name waits until the folder is free.
        if (log.State.IsBlocked)
            _ = log.Directory.RunBlocking(() => LogRemoval.Run(log, name, isStray));
        else
            LogRemoval.Run(log, name, isStray);
        return true;
    }

    /// <summary>Checkpoints the high watermarks now, if every append is flushed. Returns false if an online directory hangs or is full.</summary>
    public async Task<bool> TrySaveHighWatermarksAsync()
    {
        List<LogDirectory> due = [.. Directories.Where(static each => !each.IsOffline && each.FlushPolicy == FlushPolicy.Fsync)];
        bool areSaved = due.RemoveAll(static each => each.IsHanging) == 0;
        await Task.WhenAll(due.Select(each => each.RunBlocking(() => Save(each))));
        return areSaved;

        void Save(LogDirectory directory)
        {
            if (directory.Attempt(directory.Checkpoints.SaveHighWatermarks) is not null)
                areSaved = false;
        }
    }

    /// <summary>
    /// Stops the background work, and flushes and closes all logs. With <paramref name="clean"/> the directories are marked as cleanly
    /// closed, so that the next start trusts them. The mark contains <paramref name="brokerEpoch"/>.
    /// </summary>
    public async Task CloseAsync(bool clean, long brokerEpoch = -1)
    {
        await StoreClosing.RunAsync(this, clean, brokerEpoch);
        logs.Clear();
    }

    internal void Report(DamagedFile file)
    {
        if (file.IsRepaired)
            LogMessages.FileRepaired(Logger, file.Path, file.Problem, file.Remedy);
        else
            LogMessages.FileDamaged(Logger, file.Path, file.Problem, file.Remedy);
        if (listener == NoListener)
            unreported.Enqueue(file);
        else
            listener.FileDamaged(file);
    }

    internal void Add(PartitionLog log)
    {
        logs.Add(log);
        log.Directory.CountLog(log.Partition, 1);
        // A log may be opened long after the start.
        if (log.Damage.Count > 0)
            listener.Damaged(log);
    }

    /// <summary>
    /// Returns whether this run has seen that a log exists and is in a directory that is offline: its folder was found before the directory
    /// failed, or an incomplete copy of it elsewhere.
    /// </summary>
    public bool IsOffline(TopicPartition partition) => offline.ContainsKey(partition);

    /// <summary>Returns whether the start has found a log of a partition, or a copy of it, and has not opened it.</summary>
    public bool HasClosedLog(TopicPartition partition) =>
        IsOffline(partition) || Untouched.ContainsKey(partition) || Moves.AbandonedCopies.Exists(copy => copy.Partition == partition);

    /// <summary>Returns whether a partition without an open log may have one: it is left untouched, or a directory is offline.</summary>
    public bool MayHaveClosedLog(TopicPartition partition) => Untouched.ContainsKey(partition) || OnlineDirectories < Directories.Count;

    internal void LogOffline(TopicPartition partition) => offline[partition] = true;

    /// <inheritdoc cref="OpenLogs.Any"/>
    internal bool AnyLog(Func<PartitionLog, bool> rule) => logs.Any(rule);

    private LogDirectory? DirectoryOf(string path) => directories.Find(directory => directory.Contains(path));

    // As GuardedReads handles the failures of other reads.
    private void ReadFailed(string path, IOException failure)
    {
        if (failure is DiskException)
            DirectoryOf(path)?.FailUnlessShortage(failure);
    }

    private bool ReclaimSpace(string path)
    {
        bool any = false;
        foreach (LogDirectory directory in directories)
        {
            if (directory.Contains(path))
                any |= directory.ReclaimSpace();
        }

        return any;
    }

    // A directory that cannot store records, or is cordoned, is used only if all are like that.
    private static (bool, bool, int) Rank(LogDirectory directory) => (!directory.CanStoreRecords, directory.IsCordoned, directory.LogCount);

    // As in Kafka, the directory with the fewest logs.
    private LogDirectory Choose(Uuid? id) =>
        (id is null ? Directories : directories.Where(each => each.Id == id)).Where(static each => !each.IsOffline).MinBy(Rank)
        ?? throw new IOException(id is null ? "no log directory is online" : $"log directory {id} is not online");

    internal UInt128 Unique()
    {
        Span<byte> random = stackalloc byte[16];
        Scheduler.FillRandom(random);
        return BinaryPrimitives.ReadUInt128BigEndian(random);
    }

    private sealed class SilentListener : ILogListener;
}
