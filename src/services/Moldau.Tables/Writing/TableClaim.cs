using Moldau.Tables.Definitions;
using Moldau.Tables.Lake;

namespace Moldau.Tables.Writing;

/// <summary>
/// Ensures that one cluster writes a table. A table changes its cluster or its topic only for a request that is later than the last one that
/// it has followed, so two definitions cannot take it from each other in turns.
/// </summary>
internal sealed record TableClaim(StoredTable Table, string ClusterId, string TopicId)
{
    /// <summary>Gets what this cluster has restored of the topic from the one that has written the table; null if it has not replaced that.</summary>
    public ReplacedLog? Replaced { get; init; }

    /// <exception cref="TableException">The table belongs to another cluster or topic.</exception>
    public void Check(Checkpoint checkpoint)
    {
        bool isLater = Table.AskedMs > checkpoint.AskedMs;
        if (
            checkpoint.ClusterId is { } owner
            && owner != ClusterId
            && !(Table.TakesOver && isLater)
            && FindObjection(checkpoint) is { } objection
        )
            throw new TableException(TableFailure.Table, objection);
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

    // Returns why the table of another cluster is not continued.
    private string? FindObjection(Checkpoint checkpoint) =>
        Replaced is null || Replaced.ClusterId != checkpoint.ClusterId || (checkpoint.TopicId ?? TopicId) != TopicId
            ? $"{Table.Definition.Destination} is written by the cluster {checkpoint.ClusterId}, and this is {ClusterId}: choose another destination, or "
                + "create or resume the table with --take-over"
        : Replaced.FindLack(checkpoint) is { } lack
            ? $"{Table.Definition.Destination} is ahead of this cluster, which has replaced {Replaced.ClusterId}: {lack}. "
                + $"'moldau table resume {Table.Name} --take-over' goes on with the rows that it has"
        : null;
}
