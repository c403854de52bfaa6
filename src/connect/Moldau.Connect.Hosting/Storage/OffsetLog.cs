using System.Collections.Immutable;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.Extensions.Logging;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Consuming;

namespace Moldau.Connect.Hosting.Storage;

/// <summary>Identifies a source partition, whatever the order of its fields.</summary>
/// <param name="Connector">The name of the connector.</param>
/// <param name="Partition">The partition as JSON, with its fields ordered by name.</param>
internal readonly record struct OffsetKey(string Connector, string Partition)
{
    /// <summary>Returns the key of a partition.</summary>
    public static OffsetKey Of(string connector, JsonNode? partition) =>
        new(connector, partition is null ? "null" : Encoding.UTF8.GetString(JsonText.ToBytes(Ordered(partition)!)));

    /// <summary>Returns the key of a record.</summary>
    public byte[] ToBytes() => JsonText.ToBytes(new JsonArray(Connector, JsonNode.Parse(Partition)));

    private static JsonNode? Ordered(JsonNode? node) =>
        node is JsonObject fields
            ? new JsonObject(
                fields
                    .OrderBy(static each => each.Key, StringComparer.Ordinal)
                    .Select(static each => KeyValuePair.Create(each.Key, Ordered(each.Value)))
            )
            : node?.DeepClone();
}

/// <summary>Represents a record of the offsets topic.</summary>
internal sealed record StoredOffset(byte[] Key, byte[] Value, long TimestampMs);

/// <summary>Represents the content of an offsets topic.</summary>
internal sealed class OffsetState
{
    /// <summary>
    /// Gets or sets the records of each partition. Java compares keys as bytes, so each spelling of a key that was found is kept, and written
    /// again.
    /// </summary>
    public ImmutableDictionary<OffsetKey, StoredOffset[]> Offsets { get; set; } = ImmutableDictionary<OffsetKey, StoredOffset[]>.Empty;
}

/// <summary>Reads the records of an offsets topic, in Kafka's format.</summary>
internal sealed class OffsetLog(KafkaClient client, NewTopic topic, ILogger logger)
    : InternalTopic<OffsetState>(client, topic, "source offsets", isFenced: false, logger)
{
    /// <inheritdoc/>
    protected override OffsetState Empty(OffsetState? earlier) => new();

    /// <inheritdoc/>
    protected override OffsetState Copy(OffsetState state) => new() { Offsets = state.Offsets };

    /// <inheritdoc/>
    protected override string? Replay(OffsetState state, ConsumedRecord record)
    {
        if (ReadKey(record.Key.Span) is not { } key)
            return "its key is not a connector's name and a partition in JSON";
        byte[] bytes = record.Key.ToArray()!;
        IEnumerable<StoredOffset> others = state.Offsets.GetValueOrDefault(key, []).Where(each => !each.Key.AsSpan().SequenceEqual(bytes));
        StoredOffset[] now = record.Value.ToArray() is { } value ? [.. others, new(bytes, value, record.TimestampMs)] : [.. others];
        state.Offsets = now.Length == 0 ? state.Offsets.Remove(key) : state.Offsets.SetItem(key, now);
        return null;
    }

    private static OffsetKey? ReadKey(ReadOnlySpan<byte> bytes)
    {
        try
        {
            JsonNode? node = JsonNode.Parse(bytes);
            // Early workers wrote the converter's envelope.
            JsonNode? key = node is JsonObject envelope ? envelope["payload"] : node;
            return key is JsonArray and [{ } name, var partition] ? OffsetKey.Of(name.GetValue<string>(), partition) : null;
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException or ArgumentException)
        {
            return null;
        }
    }
}
