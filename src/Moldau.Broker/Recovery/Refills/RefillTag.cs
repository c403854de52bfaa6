using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Recovery.Refills;

/// <summary>Specifies how far a log has been filled from the backup. A later state replaces an earlier one.</summary>
internal enum RefillState : sbyte
{
    /// <summary>The broker leads the partition, and has not filled its log since its start.</summary>
    Unknown,

    /// <summary>The log is being filled.</summary>
    Running,

    /// <summary>The log has all that could be read.</summary>
    Done,
}

/// <summary>Describes the refill of a partition.</summary>
/// <param name="Partition">The number of the partition.</param>
/// <param name="State">How far it has come.</param>
/// <param name="Problem">Why the last attempt has failed, or at the end which records are missing; null if nothing is wrong.</param>
internal sealed record RefillProgress(int Partition, RefillState State, string? Problem = null);

/// <summary>Describes a replica of a partition without a leader, and what the backup has of that partition.</summary>
/// <param name="Name">The partition.</param>
/// <param name="EndOffset">The end of the replica's log; 0 if it is empty.</param>
/// <param name="SavedFrom">The first offset in the backup.</param>
/// <param name="SavedTo">The offset after the last one.</param>
/// <param name="SavedAtMs">Up to when the backup has all records; 0 if it has never caught up.</param>
internal sealed record LeaderlessReplica(TopicPartition Name, long EndOffset, long SavedFrom, long SavedTo, long SavedAtMs);

/// <summary>Represents a broker's report on its refills from the backup, and on its replicas without a leader.</summary>
/// <param name="Refills">Its refills of the topic that was asked for.</param>
/// <param name="Leaderless">Its replicas of all partitions without a leader that the backup describes.</param>
internal sealed record RefillReport(IReadOnlyList<RefillProgress> Refills, IReadOnlyList<LeaderlessReplica> Leaderless)
{
    /// <summary>Gets whether its metadata have the topic that was asked for.</summary>
    public bool HasTopic { get; init; }
}

/// <summary>Carries a <see cref="RefillReport"/> to brokers and commands, in a tagged field of DescribeCluster (docs/adr/0025).</summary>
internal static class RefillTag
{
    private static readonly OwnField Field = OwnTags.DescribeCluster.Refill;

    private const int IdBytes = 2 * sizeof(long);

    /// <summary>Creates a request. <see cref="Uuid.Zero"/> asks for no refills.</summary>
    public static DescribeClusterRequest Ask(Uuid topicId)
    {
        using var writer = new WireWriter();
        writer.WriteUuid(topicId);
        return new DescribeClusterRequest { UnknownTags = [Field.With(writer.ToArray())] };
    }

    /// <summary>Returns the topic in a request; null if it has no such field. Further bytes are for later releases.</summary>
    public static Uuid? TopicOf(DescribeClusterRequest request) =>
        Field.In(request.UnknownTags) is { Length: >= IdBytes } data ? new WireReader(data).ReadUuid() : null;

    /// <summary>Adds a report to a response.</summary>
    public static void Answer(DescribeClusterResponse response, RefillReport report)
    {
        using var writer = new WireWriter();
        writer.WriteCount(report.Refills.Count, compact: true);
        foreach (RefillProgress refill in report.Refills)
        {
            writer.WriteVarint(refill.Partition);
            writer.WriteInt8((sbyte)refill.State);
            writer.WriteNullableString(refill.Problem, compact: true);
        }

        writer.WriteCount(report.Leaderless.Count, compact: true);
        foreach (LeaderlessReplica replica in report.Leaderless)
        {
            writer.WriteString(replica.Name.Topic, compact: true);
            writer.WriteVarint(replica.Name.Partition);
            foreach (long number in (long[])[replica.EndOffset, replica.SavedFrom, replica.SavedTo, replica.SavedAtMs])
                writer.WriteVarlong(number);
        }

        writer.WriteBool(report.HasTopic);
        response.UnknownTags = [Field.With(writer.ToArray())];
    }

    /// <summary>
    /// Returns the report in a response; null if the broker has refused it, keeps no backup, or is of an earlier release.
    /// </summary>
    public static RefillReport? ReportOf(DescribeClusterResponse response)
    {
        try
        {
            var reader = new WireReader(Field.In(response.UnknownTags) ?? []);
            List<RefillProgress> refills = [];
            List<LeaderlessReplica> leaderless = [];
            for (int count = reader.ReadCount(compact: true); count > 0; count--)
                refills.Add(new(reader.ReadVarint(), (RefillState)reader.ReadInt8(), reader.ReadNullableString(compact: true)));
            for (int count = reader.ReadCount(compact: true); count > 0; count--)
            {
                var name = new TopicPartition(reader.ReadString(compact: true), reader.ReadVarint());
                leaderless.Add(new(name, reader.ReadVarlong(), reader.ReadVarlong(), reader.ReadVarlong(), reader.ReadVarlong()));
            }

            return new RefillReport(refills, leaderless) { HasTopic = reader.ReadBool() };
        }
        catch (WireFormatException)
        {
            return null;
        }
    }
}
