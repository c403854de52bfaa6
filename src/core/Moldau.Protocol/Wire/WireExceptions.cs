namespace Moldau.Protocol;

/// <summary>Thrown when bytes are not a valid message. Decoding throws no other exception.</summary>
/// <param name="path">The path of the field, starting with the message: <c>FetchRequest.Topics[2].Partitions[0].FetchOffset</c>.</param>
/// <param name="reason">The reason in words.</param>
/// <param name="position">Position of the field in the message.</param>
/// <param name="acceptedByKafka">Whether Apache Kafka's reader accepts the bytes.</param>
public sealed class WireFormatException(string path, string reason, long position, bool acceptedByKafka = false)
    : IOException($"{path}: {reason} (at byte {position})")
{
    /// <summary>Gets the path of the field.</summary>
    public string FieldPath { get; } = path;

    /// <summary>Gets the reason, without the path.</summary>
    public string Reason { get; } = reason;

    /// <summary>Gets the position of the first byte of the field.</summary>
    public long Position { get; } = position;

    /// <summary>
    /// Gets whether Apache Kafka's reader accepts these bytes. It is less strict in a few cases, which docs/design/requests.md#messages
    /// lists.
    /// </summary>
    public bool AcceptedByKafka { get; } = acceptedByKafka;
}

/// <summary>
/// Thrown when a message is read or written at a version that it does not have, or has a value that the version cannot encode. This is a
/// bug of the caller.
/// </summary>
public sealed class MessageVersionException(string message) : InvalidOperationException(message);
