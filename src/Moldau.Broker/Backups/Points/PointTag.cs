using System.Buffers.Binary;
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

/// <summary>Carries orders and answers between brokers, in a tagged field of DescribeCluster (docs/adr/0037).</summary>
internal static class PointTag
{
    private static readonly OwnField Field = OwnTags.DescribeCluster.RestorePoint;

    private const int OrderBytes = 1 + sizeof(long);

    /// <summary>Creates a request.</summary>
    public static DescribeClusterRequest Ask(PointOrder order)
    {
        byte[] data = new byte[OrderBytes];
        data[0] = (byte)order.Step;
        BinaryPrimitives.WriteInt64BigEndian(data.AsSpan(1), order.Id);
        return new DescribeClusterRequest { UnknownTags = [Field.With(data)] };
    }

    /// <summary>Returns the order in a request; null if it has none. Further bytes are for later releases.</summary>
    public static PointOrder? OrderOf(DescribeClusterRequest request) =>
        Field.In(request.UnknownTags) is { Length: >= OrderBytes } data
            ? new PointOrder(BinaryPrimitives.ReadInt64BigEndian(data.AsSpan(1)), (PointStep)data[0])
            : null;

    /// <summary>Adds an answer to a response.</summary>
    public static void Answer(DescribeClusterResponse response, PointAnswer answer)
    {
        using var writer = new WireWriter();
        writer.WriteInt8((sbyte)answer.Outcome);
        writer.WriteCount(answer.Shards.Length, compact: true);
        foreach ((int partition, int epoch) in answer.Shards)
        {
            writer.WriteVarint(partition);
            writer.WriteVarint(epoch);
        }

        writer.WriteBytes(BackupCodec.Encode(answer.Logs), compact: true);
        response.UnknownTags = [Field.With(writer.ToArray())];
    }

    /// <summary>Returns the answer in a response; a failure if it has none, or a malformed one.</summary>
    public static PointAnswer AnswerOf(DescribeClusterResponse response)
    {
        try
        {
            var reader = new WireReader(Field.In(response.UnknownTags) ?? []);
            var answer = new PointAnswer((PointOutcome)reader.ReadInt8());
            List<(int, int)> shards = [];
            for (int count = reader.ReadCount(compact: true); count > 0; count--)
                shards.Add((reader.ReadVarint(), reader.ReadVarint()));
            return answer with { Shards = [.. shards], Logs = BackupCodec.DecodeLogs("in the answer", reader.ReadBytes(compact: true)) };
        }
        catch (Exception malformed) when (malformed is WireFormatException or BackupException)
        {
            return PointAnswer.Failed;
        }
    }
}
