using Moldau.Protocol;
using Moldau.Protocol.Batches;

namespace Moldau.Client.Serialization;

/// <summary>
/// The exception for a key or value that its serializer cannot write, or its deserializer cannot read. <see cref="Exception.InnerException"/>
/// is the exception of the serializer.
/// </summary>
/// <remarks>A consumer stays at a record that it cannot read, and throws again, until the caller moves it past the record with
/// <c>Seek</c>. A share consumer releases the record.</remarks>
public sealed class SerializationException : KafkaException
{
    private SerializationException(SerializationContext context, Type type, string message, Exception inner)
        : base(ErrorCode.InvalidRecord, message, inner)
    {
        Topic = context.Topic;
        Part = context.Part;
        Type = type;
    }

    /// <summary>Gets the topic.</summary>
    public string Topic { get; }

    /// <summary>Gets the partition of a record that was read; null if the record could not be written.</summary>
    public TopicPartition? Partition { get; private init; }

    /// <summary>Gets the offset of a record that was read; null if the record could not be written.</summary>
    public long? Offset { get; private init; }

    /// <summary>Gets whether the key or the value has failed.</summary>
    public RecordPart Part { get; }

    /// <summary>Gets the type of the key or value.</summary>
    public Type Type { get; }

    /// <inheritdoc/>
    public override bool IsRetriable => false;

    internal static SerializationException ForWriting(SerializationContext context, Type type, Exception inner) =>
        new(context, type, $"topic '{context.Topic}': the {NameOf(context.Part)} cannot be written as {type}: {ReasonOf(inner)}", inner);

    internal static SerializationException ForReading(
        SerializationContext context,
        TopicPartition partition,
        long offset,
        NullableBytes data,
        Type type,
        Exception inner,
        string advice
    ) =>
        new(
            context,
            type,
            $"{partition}, offset {offset}: the {NameOf(context.Part)} of {data.Length} bytes cannot be read as {type}: {ReasonOf(inner)}. {advice}",
            inner
        )
        {
            Partition = partition,
            Offset = offset,
        };

    private static string ReasonOf(Exception inner) => inner.Message.TrimEnd('.');

    private static string NameOf(RecordPart part) => part == RecordPart.Key ? "key" : "value";
}
