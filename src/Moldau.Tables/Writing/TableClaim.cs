using Moldau.Tables.Definitions;
using Moldau.Tables.Lake;

namespace Moldau.Tables.Writing;

/// <summary>
/// Ensures that one cluster writes a table. A table changes its cluster or its topic only for a request that is later than the last one that
/// it has followed, so two definitions cannot take it from each other in turns.
/// </summary>
internal sealed record TableClaim(StoredTable Table, string ClusterId, string TopicId)
{
    /// <exception cref="TableException">The table belongs to another cluster or topic.</exception>
    public void Check(Checkpoint checkpoint)
    {
        bool isLater = Table.AskedMs > checkpoint.AskedMs;
        if (checkpoint.ClusterId is { } owner && owner != ClusterId && !(Table.TakesOver && isLater))
            throw new TableException(
                TableFailure.Table,
                $"{Table.Definition.Destination} is written by the cluster {owner}, and this is {ClusterId}: choose another destination, or "
                    + "create or resume the table with --take-over"
            );
        if (checkpoint.TopicId is { } topic && topic != TopicId && Table.AskedMs != 0 && !isLater)
            throw new TableException(
                TableFailure.Table,
                $"{Table.Definition.Destination} is now written from another topic of that name, with the id {topic}: choose another destination, or resume the table to take it back"
            );
    }

    public Checkpoint Mark(Checkpoint checkpoint) =>
        checkpoint with
        {
            ClusterId = ClusterId,
            AskedMs = checkpoint.TopicId == TopicId ? Math.Max(checkpoint.AskedMs, Table.AskedMs) : checkpoint.AskedMs,
        };
}
