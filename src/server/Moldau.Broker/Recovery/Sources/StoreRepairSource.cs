using System.Collections.Immutable;
using Moldau.Broker.Partitions;
using Moldau.Broker.Tiering;
using Moldau.Broker.Tiering.Cache;
using Moldau.Broker.Tiering.Objects;
using Moldau.ObjectStores;
using Moldau.Runtime;
using Moldau.Storage.Repairs;
using Moldau.Tiering;
using Moldau.Tiering.Backups;

namespace Moldau.Broker.Recovery.Sources;

/// <summary>Represents records of a replica that an object of the store has too.</summary>
/// <param name="From">The first offset.</param>
/// <param name="To">The offset after the last record that belongs to the history of the replica.</param>
/// <param name="ReadAsync">Returns validated batches from an offset on, within a size; none if compaction has left none.</param>
internal sealed record StoredCopy(long From, long To, Func<long, int, CancellationToken, Task<ReadOnlyMemory<byte>>> ReadAsync);

/// <summary>Reads records for a repair from the object store. Of several copies it takes the first that is intact.</summary>
internal abstract class StoreRepairSource(ColdReads reads, IScheduler scheduler) : IRepairSource
{
    // A download goes on after that, and the next attempt finds it in the cache.
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    /// <inheritdoc/>
    public abstract string Name { get; }

    /// <inheritdoc/>
    public virtual async Task<RepairRead> ReadAsync(HostedPartition partition, long offset, int maxBytes, CancellationToken cancellation)
    {
        using var timeout = new CancellationTokenSource(Patience, scheduler.Time);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation, timeout.Token);
        try
        {
            RepairRead read = await ReadAsync(await FindCopiesAsync(partition, offset, limit.Token), offset, maxBytes, limit.Token);
            return read with { HasLostEpochs = partition.Log.MayLackEpochAt(offset) };
        }
        catch (Exception failure) when (IsFailure(failure))
        {
            return OutcomeOf(failure);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return RepairRead.Unreachable("the object store has not answered in time");
        }
    }

    /// <summary>Returns up to where a copy has later epochs that a replica may have lost with its damaged records; 0 if it has none.</summary>
    protected static long EndOfLostEpochs(HostedPartition partition, long offset, ImmutableArray<SegmentEpoch> copy) =>
        partition.Log.MayLackEpochAt(offset) && partition.Log.Damage.FirstOrDefault(each => each.Overlaps(offset, offset + 1)) is { } range
            ? Math.Min(range.To, SavePlan.EndOfLaterEpochs(copy, TierView.EpochsOf(partition.Log.Epochs), range.From, offset))
            : 0;

    /// <summary>Returns the copies of a replica's records that end after an offset.</summary>
    protected abstract Task<IReadOnlyList<StoredCopy>> FindCopiesAsync(
        HostedPartition partition,
        long offset,
        CancellationToken cancellation
    );

    /// <summary>Returns the copy in a remote segment, up to an offset.</summary>
    protected StoredCopy CopyIn(RemoteSegment segment, long to) => new(segment.StartOffset, to, async (offset, maxBytes, cancellation) =>
        {
            ColdBatches batches = await reads.ReadAsync(segment, offset, to, maxBytes, atLeastOneBatch: true, next: null, cancellation);
            if (batches.Records.Region is not { } region)
                return default;
            try
            {
                byte[] bytes = [];
                await region.File.RunRead(() => bytes = region.ReadAll())!;
                return bytes;
            }
            finally
            {
                region.File.Release();
            }
        });

    private static bool IsFailure(Exception failure) => failure is TierException or ObjectStoreException or BackupException or IOException;

    private static RepairRead OutcomeOf(Exception failure)
    {
        string message = (failure.InnerException as DamagedObjectException ?? failure).Message,
            reason = char.ToLowerInvariant(message[0]) + message[1..].TrimEnd('.');
        return failure is BackupException || (failure is TierException tier && SegmentObjects.IsDamage(tier))
            ? RepairRead.Absent(reason)
            : RepairRead.Unreachable(reason);
    }

    private static async Task<RepairRead> ReadAsync(
        IReadOnlyList<StoredCopy> copies,
        long offset,
        int maxBytes,
        CancellationToken cancellation
    )
    {
        RepairRead? failed = null;
        foreach (StoredCopy copy in copies.OrderBy(static each => each.To))
        {
            if (offset < copy.From || offset >= copy.To)
                continue;
            try
            {
                if (await copy.ReadAsync(offset, maxBytes, cancellation) is { IsEmpty: false } batches)
                    return RepairRead.Of(batches);
                offset = copy.To;
            }
            catch (Exception failure) when (IsFailure(failure))
            {
                failed = failed?.Outcome == RepairOutcome.Unreachable ? failed : OutcomeOf(failure);
            }
        }

        return failed ?? RepairRead.Absent($"it has no copy of offset {offset}");
    }
}
