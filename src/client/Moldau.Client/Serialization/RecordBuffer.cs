using System.Buffers;
using Moldau.Protocol.Batches;

namespace Moldau.Client.Serialization;

/// <summary>Represents a buffer for the key, value and headers of a record to send. Each thread keeps one.</summary>
internal sealed class RecordBuffer
{
    [ThreadStatic]
    private static RecordBuffer? idle;

    private RecordHeader[] copied = [];

    /// <summary>Gets the key and the value.</summary>
    public ArrayBufferWriter<byte> Bytes { get; } = new();

    /// <summary>Gets the headers, which serializers may change.</summary>
    public List<RecordHeader> Headers { get; } = [];

    /// <summary>Returns an empty buffer, which belongs to the caller.</summary>
    public static RecordBuffer Take()
    {
        RecordBuffer buffer = idle ?? new RecordBuffer();
        // A serializer may send another record.
        idle = null;
        return buffer;
    }

    /// <summary>Returns the headers in the form that a record has.</summary>
    public ReadOnlyMemory<RecordHeader> SealHeaders()
    {
        if (copied.Length < Headers.Count)
            copied = new RecordHeader[Headers.Capacity];
        Headers.CopyTo(copied);
        return copied.AsMemory(0, Headers.Count);
    }

    /// <summary>Gives back a buffer that nobody uses any more.</summary>
    public void Return()
    {
        if (Bytes.Capacity > Limits.IdleRecordBytes)
            return;
        Bytes.ResetWrittenCount();
        copied.AsSpan(0, Headers.Count).Clear();
        Headers.Clear();
        idle = this;
    }
}
