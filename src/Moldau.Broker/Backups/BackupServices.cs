using System.Buffers.Binary;
using Microsoft.Extensions.Logging;
using Moldau.Broker.Configuration;
using Moldau.Broker.Partitions;
using Moldau.Broker.Tiering;
using Moldau.Broker.Tiering.Objects;
using Moldau.ObjectStores;
using Moldau.Protocol.Transport;
using Moldau.Tiering.Backups;

namespace Moldau.Broker.Backups;

/// <summary>Represents what the parts of a node's backup share. Thread-safe.</summary>
internal sealed class BackupServices(BackupOptions options, IObjectStore store, IScheduler scheduler, ILogger logger)
{
    // Each holds a piece or a part of an upload in memory.
    private const int AtOnce = 4;

    private readonly WarningLimiter warnings = new(scheduler.Time, Limits.RepeatedWarning, burst: 5);
    private long failures,
        writtenBytes;

    public required SegmentObjects Objects { get; init; }

    public required StoreClaim Claim { get; init; }

    /// <summary>Gets the function that returns the tier of a tiered partition; null while it is not known.</summary>
    public required Func<HostedPartition, TierView?> TierOf { get; init; }

    /// <summary>Gets the memory for what is being uploaded.</summary>
    public MemoryShare Memory { get; init; } = new MemoryBudget().Backup;

    public BackupOptions Options => options;

    public IObjectStore Store => store;

    public BackupReader Reader { get; } = new(store);

    public IScheduler Scheduler => scheduler;

    public ILogger Logger => logger;

    public long NowMs => scheduler.Time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>
    /// Gets the slots for reading tails. They are apart from those of segments, so that a backlog does not delay small partitions.
    /// </summary>
    public Slots Tails { get; } = new(static () => AtOnce);

    /// <summary>Gets the slots for uploading segments.</summary>
    public Slots Uploads { get; } = new(static () => AtOnce);

    public long Failures => Volatile.Read(ref failures);

    public long WrittenBytes => Volatile.Read(ref writtenBytes);

    /// <summary>Returns whether an exception is a failure of the store, its content, the disk or the heap, and not a bug.</summary>
    public static bool IsFailure(Exception exception) =>
        exception is ObjectStoreException or TierException or BackupException or IOException or OutOfMemoryException;

    /// <summary>Returns a random number for the name of an object.</summary>
    public long Random()
    {
        Span<byte> bytes = stackalloc byte[sizeof(long)];
        scheduler.FillRandom(bytes);
        return BinaryPrimitives.ReadInt64BigEndian(bytes);
    }

    /// <summary>Writes an object, if the store still belongs to this cluster.</summary>
    public async Task PutAsync(string key, ReadOnlyMemory<byte> content, CancellationToken cancellation)
    {
        await Claim.EnsureAsync(cancellation);
        await store.PutAsync(key, content, cancellation);
        Wrote(content.Length);
    }

    /// <summary>Counts bytes that were written.</summary>
    public void Wrote(int bytes) => Interlocked.Add(ref writtenBytes, bytes);

    /// <summary>Counts and logs a failure. The lines are limited together, since a dead store fails all partitions.</summary>
    public void Failed(string what, Exception failure)
    {
        Interlocked.Increment(ref failures);
        int times;
        lock (warnings)
        {
            if (!warnings.ShouldLog(out times))
                return;
        }

        logger.BackupFailed(what, failure.Message, times);
    }
}
