using System.Runtime.CompilerServices;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Metadata;
using Moldau.Client.EntityFrameworkCore.Tables;

namespace Moldau.Client.EntityFrameworkCore.Sending;

/// <summary>Represents a waiting row, as far as the forming of a batch needs it.</summary>
internal readonly record struct Candidate(long Id, long? KeyHash, int Bytes);

/// <summary>Defines the queries that a relay runs for each batch, compiled once for each model. Both sort as the index does.</summary>
internal sealed class RelayQueries
{
    /// <summary>
    /// The rows of one selection. Each begins at the start of the index, to find late commits, and there passes the dead entries of all rows
    /// that were sent since the last vacuum. Many batches share that cost.
    /// </summary>
    public const int SelectionRows = 100_000;

    private static readonly ConditionalWeakTable<IModel, RelayQueries> Compiled = [];

    private readonly Func<DbContext, long, IAsyncEnumerable<Candidate>> due = EF.CompileAsyncQuery(
        (DbContext db, long nowMs) =>
            db.Set<KafkaOutboxRecord>()
                .IgnoreQueryFilters()
                .Where(row => row.Batch == KafkaOutboxRecord.Waiting && row.DueAtMs <= nowMs)
                .OrderBy(row => row.DueAtMs)
                .ThenBy(row => row.Id)
                .Take(SelectionRows)
                .Select(row => new Candidate(row.Id, row.KeyHash, row.Bytes))
    );

    private readonly Func<DbContext, long, IAsyncEnumerable<KafkaOutboxRecord>> inBatch = EF.CompileAsyncQuery(
        (DbContext db, long batch) =>
            db.Set<KafkaOutboxRecord>()
                .IgnoreQueryFilters()
                .Where(row => row.Batch == batch)
                .OrderBy(row => row.DueAtMs)
                .ThenBy(row => row.Id)
                .AsNoTracking()
    );

    /// <summary>One statement is one snapshot: with a row, it has the earlier ones of its transaction, and of all transactions before it.</summary>
    public static Task<List<Candidate>> SelectAsync(DbContext db, long nowMs, CancellationToken cancellation) =>
        Compiled.GetOrCreateValue(db.Model).due(db, nowMs).ToListAsync(cancellation).AsTask();

    public static Task<List<KafkaOutboxRecord>> ReadAsync(DbContext db, long batch, CancellationToken cancellation) =>
        Compiled.GetOrCreateValue(db.Model).inBatch(db, batch).ToListAsync(cancellation).AsTask();
}
