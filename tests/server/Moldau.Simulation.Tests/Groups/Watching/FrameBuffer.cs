using System.Buffers.Binary;
using Moldau.Protocol.Messages;

namespace Moldau.Simulation.Tests.Groups.Watching;

/// <summary>Cuts one direction of a connection into messages.</summary>
internal sealed class FrameBuffer
{
    private byte[] bytes = new byte[512];
    private int count;

    public void Add(ReadOnlySpan<byte> received)
    {
        if (bytes.Length < count + received.Length)
            Array.Resize(ref bytes, Math.Max(bytes.Length * 2, count + received.Length));
        received.CopyTo(bytes.AsSpan(count));
        count += received.Length;
    }

    /// <summary>Takes the next whole message, without its size; null if there is none.</summary>
    public byte[]? Take()
    {
        if (count < MessageFrame.SizeBytes)
            return null;
        int end = MessageFrame.SizeBytes + BinaryPrimitives.ReadInt32BigEndian(bytes);
        if (count < end)
            return null;
        byte[] frame = bytes[MessageFrame.SizeBytes..end];
        bytes.AsSpan(end, count - end).CopyTo(bytes);
        count -= end;
        return frame;
    }
}
