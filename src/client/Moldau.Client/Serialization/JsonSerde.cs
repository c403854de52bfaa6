using System.Buffers;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Moldau.Client.Serialization;

internal sealed class JsonSerde<T>(JsonTypeInfo<T> type) : ISerde<T>
{
    // A writer allocates its buffers, so that each thread keeps the last one. Other instances may have other options.
    [ThreadStatic]
    private static Utf8JsonWriter? idle;

    [ThreadStatic]
    private static JsonSerde<T>? idleOwner;

    private readonly Lazy<JsonValueCheck> check = new(() => new JsonValueCheck(type));
    private readonly Lazy<JsonReading<T>> reading = new(() => new JsonReading<T>(type));
    private readonly JsonWriterOptions options = new()
    {
        Encoder = type.Options.Encoder,
        Indented = type.Options.WriteIndented,
        IndentCharacter = type.Options.IndentCharacter,
        IndentSize = type.Options.IndentSize,
        NewLine = type.Options.NewLine,
        MaxDepth = type.Options.MaxDepth,
        SkipValidation = true,
    };

    /// <summary>Gets why all values would be written alike; null if they are not.</summary>
    public string? WriteLoss { get; } = JsonLosses.OfWriting(type);

    /// <summary>Gets why values do not read back as they were written; null if no reason is known.</summary>
    public string? RoundTripLoss => reading.Value.Loss;

    public JsonTypeInfo<T> TypeInfo => type;

    public void Serialize(T value, IBufferWriter<byte> target, SerializationContext context)
    {
        if (WriteLoss is not null)
            throw new InvalidOperationException(WriteLoss);
        check.Value.Run(value);
        Utf8JsonWriter? writer = idleOwner == this ? idle : null;
        // A converter of the application may serialize another value in the meantime.
        idle = null;
        if (writer is null)
            writer = new Utf8JsonWriter(target, options);
        else
            writer.Reset(target);
        JsonSerializer.Serialize(writer, value, type);
        writer.Flush();
        // Not after an exception, which may leave the writer in the middle of a value. The next value does not need this buffer.
        writer.Reset(Unused.Instance);
        (idle, idleOwner) = (writer, this);
    }

    public T Deserialize(ReadOnlyMemory<byte> data, SerializationContext context) => reading.Value.Read(data.Span, context);

    /// <summary>Stands for the buffer of an idle writer, which must not keep that of the last value.</summary>
    private sealed class Unused : IBufferWriter<byte>
    {
        public static readonly Unused Instance = new();

        public void Advance(int count) => throw new InvalidOperationException("the writer is idle");

        public Memory<byte> GetMemory(int sizeHint = 0) => throw new InvalidOperationException("the writer is idle");

        public Span<byte> GetSpan(int sizeHint = 0) => throw new InvalidOperationException("the writer is idle");
    }
}
