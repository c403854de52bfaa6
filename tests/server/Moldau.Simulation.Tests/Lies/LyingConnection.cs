using System.Buffers.Binary;
using System.Net;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime;

namespace Moldau.Simulation.Tests.Lies;

/// <summary>
/// The client's side of a connection on which a <see cref="MessageLie"/> changes messages. Other messages pass as they are.
/// </summary>
internal sealed class LyingConnection(IConnection connection, MessageLie lie) : IConnection
{
    private readonly Dictionary<int, (IRequest Request, short Version)> asked = [];
    private readonly Queue<byte> readable = new();
    private readonly byte[] chunk = new byte[64 * 1024];
    private byte[] outgoing = [],
        incoming = [];
    private bool hasEnded;

    public EndPoint Remote => connection.Remote;

    public EndPoint Local => connection.Local;

    public long SentBytes => connection.SentBytes;

    public async ValueTask WaitReadableAsync(CancellationToken cancellation)
    {
        while (readable.Count == 0 && !hasEnded)
        {
            int count = await connection.ReceiveAsync(chunk, cancellation);
            hasEnded = count == 0;
            incoming = [.. incoming, .. chunk.AsSpan(0, count)];
            foreach (byte[] frame in Frames(ref incoming))
            {
                foreach (byte each in ChangeAnswer(frame))
                    readable.Enqueue(each);
            }
        }
    }

    public async ValueTask<int> ReceiveAsync(Memory<byte> target, CancellationToken cancellation)
    {
        await WaitReadableAsync(cancellation);
        int count = Math.Min(target.Length, readable.Count);
        for (int i = 0; i < count; i++)
            target.Span[i] = readable.Dequeue();
        return count;
    }

    public async ValueTask SendAsync(IReadOnlyList<WireSegment> segments, CancellationToken cancellation)
    {
        foreach (WireSegment segment in segments)
            outgoing = [.. outgoing, .. segment.Memory.Span];
        foreach (byte[] frame in Frames(ref outgoing))
            await connection.SendAsync([new WireSegment(ChangeRequest(frame))], cancellation);
    }

    public void Abort() => connection.Abort();

    public void Discard() => connection.Discard();

    public ValueTask DisposeAsync() => connection.DisposeAsync();

    // Whole frames with their sizes; what is left stays.
    private static List<byte[]> Frames(ref byte[] bytes)
    {
        List<byte[]> frames = [];
        while (
            bytes.Length >= MessageFrame.SizeBytes
            && BinaryPrimitives.ReadInt32BigEndian(bytes) + MessageFrame.SizeBytes is var size
            && bytes.Length >= size
        )
        {
            frames.Add(bytes[..size]);
            bytes = bytes[size..];
        }

        return frames;
    }

    private byte[] ChangeRequest(byte[] frame)
    {
        byte[] content = frame[MessageFrame.SizeBytes..];
        if (!MessageFrame.TryPeek(content, out ApiKey key, out short version, out int correlationId) || key != lie.Key)
            return frame;
        WireReader reader = new(content);
        RequestHeader header = new();
        MessageFrame.ReadRequestHeader(ref reader, header);
        IRequest request = MessageCatalog.CreateRequest(key)!;
        request.Read(ref reader, version);
        lie.Asked(request);
        asked[correlationId] = (request, version);
        using WireWriter writer = new();
        MessageFrame.WriteRequest(writer, request, version, correlationId, header.ClientId);
        return writer.ToArray();
    }

    private byte[] ChangeAnswer(byte[] frame)
    {
        if (
            !asked.Remove(
                BinaryPrimitives.ReadInt32BigEndian(frame.AsSpan(MessageFrame.SizeBytes)),
                out (IRequest Request, short Version) question
            )
        )
            return frame;
        WireReader reader = new(frame.AsMemory(MessageFrame.SizeBytes));
        int correlationId = MessageFrame.ReadResponseHeader(ref reader, lie.Key, question.Version);
        IResponse response = MessageCatalog.CreateResponse(lie.Key)!;
        response.Read(ref reader, question.Version);
        lie.Answered(question.Request, response);
        using WireWriter writer = new();
        MessageFrame.WriteResponse(writer, response, question.Version, correlationId);
        return writer.ToArray();
    }
}
