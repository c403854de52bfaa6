using System.Text;
using Moldau.Client.Producing;
using Moldau.Protocol.Batches;
using Moldau.Streams.Formats;

namespace Moldau.Streams.Tasks;

/// <summary>Builds dead letters with the headers that workers give theirs.</summary>
internal static class DeadLetter
{
    private const int MessageCharsMax = 1000;

    /// <summary>Returns a dead letter that fits into its topic: if need be without its value, and then without its key and own headers.</summary>
    public static ProducerRecord Of(Topology topology, Origin origin, string name, Exception failure, int attempts, int bytesMax)
    {
        string message = $"{failure.GetType().FullName}: {failure.Message}";
        RecordHeader[] own = [.. origin.OwnHeaders.ToArray().Where(static header => !header.Key.Span.StartsWith("__dlq.errors."u8))];
        RecordHeader[] added =
        [
            Header("topic", origin.Partition!.Value.Topic),
            Header("partition", $"{origin.Partition.Value.Partition}"),
            Header("offset", $"{origin.Offset}"),
            Header("timestamp", $"{origin.TimestampMs}"),
            Header("group", topology.ApplicationId),
            Header("delivery.count", $"{attempts}"),
            Header("operator", name),
            Header("message", message[..Math.Min(message.Length, MessageCharsMax)]),
        ];
        string value = $"value ({origin.Value.Length} bytes)";
        ProducerRecord letter = Letter(origin.Key, origin.Value, [.. own, .. added]);
        if (RecordSize.Of(letter) > bytesMax)
            letter = Letter(origin.Key, NullableBytes.Null, [.. own, .. added, Header("omitted", value)]);
        return RecordSize.Of(letter) <= bytesMax
            ? letter
            : Letter(
                NullableBytes.Null,
                NullableBytes.Null,
                [.. added, Header("omitted", $"key ({origin.Key.Length} bytes), {value}, headers")]
            );

        ProducerRecord Letter(NullableBytes key, NullableBytes content, RecordHeader[] headers) =>
            new(topology.DeadLetterTopic!, key, content) { Headers = headers };
    }

    private static RecordHeader Header(string key, string value) => new($"__dlq.errors.{key}", Encoding.UTF8.GetBytes(value));
}
