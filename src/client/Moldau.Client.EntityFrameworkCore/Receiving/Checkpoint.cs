using Microsoft.EntityFrameworkCore;
using Moldau.Client.EntityFrameworkCore.Tables;
using Moldau.Protocol;

namespace Moldau.Client.EntityFrameworkCore.Receiving;

/// <summary>
/// Represents the row with the offset below which this database lacks no record of a partition. The row is written before the offset is
/// committed, and the commit has an <see cref="OffsetMarker"/>. A database with a lower checkpoint has therefore gone back
/// (docs/design/consumers.md#inbox).
/// </summary>
internal sealed class Checkpoint(string group, TopicPartition partition)
{
    public long Id { get; } = StableHash.Of($"checkpoint {group} {partition.Topic} {partition.Partition}");

    /// <summary>Returns the checkpoints of a group by their ids.</summary>
    public static Task<Dictionary<long, long>> ReadAllAsync(DbContext db, string group, CancellationToken cancellation) =>
        db.Rows<KafkaInboxPartition>()
            .Where(row => row.Group == group && row.Partition == KafkaInboxPartition.None)
            .ToDictionaryAsync(static row => row.Id, static row => row.Committed, cancellation);

    public IQueryable<KafkaInboxPartition> AtLeast(DbContext db, long offset)
    {
        long id = Id;
        return db.Rows<KafkaInboxPartition>().Where(row => row.Id == id && row.Committed >= offset);
    }

    public Task<long?> ReadAsync(DbContext db, CancellationToken cancellation) =>
        AtLeast(db, 0).Select(static row => (long?)row.Committed).SingleOrDefaultAsync(cancellation);

    /// <summary>Sets the checkpoint, provided that it has reached an offset, and returns whether it has.</summary>
    public async Task<bool> TrySetAsync(DbContext db, long reached, long offset, CancellationToken cancellation) =>
        await AtLeast(db, reached).ExecuteUpdateAsync(set => set.SetProperty(row => row.Committed, offset), cancellation) > 0;

    /// <summary>Does the same, but keeps a higher checkpoint, which the successor of a frozen worker has written.</summary>
    public async Task<bool> TryRaiseAsync(DbContext db, long reached, long offset, CancellationToken cancellation) =>
        await AtLeast(db, reached)
            .ExecuteUpdateAsync(
                set => set.SetProperty(row => row.Committed, row => row.Committed < offset ? offset : row.Committed),
                cancellation
            ) > 0;

    public async Task SetAsync(DbContext db, long offset, CancellationToken cancellation)
    {
        if (await TrySetAsync(db, 0, offset, cancellation))
            return;
        var row = new KafkaInboxPartition
        {
            Id = Id,
            Group = group,
            Topic = $"{partition.Topic}/{partition.Partition}",
            Partition = KafkaInboxPartition.None,
            Committed = offset,
        };
        await db.InsertAsync(row, cancellation);
    }
}
