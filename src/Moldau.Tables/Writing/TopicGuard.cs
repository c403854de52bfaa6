using Moldau.Client;
using Moldau.Client.Clusters;
using Moldau.Protocol;
using Moldau.Tables.Definitions;
using Moldau.Tables.Lake;
using Moldau.Tables.Working;

namespace Moldau.Tables.Writing;

/// <summary>Ensures that a run reads the very topic for which somebody with Read on it has asked for the table.</summary>
internal sealed class TopicGuard(WorkerContext context, StoredTable table, Uuid topicId)
{
    private readonly ReadGrant grant = new(context.Client, table, topicId);

    public string Id => topicId.ToString();

    /// <exception cref="TableException">The topic is missing, or nobody has asked for it.</exception>
    public static async Task<TopicGuard> OpenAsync(WorkerContext context, StoredTable table, CancellationToken cancellation)
    {
        var guard = new TopicGuard(context, table, (await FindAsync(context, table, cancellation)).Id);
        return await guard.grant.IsGivenAsync(cancellation)
            ? guard
            : throw new TableException(
                TableFailure.NotAllowed,
                $"nobody with Read on the present topic '{table.Definition.Topic}' has asked for the table: the topic was created again, or the "
                    + $"group '{ReadGrant.GroupOf(table)}' is gone. Resume the table to continue it"
            );
    }

    /// <exception cref="TableException">The topic is missing or another one.</exception>
    public async Task<TopicMetadata> DescribeAsync(CancellationToken cancellation) =>
        await FindAsync(context, table, cancellation) is var topic && topic.Id == topicId
            ? topic
            : throw new TableException(
                TableFailure.Topic,
                $"the topic '{topic.Name}' was deleted and created again. Resume the table to continue with it"
            );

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

    private static async Task<TopicMetadata> FindAsync(WorkerContext context, StoredTable table, CancellationToken cancellation) =>
        await context.Topics.FindAsync(table.Definition.Topic, cancellation)
        ?? throw new TableException(
            TableFailure.Topic,
            $"the topic '{table.Definition.Topic}' does not exist: create it and resume the table, or delete the table"
        );
}
