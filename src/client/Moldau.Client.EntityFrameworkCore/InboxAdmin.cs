using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Storage;
using Moldau.Client.Clusters;
using Moldau.Client.EntityFrameworkCore.Receiving;
using Moldau.Client.EntityFrameworkCore.Tables;

namespace Moldau.Client.EntityFrameworkCore;

/// <summary>Administers the inboxes in a database. Thread-safe.</summary>
public class InboxAdmin
{
    private readonly SharedParts parts;

    private protected InboxAdmin(SharedParts parts) => this.parts = parts;

    /// <summary>
    /// Forgets which records of a topic a group has handled, so that it handles all from its committed offsets on. Call it once, after
    /// the offsets were reset or the cluster was restored. Workers that have paused for that reason continue by themselves.
    /// </summary>
    /// <param name="group">The group.</param>
    /// <param name="topic">The topic.</param>
    /// <param name="keepMessageIds">Whether to go on skipping the messages whose ids are known, as after the restore of a cluster.</param>
    /// <param name="cancellation">Stops waiting.</param>
    /// <exception cref="KafkaException">The topic does not exist.</exception>
    public async Task ReplayAsync(string group, string topic, bool keepMessageIds = false, CancellationToken cancellation = default)
    {
        TopicMetadata described = (await parts.Client.Admin.Topics.DescribeAsync([topic], cancellation))[0];
        described.ThrowIfFailed();
        long[] ids =
        [
            .. Enumerable.Range(0, described.Partitions.Count).Select(n => InboxPosition.IdOf(group, new(topic, n), described.Id)),
        ];
        long subscription = InboxPosition.SubscriptionOf(group, topic);
        int forgotten = await parts.Database.RunAsync(async db =>
        {
            await using IDbContextTransaction transaction = await db.Database.BeginTransactionAsync(cancellation);
            await db.Rows<KafkaInboxPartition>()
                .Where(row => ids.Contains(row.Id))
                .ExecuteUpdateAsync(static set => set.SetProperty(row => row.Committed, 0).SetProperty(row => row.Floor, 0), cancellation);
            int rows = await db.Rows<KafkaInboxRecord>()
                .Where(row => ids.Contains(row.PartitionId))
                .OrderBy(static row => row.PartitionId)
                .DeleteInStepsAsync(cancellation);
            if (!keepMessageIds)
                rows += await db.Rows<KafkaInboxMessage>()
                    .Where(row => row.Subscription == subscription)
                    .OrderBy(static row => row.Id)
                    .DeleteInStepsAsync(cancellation);
            await transaction.CommitAsync(cancellation);
            return rows;
        });
        parts.Logger.ReplayAllowed(group, topic, forgotten);
    }
}

/// <summary>Represents the administration of the inboxes of a type of context, for an application with several.</summary>
/// <typeparam name="TContext">The context.</typeparam>
public sealed class InboxAdmin<TContext> : InboxAdmin
    where TContext : DbContext
{
    internal InboxAdmin(SharedParts parts)
        : base(parts) { }
}
