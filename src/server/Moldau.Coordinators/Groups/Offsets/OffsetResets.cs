using Moldau.Coordinators.Runtime;
using Moldau.Insight;
using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Groups.Offsets;

/// <summary>Reports the commits that reset the offsets of a group.</summary>
/// <remarks>
/// The protocol has no request for a reset: a tool commits like a consumer that assigns its partitions itself. Such a consumer only moves
/// forward, in a group that has never had members, and most send the leader epoch of the last record that they have read.
/// </remarks>
internal sealed class OffsetResets(OffsetStore store)
{
    // The default client ids of Kafka's admin client, the command line and the console.
    private static readonly string[] Tools = ["adminclient-", "moldau-cli", "moldau-console"];

    // Tables and 'moldau topic copy' keep their own state in committed offsets.
    private static readonly string[] Bookkeeping = ["moldau-table-", "moldau-copy-"];

    /// <summary>Returns whether Moldau's own tools keep their state in a group, so that its offsets are no positions of consumers.</summary>
    public static bool IsBookkeeping(string groupId) => StartsWithAny(groupId, Bookkeeping);

    /// <summary>Adds the event if the records of a commit from outside the group are a reset. Called before they are replayed.</summary>
    public void Report(string groupId, IGroup? group, RequestOrigin origin, CoordinatorResult result)
    {
        if (IsBookkeeping(groupId))
            return;
        bool expectsResets = group is { ProtocolType.Length: > 0 } || StartsWithAny(origin.ClientId, Tools);
        foreach (CoordinatorRecord record in result.Records)
        {
            if (MoveOf(record) is { } move && (move.Distance < 0 || (expectsResets && !move.HasLeaderEpoch)))
            {
                result.Report(EventOf(groupId, result.Records).By(origin));
                return;
            }
        }
    }

    private static bool StartsWithAny(string text, string[] prefixes)
    {
        foreach (string prefix in prefixes)
        {
            if (text.StartsWith(prefix, StringComparison.Ordinal))
                return true;
        }

        return false;
    }

    private static long? SumOf(IEnumerable<long> distances) =>
        distances.Aggregate(0L, static (sum, next) => sum + Math.Min(next, long.MaxValue - sum)) is > 0 and var total ? total : null;

    private Occurrence EventOf(string groupId, IReadOnlyList<CoordinatorRecord> records)
    {
        Move[] moves = [.. records.Select(MoveOf).OfType<Move>()];
        return EventCatalog
            .OffsetsReset.Of(groupId)
            .With(EventField.Topics, EventText.ListOf([.. moves.Select(static move => move.Topic).Distinct()]))
            .With(EventField.Offsets, moves.Length)
            .With(EventField.Skipped, SumOf(moves.Select(static move => Math.Max(0, move.Distance))))
            .With(EventField.Repeated, SumOf(moves.Select(static move => Math.Max(0, -move.Distance))));
    }

    // Null if the offset stays the same. Without an earlier offset, the distance is unknown and counts as 0.
    private Move? MoveOf(CoordinatorRecord record)
    {
        if (record is not { Key: OffsetCommitKey key, Value: OffsetCommitValue next })
            return null;
        long before =
            store.Committed.TryGet(key.Group, key.Topic, key.Partition, out CommittedOffset? last) && !last.IsOfAnotherTopic(next.TopicId)
                ? last.Offset
                : -1;
        return before == next.Offset
            ? null
            : new Move(key.Topic, before < 0 || next.Offset < 0 ? 0 : next.Offset - before, next.LeaderEpoch >= 0);
    }

    private readonly record struct Move(string Topic, long Distance, bool HasLeaderEpoch);
}
