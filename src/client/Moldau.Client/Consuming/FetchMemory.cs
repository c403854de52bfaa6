using Moldau.Client.Connections;

namespace Moldau.Client.Consuming;

/// <summary>
/// Represents the memory of a fetch response, which returns to the pool when the records of all partitions in it were read. What the
/// consumer drops unread, after a seek for example, is left to the garbage collector. Used by the consumer's caller only.
/// </summary>
internal sealed class FetchMemory
{
    // The reader of the response, and each partition whose records have not all been read.
    private int users = 1;

    /// <summary>Gets the buffer for the response.</summary>
    public ResponseBuffer Buffer { get; } = new();

    /// <summary>Notes that a partition has records in the response.</summary>
    public void Retain() => users++;

    /// <summary>Notes that one of the users needs the response no more.</summary>
    public void Release()
    {
        if (--users == 0)
            Buffer.Release();
    }
}
