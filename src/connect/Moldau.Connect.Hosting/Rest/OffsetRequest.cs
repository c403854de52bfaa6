using System.Globalization;
using System.Text.Json;
using Moldau.Connect.Hosting.Storage;
using Moldau.Connect.Sources;
using Moldau.Protocol;
using Moldau.Web;

namespace Moldau.Connect.Hosting.Rest;

/// <summary>
/// Represents the body of a request that alters offsets (KIP-875). Errors have the status and the key phrases of Java's worker, on which
/// Connect's tests rely: that includes 500 for a body of the wrong shape.
/// </summary>
internal sealed record OffsetRequest(IReadOnlyList<(JsonElement? Partition, JsonElement? Offset)> Entries)
{
    private const string Form = """The body is {"offsets": [{"partition": {…}, "offset": {…}}]}.""";

    /// <summary>Reads a body.</summary>
    /// <exception cref="PageException">It has another form.</exception>
    public static OffsetRequest Read(ReadOnlySpan<byte> body)
    {
        JsonElement? list;
        try
        {
            list = Only(Is(JsonText.Parse(body), JsonValueKind.Object)!.Value, "offsets").Field("offsets");
        }
        catch (JsonException)
        {
            throw Malformed("Cannot deserialize value: the body is not JSON.");
        }

        if (Is(list, JsonValueKind.Array) is not { } offsets || offsets.GetArrayLength() == 0)
            throw new PageException(400, $"Partitions / offsets need to be provided for an alter offsets request. {Form}");
        return new([
            .. from item in offsets.EnumerateArray()
            let entry = item.ValueKind == JsonValueKind.Object
                ? Only(item, "partition", "offset")
                : throw Malformed("Cannot construct instance of an offset.")
            select (Is(entry.Field("partition"), JsonValueKind.Object), Is(entry.Field("offset"), JsonValueKind.Object)),
        ]);
    }

    /// <summary>Returns the offsets for a source.</summary>
    /// <exception cref="PageException">One is invalid.</exception>
    public SourcePosition[] ForSource()
    {
        try
        {
            return
            [
                .. Entries.Select(static each => new SourcePosition(
                    OffsetJson.Read(each.Partition ?? throw new ConnectException($"An offset has no partition. {Form}")),
                    each.Offset is { } offset ? OffsetJson.Read(offset) : null
                )),
            ];
        }
        catch (ConnectException e)
        {
            throw new PageException(400, e.Message);
        }
    }

    /// <summary>Returns the offsets for a sink.</summary>
    /// <exception cref="PageException">One is invalid.</exception>
    public Dictionary<TopicPartition, long?> ForSink()
    {
        Dictionary<TopicPartition, long?> offsets = [];
        foreach ((JsonElement? given, JsonElement? offset) in Entries)
        {
            JsonElement partition = given
                ?? throw new PageException(400, "The partition for a sink connector offset cannot be null or missing");
            if (partition.Field("kafka_topic") is not { } topic || partition.Field("kafka_partition") is not { } number)
                throw new PageException(
                    400,
                    "The partition for a sink connector offset must contain the keys 'kafka_topic' and 'kafka_partition'"
                );
            offsets[new TopicPartition(topic.ToString(), (int)Integer(number, int.MaxValue, "Partition"))] = offset is not { } value
                ? null
                : Integer(
                    value.Field("kafka_offset")
                        ?? throw new PageException(
                            400,
                            "The offset for a sink connector should either be null or contain the key 'kafka_offset'"
                        ),
                    long.MaxValue,
                    "Offset"
                );
        }

        return offsets;
    }

    private static long Integer(JsonElement value, long max, string what) =>
        long.TryParse(value.ToString(), NumberStyles.None, CultureInfo.InvariantCulture, out long number) && number <= max
            ? number
            : throw new PageException(
                400,
                $"{what} values for sink connectors need to be integers, and not negative: {value.GetRawText()}"
            );

    private static JsonElement? Is(JsonElement? value, JsonValueKind kind) =>
        value is null || value.Value.ValueKind == kind
            ? value
            : throw Malformed($"Cannot deserialize value: expected an {kind.ToString().ToLowerInvariant()}.");

    private static JsonElement Only(JsonElement value, params string[] names) =>
        value.EnumerateObject().Select(static field => field.Name).Except(names).FirstOrDefault() is { } other
            ? throw Malformed($"Unrecognized field \"{other}\".")
            : value;

    private static PageException Malformed(string problem) => new(500, $"{problem} {Form}");
}
