using Moldau.Client;
using Moldau.Client.Clusters;
using Moldau.Protocol;
using Moldau.Tables.Definitions;
using Moldau.Tables.Lake;
using Moldau.Tables.Working;

namespace Moldau.Tables.Writing;

/// <summary>Ensures that a run reads the very topic for which somebody with Read on it has asked for the table, while its owner may read it.</summary>
internal sealed class TopicGuard(WorkerContext context, StoredTable table, Uuid topicId, TableProgress progress)
{
    private readonly ReadGrant grant = new(context.Client, table, topicId);

    public string Id => topicId.ToString();

    /// <exception cref="TableException">The topic is missing, nobody has asked for it, or the owner may not read it.</exception>
    public static async Task<TopicGuard> OpenAsync(
        WorkerContext context,
        StoredTable table,
        TableProgress progress,
        CancellationToken cancellation
    )
    {
        if (table.Doubt is { } doubt)
            throw new TableException(TableFailure.Topic, $"the worker cannot check who has changed the table: {doubt}");
        var guard = new TopicGuard(context, table, (await FindAsync(context, table, cancellation)).Id, progress);
        await guard.CheckOwnerAsync(cancellation);
        return await guard.grant.IsGivenAsync(cancellation)
            ? guard
            : throw new TableException(
                TableFailure.NotAllowed,
                $"nobody with Read on the present topic '{table.Definition.Topic}' has asked for the table: the topic was created again, or the "
                    + $"group '{ReadGrant.GroupOf(table)}' is gone. Resume the table to continue it"
            );
    }

    /// <exception cref="TableException">The topic is missing or another one, or the owner may not read it.</exception>
    public async Task<TopicMetadata> DescribeAsync(CancellationToken cancellation)
    {
        TopicMetadata topic = await FindAsync(context, table, cancellation);
        if (topic.Id != topicId)
            throw new TableException(
                TableFailure.Topic,
                $"the topic '{topic.Name}' was deleted and created again. Resume the table to continue with it"
            );
        await CheckOwnerAsync(cancellation);
        return topic;
    }

    /// <summary>Commits the offsets of the table to its group.</summary>
    public async Task RenewAsync(Checkpoint checkpoint, CancellationToken cancellation)
    {
        if (checkpoint.TopicId != Id)
            return;
        try
        {
            await grant.RenewAsync(checkpoint.Offsets.Select(static (offset, partition) => (partition, Math.Max(0, offset))), cancellation);
        }
        catch (KafkaException e)
        {
            context.Logger.ChoreFailed(table.Name, "commit the offsets of its group", e.Message);
        }
    }

    private async Task CheckOwnerAsync(CancellationToken cancellation)
    {
        if (table.Definition.Owner is not { } owner)
            return;
        OwnerVerdict verdict = await context.Owners.JudgeAsync(table.Definition, progress.Began, progress.Status, cancellation);
        progress.Show(verdict);
        if (verdict.IsLost)
            throw new TableException(
                TableFailure.Access,
                $"its owner {owner} may not read the topic '{table.Definition.Topic}'. The table continues by itself when an ACL allows that, "
                    + $"or after 'moldau table alter {table.Name} --owner USER'"
                    + (verdict.Unchecked is { } reason ? $". This is the result of an earlier check: {reason}" : "")
            );
    }

    private static async Task<TopicMetadata> FindAsync(WorkerContext context, StoredTable table, CancellationToken cancellation) =>
        await context.Topics.FindAsync(table.Definition.Topic, cancellation)
        ?? throw new TableException(
            TableFailure.Topic,
            $"the topic '{table.Definition.Topic}' does not exist: create it and resume the table, or delete the table"
        );
}
