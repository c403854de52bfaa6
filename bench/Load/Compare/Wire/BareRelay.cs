using System.Buffers.Binary;
using Moldau.Protocol;
using Moldau.Protocol.Batches;

namespace Moldau.Load.Compare.Wire;

/// <summary>
/// Hands batches from producers to the one consumer of a topic: in the answer to its open fetch or, while it has none, to its next one. It
/// gives them their offsets, which the consumer looks at, and knows nothing else. Used by the thread of a <see cref="BareBroker"/>; nothing
/// is allocated per request.
/// </summary>
internal sealed class BareRelay
{
    /// <summary>The number of partitions always takes three bytes, so that it can be filled in last.</summary>
    private const int CountBytes = 3;

    private readonly ProduceFrame frame;
    private readonly long[] ends;
    private readonly byte[] answer = new byte[new FetchSizes().Bytes];
    private readonly int headBytes;
    private readonly byte[] partitionHead;
    private BareConnection? consumer;
    private int correlationId;
    private int filled;
    private int batches;

    /// <param name="frame">How producers ask.</param>
    /// <param name="partitions">Partitions of the topic.</param>
    public BareRelay(ProduceFrame frame, int partitions)
    {
        this.frame = frame;
        ends = new long[partitions];
        byte[] head = Written(writer => BareFetchAnswer.WriteHead(writer, 0));
        partitionHead = Written(writer => BareFetchAnswer.WritePartition(writer, 0, frame.BatchOf(frame.Bytes).Length));
        head.CopyTo(answer, sizeof(int));
        filled = headBytes = sizeof(int) + head.Length + CountBytes;
    }

    /// <summary>Takes a fetch, whatever it asks for: it is answered as soon as there is something.</summary>
    public void Open(BareConnection connection, ReadOnlySpan<byte> request)
    {
        (consumer, correlationId) = (connection, BinaryPrimitives.ReadInt32BigEndian(request[EncodedRequest.CorrelationIdAt..]));
        AnswerIfAny();
    }

    /// <summary>Takes the batch of a Produce request. Each one is a partition of the answer by itself.</summary>
    /// <returns>Whether there was room: there is none when the consumer has not asked for seconds.</returns>
    public bool TryAdd(ReadOnlySpan<byte> request)
    {
        ReadOnlySpan<byte> batch = frame.BatchOf(request);
        if (answer.Length - filled <= partitionHead.Length + batch.Length + BareFetchAnswer.TailBytes)
            return false;
        int partition = frame.PartitionOf(request);
        partitionHead.CopyTo(answer, filled);
        BinaryPrimitives.WriteInt32BigEndian(answer.AsSpan(filled), partition);
        filled += partitionHead.Length;
        batch.CopyTo(answer.AsSpan(filled));
        BinaryPrimitives.WriteInt64BigEndian(answer.AsSpan(filled + RecordBatchLayout.BaseOffset), ends[partition]);
        ends[partition] += frame.Count;
        filled += batch.Length;
        answer[filled++] = 0;
        batches++;
        AnswerIfAny();
        return true;
    }

    private void AnswerIfAny()
    {
        if (consumer == null || batches == 0)
            return;
        answer.AsSpan(filled, BareFetchAnswer.TailBytes).Clear();
        filled += BareFetchAnswer.TailBytes;
        BinaryPrimitives.WriteInt32BigEndian(answer, filled - sizeof(int));
        BinaryPrimitives.WriteInt32BigEndian(answer.AsSpan(sizeof(int)), correlationId);
        int count = batches + 1;
        for (int i = 0; i < CountBytes; i++, count >>= 7)
            answer[headBytes - CountBytes + i] = (byte)((count & 0x7F) | (i < CountBytes - 1 ? 0x80 : 0));
        consumer.Send(answer.AsSpan(0, filled));
        (consumer, filled, batches) = (null, headBytes, 0);
    }

    private static byte[] Written(Action<WireWriter> write)
    {
        using var writer = new WireWriter();
        write(writer);
        return writer.ToArray();
    }
}
