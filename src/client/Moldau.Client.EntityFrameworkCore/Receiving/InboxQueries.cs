using System.Runtime.CompilerServices;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Metadata;
using Moldau.Client.EntityFrameworkCore.Tables;

namespace Moldau.Client.EntityFrameworkCore.Receiving;

/// <summary>Represents the offsets of a <see cref="KafkaInboxPartition"/>; the default for a partition without a row.</summary>
internal readonly record struct Marks(long Committed, long Floor);

/// <summary>Defines the queries that an inbox runs for each record, compiled once for each model.</summary>
internal sealed class InboxQueries
{
    private static readonly ConditionalWeakTable<IModel, InboxQueries> Compiled = [];

    private readonly Func<DbContext, long, CancellationToken, Task<Marks>> marksOf = EF.CompileAsyncQuery(
        (DbContext db, long id, CancellationToken _) =>
            db.Set<KafkaInboxPartition>()
                .IgnoreQueryFilters()
                .Where(row => row.Id == id)
                .Select(row => new Marks(row.Committed, row.Floor))
                .SingleOrDefault()
    );

    private readonly Func<DbContext, long, List<long>, IAsyncEnumerable<RecordOrMarks>> recordsAndMarksOf = EF.CompileAsyncQuery(
        (DbContext db, long id, List<long> offsets) =>
            db.Set<KafkaInboxRecord>()
                .IgnoreQueryFilters()
                .Where(row => row.PartitionId == id && offsets.Contains(row.Offset))
                .Select(row => new
                {
                    IsMarks = false,
                    First = row.Offset,
                    Second = row.Fingerprint,
                })
                .Concat(
                    db.Set<KafkaInboxPartition>()
                        .IgnoreQueryFilters()
                        .Where(row => row.Id == id)
                        .Select(row => new
                        {
                            IsMarks = true,
                            First = row.Committed,
                            Second = row.Floor,
                        })
                )
                .Select(row => new RecordOrMarks(row.IsMarks, row.First, row.Second))
    );

    public static Task<Marks> MarksAsync(DbContext db, long partitionId, CancellationToken cancellation) =>
        Of(db).marksOf(db, partitionId, cancellation);

    /// <summary>Adds the positions that the table has at some offsets to a set, and returns the marks of the same snapshot.</summary>
    public static async Task<Marks> FindAsync(
        DbContext db,
        long partitionId,
        List<long> offsets,
        HashSet<InboxPosition> found,
        CancellationToken cancellation
    )
    {
        Marks marks = default;
        await foreach (RecordOrMarks row in Of(db).recordsAndMarksOf(db, partitionId, offsets).WithCancellation(cancellation))
        {
            if (row.IsMarks)
                marks = new Marks(row.First, row.Second);
            else
                found.Add(new InboxPosition(partitionId, row.First, row.Second));
        }

        return marks;
    }

    /// <summary>Returns the offset after the last record of a partition that the database has handled.</summary>
    public static async Task<long> EndAsync(DbContext db, long partitionId, CancellationToken cancellation)
    {
        // The rows first, because the mark is raised before they are pruned.
        long? last = await db.Rows<KafkaInboxRecord>()
            .Where(row => row.PartitionId == partitionId)
            .MaxAsync(static row => (long?)row.Offset, cancellation);
        return Math.Max(last + 1 ?? 0, (await MarksAsync(db, partitionId, cancellation)).Committed);
    }

    /// <summary>Returns those of some message ids that the table has.</summary>
    public static async Task<HashSet<Guid>> FindAsync(DbContext db, Guid[] ids, CancellationToken cancellation) =>
        ids.Length == 0
            ? []
            : await db.Set<KafkaInboxMessage>()
                .IgnoreQueryFilters()
                .Select(static row => row.Id)
                .Where(id => ids.Contains(id))
                .ToHashSetAsync(cancellation);

    private static InboxQueries Of(DbContext db) => Compiled.GetOrCreateValue(db.Model);

    private sealed record RecordOrMarks(bool IsMarks, long First, long Second);
}
