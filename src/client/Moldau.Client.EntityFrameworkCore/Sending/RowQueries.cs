using Microsoft.EntityFrameworkCore;
using Moldau.Client.EntityFrameworkCore.Tables;

namespace Moldau.Client.EntityFrameworkCore.Sending;

/// <summary>Defines the parts of queries that the relay and the administration share.</summary>
internal static class RowQueries
{
    public static IQueryable<KafkaOutboxRecord> InBatch(this IQueryable<KafkaOutboxRecord> rows, long batch) =>
        rows.Where(row => row.Batch == batch);

    /// <summary>Sorts as the index does. The primary key cannot serve this order, so that no query plan walks it past other rows.</summary>
    public static IQueryable<KafkaOutboxRecord> InSendingOrder(this IQueryable<KafkaOutboxRecord> rows) =>
        rows.OrderBy(static row => row.DueAtMs).ThenBy(static row => row.Id);

    public static Task<int> RequeueAsync(this IQueryable<KafkaOutboxRecord> rows, CancellationToken cancellation) =>
        rows.OrderBy(static row => row.Batch)
            .ThenBy(static row => row.DueAtMs)
            .InStepsAsync(step => step.MoveAsync(KafkaOutboxRecord.Waiting, null, cancellation));

    public static async Task<int> MoveAsync(
        this IQueryable<KafkaOutboxRecord> rows,
        List<long> ids,
        long batch,
        string? error,
        CancellationToken cancellation
    ) => ids.Count == 0 ? 0 : await rows.Where(row => EF.Parameter(ids).Contains(row.Id)).MoveAsync(batch, error, cancellation);

    private static Task<int> MoveAsync(
        this IQueryable<KafkaOutboxRecord> rows,
        long batch,
        string? error,
        CancellationToken cancellation
    ) => rows.ExecuteUpdateAsync(set => set.SetProperty(row => row.Batch, batch).SetProperty(row => row.Error, error), cancellation);
}
