namespace Moldau.Protocol.Batches;

/// <summary>Thrown when bytes are not valid record batches. Reading batches and records throws no other exception.</summary>
/// <param name="error">The kind of corruption.</param>
/// <param name="message">The reason.</param>
/// <param name="inner">The exception of the compression library, if any.</param>
public sealed class RecordFormatException(RecordFormatError error, string message, Exception? inner = null) : IOException(message, inner)
{
    /// <summary>Gets the kind of corruption.</summary>
    public RecordFormatError Error { get; } = error;
}

/// <summary>Kinds of corruption, in the order in which a reader detects them.</summary>
public enum RecordFormatError
{
    /// <summary>The length or magic byte is invalid, so that the following batches cannot be found either.</summary>
    Batch,

    /// <summary>The batch is smaller than its header, or its CRC is wrong.</summary>
    Checksum,

    /// <summary>The records cannot be decompressed.</summary>
    Compression,

    /// <summary>The decompressed records exceed the limit of the reader.</summary>
    TooLarge,

    /// <summary>A record is malformed, or the number of records does not match the header.</summary>
    Record,
}
