using System.Buffers.Binary;
using Microsoft.Extensions.Logging;
using Moldau.Broker.Backups.Verifying;
using Moldau.Broker.Configuration;
using Moldau.Broker.Insight;
using Moldau.Broker.Partitions;
using Moldau.Broker.Tiering;
using Moldau.Broker.Tiering.Objects;
using Moldau.Insight;
using Moldau.ObjectStores;
using Moldau.Runtime;
using Moldau.Storage;
using Moldau.Tiering.Backups;

namespace Moldau.Broker.Backups;

/// <summary>Represents what the parts of a node's backup share. Thread-safe.</summary>
internal sealed class BackupServices(BackupOptions options, IObjectStore store, IScheduler scheduler, ILogger logger)
{
    /// <summary>How many objects are deleted with one call.</summary>
    public const int DeletionsPerRequest = 1000;

    // Each holds a piece or a part of an upload in memory.
    private const int AtOnce = 4;

    private readonly WarningLimiter warnings = new(scheduler.Time, Limits.RepeatedWarning, burst: 5);
    private long failures,
        writtenBytes,
        turns;
    private volatile BackupFailure? lastFailure;
    private volatile Inheritance inheritance = new(null, []);

    public required int NodeId { get; init; }

    /// <summary>Gets the URL with which a command reaches the store.</summary>
    public required string Url { get; init; }

    /// <summary>Gets the command that restores the cluster, in quotes. The escapes of a URL leave nothing that a shell expands.</summary>
    public string RestoreCommand => $"'moldau restore --from \"{Url}\" --data DIR --take-over'";

    public required EventLog Events { get; init; }

    public required SegmentObjects Objects { get; init; }

    public required StoreClaim Claim { get; init; }

    /// <summary>Gets the function that returns the tier of a tiered partition; null while it is not known.</summary>
    public required Func<HostedPartition, TierView?> TierOf { get; init; }

    /// <summary>Gets the function that returns whether a partition may have segments that are only in the store of an origin.</summary>
    public required Func<HostedPartition, bool> NeedsOrigin { get; init; }

    public EmptyLeaderGuard EmptyLeaders { get; } = new();

    /// <summary>Gets what the cluster has taken over. It is known when <see cref="RefreshAsync"/> has returned.</summary>
    public Inheritance Inheritance => inheritance;

    /// <summary>Gets or sets whether all brokers take part in restore points, and so know all formats of this release.</summary>
    public bool TakesPoints
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <inheritdoc cref="RoundHeader.PointsUpToMs"/>
    public long PointsUpToMs
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>Gets or sets whether the store may have restore points. They outlast a window of 0 by the delete delay.</summary>
    public bool MayHavePoints
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    } = true;

    /// <summary>Gets or sets the objects that the last verification has found missing or damaged, and that leaders replace.</summary>
    public LostObjects Lost
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    } = LostObjects.None;

    /// <summary>Gets the memory for what is being uploaded.</summary>
    public MemoryShare Memory { get; init; } = new MemoryBudget().Backup;

    public BackupOptions Options => options;

    public IObjectStore Store => store;

    public BackupReader Reader { get; } = new(store);

    public IScheduler Scheduler => scheduler;

    public ILogger Logger => logger;

    public long NowMs => scheduler.Time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Gets the time for durations within this run, which no change of the clock falsifies.</summary>
    public long MonotonicMs => scheduler.Time.MonotonicMs;

    /// <summary>
    /// Gets the slots for reading tails. They are apart from those of segments, so that a backlog does not delay small partitions.
    /// </summary>
    public Slots Tails { get; } = new(static () => AtOnce);

    /// <summary>Gets the slots for uploading segments.</summary>
    public Slots Uploads { get; } = new(static () => AtOnce);

    public long Failures => Volatile.Read(ref failures);

    public BackupFailure? LastFailure => lastFailure;

    public long WrittenBytes => Volatile.Read(ref writtenBytes);

    /// <summary>Returns whether an exception is a failure of the store, its content, the disk or the heap, and not a bug.</summary>
    public static bool IsFailure(Exception exception) =>
        exception is ObjectStoreException or TierException or BackupException or IOException or OutOfMemoryException;

    /// <summary>Returns <see cref="RestoreCommand"/>, or the command for a restore point if a state has lost its metadata.</summary>
    public string RestoreCommandFor(BackupState? state) =>
        state is { Metadata: null } or { LostMetadataOffset: not null }
            ? $"{RestoreCommand[..^1]} --at TIME' (without its metadata the backup needs a restore point: see 'moldau backup list')"
            : RestoreCommand;

    /// <summary>Returns a random number for the name of an object.</summary>
    public long Random() => BinaryPrimitives.ReadInt64BigEndian(RandomIds.Bytes(scheduler, sizeof(long)));

    /// <summary>Returns a rank in <see cref="Tails"/> behind all earlier ones.</summary>
    public long NextTurn() => Interlocked.Increment(ref turns);

    /// <summary>Writes an object, if the store still belongs to this cluster.</summary>
    public async Task PutAsync(string key, ReadOnlyMemory<byte> content, CancellationToken cancellation)
    {
        await Claim.EnsureAsync(cancellation);
        await store.PutAsync(key, content, cancellation);
        Wrote(content.Length);
    }

    /// <summary>Deletes objects, if the store still belongs to this cluster.</summary>
    public async Task DeleteAsync(IEnumerable<string> keys, CancellationToken cancellation)
    {
        foreach (string[] some in keys.Order(StringComparer.Ordinal).Chunk(DeletionsPerRequest))
        {
            await Claim.EnsureAsync(cancellation);
            await store.DeleteAsync(some, cancellation);
        }
    }

    /// <summary>Checks that the objects which some work has found in use at its start cannot have been deleted since.</summary>
    /// <exception cref="BackupException">They may have been.</exception>
    public void RequireRecent(string work, long beganMs)
    {
        if (NowMs - beganMs > options.RoundMsMax)
            throw new BackupException($"{work} has taken more than {options.RoundMsMax} ms, after which its objects may be deleted");
    }

    /// <summary>Runs work, and returns whether it has ended without a failure or the cancellation.</summary>
    public async Task<bool> TryAsync(string what, Func<Task> work, CancellationToken cancellation)
    {
        try
        {
            await work();
            return true;
        }
        catch (Exception failure) when (IsFailure(failure))
        {
            Failed(what, failure);
            return false;
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            return false;
        }
    }

    /// <summary>Runs blocking work on a file, and returns whether it has succeeded. A full disk must not stop the backup.</summary>
    public Task<bool> TryOnDiskAsync(string directory, string name, Action work) =>
        TryAsync($"Using {Path.Join(directory, name)}", () => scheduler.RunBlockingOn(directory, work), CancellationToken.None);

    /// <summary>Asks the store for a node that starts. Returns null if it fails or is slow.</summary>
    /// <exception cref="NodeStartException">It does, and the node must not start without its answer.</exception>
    public async Task<T?> AskAtStartAsync<T>(Func<CancellationToken, Task<T>> ask)
        where T : class
    {
        int seconds = options.IsNeededAtStart ? 30 : 3;
        using var late = new CancellationTokenSource(TimeSpan.FromSeconds(seconds), scheduler.Time);
        try
        {
            return await ask(late.Token);
        }
        catch (Exception failure) when (IsFailure(failure) || failure is OperationCanceledException)
        {
            string cause = late.IsCancellationRequested ? $"no answer within {seconds} s" : failure.Message;
            if (options.IsNeededAtStart)
                throw new NodeStartException(
                    $"the backup in {store.Address} may have later records than this broker, and cannot be read: {cause}. "
                        + "Bring the object store back, or start the broker once with moldau.recovery.strict.enable=false"
                );
            Logger.BackupNotAsked(cause);
            return null;
        }
    }

    /// <summary>Reports damage in the backup as an event.</summary>
    public void FoundDamage(string reason, string remedy) =>
        Events.Add(EventCatalog.BackupDamaged.Of($"{NodeId}").With(EventField.Reason, reason).With(EventField.Remedy, remedy));

    /// <summary>Reads the state for a node that starts. A damaged object does not hide the others, unless the node needs them all.</summary>
    /// <inheritdoc cref="AskAtStartAsync" path="/exception"/>
    public Task<BackupState?> ReadAtStartAsync() =>
        AskAtStartAsync(late => RefreshAsync(BackupState.Empty, late, options.IsNeededAtStart ? null : static (_, _) => { }));

    /// <summary>Reads what is new in the store. Without a handler, a damaged object fails the call with the advice to delete it.</summary>
    public async Task<BackupState> RefreshAsync(BackupState known, CancellationToken token, Action<string, BackupException>? damaged = null)
    {
        BackupState state = await (damaged is null ? Reader.RefreshAsync(known, token) : Reader.RefreshAsync(known, damaged, token));
        // What another cluster has inherited says nothing about the logs of this one.
        string clusterId = Claim.ClusterId;
        if (clusterId == inheritance.ClusterId || IsForeign(state) || (state.Metadata is null && state.Logs.IsEmpty))
            return state;
        string key = BackupKeys.TakeOver(clusterId);
        byte[]? content = await Reader.GetAsync(key, token);
        // Without the record, a description that its log contradicts is held until the operator decides.
        bool isIntact = content is not null && BackupCodec.IsIntact(content);
        if (content is not null && !isIntact)
            FoundDamage(
                $"the object {key} is damaged",
                "Delete it. If the doctor then reports backup-held for a topic that the restore has rewritten, run 'moldau topic accept-gap TOPIC --backup'"
            );
        inheritance = new Inheritance(clusterId, isIntact ? BackupCodec.DecodeTakeOver(key, content!) : []);
        return state;
    }

    /// <summary>Returns whether a state is that of another cluster.</summary>
    public bool IsForeign(BackupState state) => state.Metadata is { } saved && saved.ClusterId != Claim.ClusterId;

    /// <summary>Returns whether the backup of a partition stays as it is, because its leader has lost all records.</summary>
    public bool IsHeld(SavedLog saved, PartitionLog log) => inheritance.Find(saved) is null && EmptyLeaders.Holds(saved, log);

    /// <summary>Counts bytes that were written.</summary>
    public void Wrote(int bytes) => Interlocked.Add(ref writtenBytes, bytes);

    /// <summary>Counts and logs a failure. The lines are limited together, since a dead store fails all partitions.</summary>
    public void Failed(string what, Exception failure)
    {
        Interlocked.Increment(ref failures);
        lastFailure = new BackupFailure($"{what} failed: {failure.Message}", MonotonicMs);
        if (warnings.ShouldLog(out int times))
            logger.BackupFailed(what, failure.Message, times);
    }
}

/// <summary>Represents a failure of the backup, and its time.</summary>
internal sealed record BackupFailure(string Message, long MonotonicMs);
