using System.Collections.Immutable;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Messages;
using Moldau.Raft;

namespace Moldau.Broker.Quorum;

/// <summary>Encodes and decodes raft's control records in the metadata log and in snapshots.</summary>
internal static class ControlRecordCodec
{
    /// <summary>Encodes a batch of control records.</summary>
    public static byte[] Encode(long baseOffset, int epoch, long timestampMs, IReadOnlyList<ControlRecord> records)
    {
        using var builder = new RecordBatchBuilder(Options(baseOffset, epoch));
        foreach (ControlRecord record in records)
        {
            (ControlRecordType type, IMessage message) = ToMessage(record);
            Append(builder, timestampMs, type, message);
        }

        return builder.BuildArray();
    }

    public static RecordBatchOptions Options(long baseOffset, int epoch) =>
        MetadataBatches.Options(baseOffset, epoch) with
        {
            IsControl = true,
        };

    /// <summary>Appends a control record. Its message contains its own version, so that it needs no frame.</summary>
    public static void Append(RecordBatchBuilder builder, long timestampMs, ControlRecordType type, IMessage message)
    {
        using var writer = new WireWriter();
        message.Write(writer, 0);
        builder.AppendControl(timestampMs, type, writer.ToArray());
    }

    /// <summary>Returns the bounds of a batch, and the kraft.version and voters that it sets, if any.</summary>
    /// <exception cref="WireFormatException">A record does not match its type.</exception>
    /// <exception cref="RecordFormatException">The batch is damaged.</exception>
    public static BatchOutline Outline(ReadOnlyMemory<byte> batch)
    {
        var header = new RecordBatchHeader(batch.Span);
        var outline = new BatchOutline(header.BaseOffset, header.LastOffset, header.LeaderEpoch, batch.Length);
        if (!header.IsControl)
            return outline;
        foreach (Record record in RecordReader.Open(batch))
        {
            outline = record.ControlType switch
            {
                ControlRecordType.KRaftVersion => outline with { KRaftVersion = Read<KRaftVersionRecord>(record).KRaftVersion },
                ControlRecordType.KRaftVoters => outline with { Voters = VoterSetCodec.FromRecord(Read<VotersRecord>(record)) },
                _ => outline,
            };
        }

        return outline;
    }

    /// <summary>Verifies the checksums of batches and returns their outlines. The last batch may be truncated.</summary>
    /// <inheritdoc cref="Outline" path="/exception"/>
    public static FetchedRecords OutlineAll(ReadOnlyMemory<byte> bytes)
    {
        ImmutableArray<BatchOutline>.Builder batches = ImmutableArray.CreateBuilder<BatchOutline>();
        var enumerator = new RecordBatchEnumerator(bytes.Span);
        while (enumerator.MoveNextOrThrow())
        {
            RecordBatch.EnsureValid(enumerator.CurrentBytes);
            batches.Add(Outline(bytes.Slice(enumerator.Position, enumerator.CurrentBytes.Length)));
        }

        return new FetchedRecords(bytes[..enumerator.Position], batches.ToImmutable());
    }

    public static bool Contains(ReadOnlyMemory<byte> batch, ControlRecordType type)
    {
        if (!new RecordBatchHeader(batch.Span).IsControl)
            return false;
        foreach (Record record in RecordReader.Open(batch))
        {
            if (record.ControlType == type)
                return true;
        }

        return false;
    }

    public static T Read<T>(in Record record)
        where T : IMessage, new()
    {
        var message = new T();
        var reader = new WireReader(record.Value.Memory);
        message.Read(ref reader, 0);
        return message;
    }

    private static (ControlRecordType, IMessage) ToMessage(ControlRecord record) =>
        record switch
        {
            LeaderChangeRecord change => (ControlRecordType.LeaderChange, MessageOf(change)),
            KRaftVersionChange version => (ControlRecordType.KRaftVersion, new KRaftVersionRecord { KRaftVersion = version.Level }),
            VotersChange voters => (ControlRecordType.KRaftVoters, VoterSetCodec.ToRecord(voters.Voters)),
        };

    // Kafka writes version 0 of the leader change, without directory ids, at kraft.version 1 too.
    private static LeaderChangeMessage MessageOf(LeaderChangeRecord change)
    {
        var message = new LeaderChangeMessage { LeaderId = change.LeaderId };
        message.Voters.AddRange(change.Voters.Select(id => new LeaderChangeMessage.Voter { VoterId = id }));
        message.GrantingVoters.AddRange(change.GrantingVoters.Select(id => new LeaderChangeMessage.Voter { VoterId = id }));
        return message;
    }
}
