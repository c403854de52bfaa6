using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Storage;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Client.EntityFrameworkCore.Tables;
using Moldau.Protocol;

namespace Moldau.Client.EntityFrameworkCore.Receiving;

/// <summary>
/// Represents what the database must contain of an assigned partition: its <see cref="Receiving.Checkpoint"/>, and the records that this
/// worker has handled since. Once any of that is missing, nothing is handled or committed until the partition is rewound. Thread-safe.
/// </summary>
internal sealed class PartitionHistory(Inbox inbox, TopicPartition name, Func<TopicPartition, long?> firstOpen)
{
    private readonly SharedParts parts = inbox.Parts;
    private readonly Lock gate = new();
    private readonly HashSet<InboxPosition> handled = [];
    private readonly Queue<(InboxPosition Position, long Number)> latest = [];

    // Middleware may give the contexts in a handler's flow the database of a tenant.
    private readonly ExecutionContext? flowOfWorker = ExecutionContext.Capture();
    private Task? loading;
    private long reached = -1;
    private long notes;
    private volatile bool isLost;
    private volatile bool hasTenants;

    // The table had no row from this offset on, and this worker has begun no such record since.
    private (long PartitionId, long Offset)? untouched;

    public Checkpoint Checkpoint { get; } = new(inbox.Group, name);

    /// <summary>Gets the checkpoint that the database is known to have had; -1 before it is loaded.</summary>
    public long Reached => Volatile.Read(ref reached);

    /// <summary>Gets the number of calls of <see cref="Note"/>.</summary>
    public long Notes => Volatile.Read(ref notes);

    public bool IsLost
    {
        get => isLost;
        set => isLost = value;
    }

    /// <summary>Gets the group's first checkpoint; null if the marker of its offset has none.</summary>
    public long? Origin { get; private set; }

    /// <summary>Gets why a partition that has lost records cannot be rewound; null if it can.</summary>
    public string? Obstacle { get; private set; }

    /// <summary>Gets the offset from which the records are read again; null unless the worker was told to rewind.</summary>
    public long? RewindsTo { get; private set; }

    /// <summary>Gets the number of records that are remembered until the next checkpoint.</summary>
    public int Remembered
    {
        get
        {
            lock (gate)
                return handled.Count;
        }
    }

    /// <summary>Compares the group's offset with the checkpoint, once.</summary>
    /// <param name="position">Where the worker is, for a group without an offset.</param>
    /// <param name="cancellation">Stops waiting.</param>
    public Task LoadAsync(long position, CancellationToken cancellation)
    {
        lock (gate)
        {
            if (loading is null or { IsCompleted: true, IsCompletedSuccessfully: false })
                loading = AtHomeAsync(db => LoadAsync(db, firstOpen(name) ?? position, cancellation));
            return loading.WaitAsync(cancellation);
        }
    }

    /// <summary>
    /// Returns true once for a record that is new without a lookup, as nearly all are. If a zombie handles it meanwhile, the insert fails as
    /// it would after a lookup.
    /// </summary>
    public async ValueTask<bool> TryBeginAsync(DbContext db, InboxPosition position, CancellationToken cancellation)
    {
        bool isKnown;
        lock (gate)
            isKnown = untouched?.PartitionId == position.PartitionId;
        long first = isKnown ? 0 : await InboxQueries.EndAsync(db, position.PartitionId, cancellation);
        lock (gate)
        {
            if (untouched is { } known && known.PartitionId == position.PartitionId)
                first = Math.Max(first, known.Offset);
            else if (isKnown)
                return false;
            untouched = (position.PartitionId, Math.Max(first, position.Offset + 1));
            return position.Offset >= first && !hasTenants;
        }
    }

    /// <summary>Notes records whose rows the database has had at one moment.</summary>
    /// <param name="positions">The records.</param>
    /// <param name="verified">The <see cref="Notes"/> that their transaction has verified. A database with these records has those too.</param>
    public void Note(IReadOnlyList<InboxPosition> positions, long verified)
    {
        lock (gate)
        {
            handled.UnionWith(positions);
            // Handlers get here in another order than they commit, so that the last commit is among as many as there are handlers.
            latest.Enqueue((positions[^1], ++notes));
            while (latest.Count > inbox.Worker.Handlers || latest.Peek().Number <= verified)
                latest.Dequeue();
        }
    }

    /// <summary>Returns the marks of the partition, and finds out with the same query whether its last commits are lost.</summary>
    /// <returns>Null if the context has another database than the checkpoint.</returns>
    public async Task<Marks?> VerifyAsync(DbContext db, long partitionId, CancellationToken cancellation)
    {
        InboxPosition[] expected;
        lock (gate)
            expected = [.. latest.Select(static each => each.Position).Where(position => position.PartitionId == partitionId)];
        HashSet<InboxPosition> found = [];
        Marks marks = await InboxQueries.FindAsync(
            db,
            partitionId,
            [.. expected.Select(static position => position.Offset)],
            found,
            cancellation
        );
        if (expected.Length > 0 && !Lacks(expected, found, marks))
            return marks;
        long checkpoint = Reached;
        bool hasCheckpoint = await HasCheckpointAsync(db);
        if (!hasCheckpoint && await AtHomeAsync(HasCheckpointAsync) && !isLost)
        {
            hasTenants = true;
            parts.WarnOnce(
                $"handlers of group '{inbox.Group}' get another database than a new scope does, as for a tenant. Its inbox is not pruned, and its restore is not noticed. Run a worker with a group of its own for each database"
            );
            return null;
        }

        if (!hasCheckpoint || expected.Length > 0)
            isLost = true;
        return marks;

        Task<bool> HasCheckpointAsync(DbContext context) => Checkpoint.AtLeast(context, checkpoint).AnyAsync(cancellation);
    }

    /// <summary>Moves the checkpoint to an offset, unless the database lacks records.</summary>
    public async Task<bool> TryMoveAsync(long offset, CancellationToken cancellation)
    {
        await LoadAsync(offset, cancellation);
        if (!isLost && offset != Reached && !await parts.Database.RunAsync(db => TryMoveAsync(db, offset, cancellation)))
            isLost = true;
        return !isLost;
    }

    /// <summary>Returns the offset from which the database may lack records.</summary>
    /// <exception cref="InboxException">That offset is unknown.</exception>
    public async Task<long> PrepareRewindAsync(DbContext db, CancellationToken cancellation)
    {
        TopicMetadata topic = (await parts.Client.Admin.Topics.DescribeAsync([name.Topic], cancellation))[0];
        topic.ThrowIfFailed();
        LogRange log = await LogRange.OfAsync(parts.Client, name, cancellation);
        await using IDbContextTransaction transaction = await db.Database.BeginTransactionAsync(cancellation);
        Marks marks = await InboxQueries.MarksAsync(db, InboxPosition.IdOf(inbox.Group, name, topic.Id), cancellation);
        long? recorded = await Checkpoint.ReadAsync(db, cancellation) ?? (marks.Committed > 0 ? 0 : Origin);
        Obstacle = recorded is null
            ? $"the database has no trace of the records that group '{inbox.Group}' has handled in {name}, and its offset does not tell where the group began. If this database is the right one, stop the workers, and reset the group's offsets to the first records that it needs"
            : null;
        long complete = Math.Max(marks.Committed, recorded ?? throw new InboxException(Obstacle!));
        long offset = Math.Max(complete, log.Start);
        await Checkpoint.SetAsync(db, offset, cancellation);
        await transaction.CommitAsync(cancellation);
        parts.Logger.DatabaseWentBack(inbox.Group, name, offset);
        if (complete < offset)
            parts.Logger.RecordsGone(inbox.Group, name, complete, offset);
        RewindsTo = offset;
        return offset;
    }

    /// <summary>Begins again after the rewind. No handler has a record of the partition.</summary>
    public void Rewound()
    {
        lock (gate)
        {
            if (RewindsTo is not { } offset)
                return;
            handled.Clear();
            latest.Clear();
            (reached, RewindsTo, isLost) = (offset, null, false);
        }
    }

    private static bool Lacks(IEnumerable<InboxPosition> expected, HashSet<InboxPosition> found, Marks marks) =>
        expected.Any(position => position.Offset >= marks.Floor && !found.Contains(position));

    private Task<bool> AtHomeAsync(Func<DbContext, Task<bool>> work) => Database.InFlow(flowOfWorker, () => parts.Database.RunAsync(work));

    private async Task<bool> LoadAsync(DbContext db, long position, CancellationToken cancellation)
    {
        CommittedOffset committed = (await parts.Client.Admin.Groups.OffsetsAsync(inbox.Group, [name], cancellation))[0];
        committed.ThrowIfFailed();
        long start = committed.Offset >= 0 ? committed.Offset : position;
        bool isMarked = OffsetMarker.IsOn(committed);
        Origin = isMarked ? OffsetMarker.OriginOf(committed) : start;
        if (isMarked)
            isLost = !await Checkpoint.TrySetAsync(db, start, start, cancellation);
        else
            await Checkpoint.SetAsync(db, start, cancellation);
        Volatile.Write(ref reached, start);
        return true;
    }

    // In one transaction, so that no failover comes between the look at the rows and the checkpoint that vouches for them.
    private async Task<bool> TryMoveAsync(DbContext db, long offset, CancellationToken cancellation)
    {
        // A lower offset is in a log that was truncated or created again.
        bool isLower = offset < Reached;
        InboxPosition[] covered;
        lock (gate)
            covered = [.. handled.Where(position => position.Offset < offset)];
        await using IDbContextTransaction transaction = await db.Database.BeginTransactionAsync(
            System.Data.IsolationLevel.ReadCommitted,
            cancellation
        );
        foreach (IGrouping<long, InboxPosition> expected in covered.GroupBy(static position => position.PartitionId))
        {
            (long id, long first) = (expected.Key, expected.Min(static position => position.Offset));
            HashSet<InboxPosition> found = await db.Rows<KafkaInboxRecord>()
                .Where(row => row.PartitionId == id && row.Offset >= first && row.Offset < offset)
                .Select(static row => new InboxPosition(row.PartitionId, row.Offset, row.Fingerprint))
                .ToHashSetAsync(cancellation);
            if (!found.IsSupersetOf(expected) && Lacks(expected, found, await InboxQueries.MarksAsync(db, id, cancellation)))
                return false;
        }

        if (isLower)
            Volatile.Write(ref reached, offset);
        if (
            !await (
                isLower
                    ? Checkpoint.TrySetAsync(db, offset, offset, cancellation)
                    : Checkpoint.TryRaiseAsync(db, Reached, offset, cancellation)
            )
        )
            return false;
        await transaction.CommitAsync(cancellation);
        Volatile.Write(ref reached, offset);
        lock (gate)
            handled.ExceptWith(covered);
        return true;
    }
}
