using System.Collections.Immutable;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Tiering.Backups;

namespace Moldau.Broker.Backups.Points;

/// <summary>Specifies the steps of a restore point. Each begins when all brokers have ended the one before.</summary>
internal enum PointStep : byte
{
    /// <summary>
    /// The starts of the logs are noted. A job whose markers are held takes its transaction for committed, and may delete what it has read.
    /// </summary>
    NoteStarts,

    /// <summary>The coordinators hold the markers of new transactions, and finish those of earlier ones.</summary>
    Hold,

    /// <summary>The logs of groups are cut. They come first: a consumer had better read records again than skip some.</summary>
    CutOffsets,

    /// <summary>The other logs are cut.</summary>
    CutRecords,

    /// <summary>The markers go on, and a round begins.</summary>
    Release,

    /// <summary>The broker answers with the descriptions of that round.</summary>
    Collect,
}

/// <summary>Specifies how a step has ended.</summary>
internal enum PointOutcome : sbyte
{
    /// <summary>It has failed, or the broker has not answered.</summary>
    Failed,

    /// <summary>It is done.</summary>
    Done,

    /// <summary>It has to be asked for again.</summary>
    Pending,
}

/// <summary>Represents a step of the attempt with an id.</summary>
internal readonly record struct PointOrder(long Id, PointStep Step);

/// <summary>Represents the answer of a broker to a <see cref="PointOrder"/>.</summary>
internal sealed record PointAnswer(PointOutcome Outcome)
{
    public static PointAnswer Failed { get; } = new(PointOutcome.Failed);

    /// <summary>Gets the partitions of <c>__transaction_state</c> that have held their markers, with their leader epochs.</summary>
    public ImmutableArray<(int Partition, int Epoch)> Shards { get; init; } = [];

    /// <summary>Gets the descriptions that end at the cuts.</summary>
    public ImmutableArray<SavedLog> Logs { get; init; } = [];
}

/// <summary>
/// Carries orders and answers between brokers, in a tagged field of DescribeCluster (docs/design/object-storage.md#points).
/// </summary>
internal static class PointTag
{
    /// <summary>Creates a request.</summary>
    public static DescribeClusterRequest Ask(PointOrder order) => new() { RestorePoint = new((sbyte)order.Step, order.Id) };

    /// <summary>Returns the order in a request; null if it has none.</summary>
    public static PointOrder? OrderOf(DescribeClusterRequest request) =>
        request.RestorePoint is { } order ? new PointOrder(order.AttemptId, (PointStep)order.Step) : null;

    /// <summary>Adds an answer to a response.</summary>
    public static void Answer(DescribeClusterResponse response, PointAnswer answer) =>
        response.RestorePoint = new(
            (sbyte)answer.Outcome,
            [.. answer.Shards.Select(static shard => new HeldShard(shard.Partition, shard.Epoch))],
            BackupCodec.Encode(answer.Logs)
        );

    /// <summary>Returns the answer in a response; a failure if it has none, or a malformed one.</summary>
    public static PointAnswer AnswerOf(DescribeClusterResponse response)
    {
        if (response.RestorePoint is not { } result)
            return PointAnswer.Failed;
        try
        {
            return new PointAnswer((PointOutcome)result.Outcome)
            {
                Shards = [.. result.Shards.Select(static shard => (shard.Partition, shard.Epoch))],
                Logs = BackupCodec.DecodeLogs("in the answer", result.Logs),
            };
        }
        catch (Exception malformed) when (malformed is WireFormatException or BackupException)
        {
            return PointAnswer.Failed;
        }
    }
}
