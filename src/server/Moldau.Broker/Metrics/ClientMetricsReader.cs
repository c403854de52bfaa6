using System.Text;
using Moldau.Encodings;

namespace Moldau.Broker.Metrics;

/// <summary>Represents a value in a push of a client.</summary>
/// <param name="Name">The name that the client uses: <c>org.apache.kafka.producer.connection.creation.total</c>.</param>
/// <param name="Unit">The unit; usually empty.</param>
/// <param name="IsCounter">Whether the value only rises, and begins at 0 with the client.</param>
/// <param name="IsDifference">Whether the value is the difference to the last push, and not the total.</param>
/// <param name="Value">The value.</param>
/// <param name="Labels">The labels of the resource and of the value.</param>
internal readonly record struct ClientPoint(
    string Name,
    string Unit,
    bool IsCounter,
    bool IsDifference,
    double Value,
    IReadOnlyList<KeyValuePair<string, string>> Labels
)
{
    private const int BytesWithoutTexts = 128,
        BytesOfLabel = 48;

    /// <summary>
    /// Gets the estimated size of the value in memory and in a scrape. A character counts as one byte, so that long texts can take twice as
    /// much memory.
    /// </summary>
    public long Bytes => BytesWithoutTexts + Name.Length + Unit.Length + BytesOf(Labels);

    /// <summary>Returns the part of labels in <see cref="Bytes"/>.</summary>
    public static long BytesOf(IReadOnlyList<KeyValuePair<string, string>> labels) =>
        labels.Sum(static label => (long)BytesOfLabel + label.Key.Length + label.Value.Length);
}

/// <summary>
/// Reads OpenTelemetry's <c>MetricsData</c> (version 1), which clients push. Kafka's clients use gauges and sums; histograms and summaries
/// are left out.
/// </summary>
internal sealed class ClientMetricsReader(long clientBytes)
{
    private const int Differences = 1;

    private readonly List<ClientPoint> points = [];
    private readonly List<KeyValuePair<string, string>> resource = [];
    private long bytes;

    /// <summary>Returns the values of a push.</summary>
    /// <param name="source">The push.</param>
    /// <param name="clientBytes">The size of the labels of the client, which are added to each value.</param>
    /// <exception cref="InvalidDataException">The bytes are no such message, or the values with their labels take more than
    /// <see cref="Limits.BytesPerClient"/>.</exception>
    public static IReadOnlyList<ClientPoint> Read(ReadOnlySpan<byte> source, long clientBytes)
    {
        var result = new ClientMetricsReader(clientBytes);
        for (ProtoInput data = Open(source); data.TryFind(1, out ReadOnlySpan<byte> resource); )
            result.ReadResource(resource);
        return result.points;
    }

    // The labels of the resource may follow its metrics.
    private void ReadResource(ReadOnlySpan<byte> source)
    {
        resource.Clear();
        for (ProtoInput input = Open(source); input.TryFind(1, out ReadOnlySpan<byte> labels); )
            ReadLabels(labels, 1, resource);
        for (ProtoInput input = Open(source); input.TryFind(2, out ReadOnlySpan<byte> scope); )
        {
            for (ProtoInput metrics = Open(scope); metrics.TryFind(2, out ReadOnlySpan<byte> metric); )
                ReadMetric(metric);
        }
    }

    private void ReadMetric(ReadOnlySpan<byte> source)
    {
        string name = Text(Last(source, 1)),
            unit = Text(Last(source, 3));
        ReadPoints(Last(source, 5), name, unit, false, false);
        ReadOnlySpan<byte> sum = Last(source, 7);
        bool isCounter = false,
            isDifference = false;
        for (ProtoInput kind = Open(sum); !kind.IsEnd; )
        {
            (int field, ProtoWireType type) = kind.ReadTag();
            if ((field, type) is (2, ProtoWireType.Varint))
                isDifference = kind.ReadVarint() == Differences;
            else if ((field, type) is (3, ProtoWireType.Varint))
                isCounter = kind.ReadVarint() != 0;
            else
                kind.Skip(field, type);
        }

        ReadPoints(sum, name, unit, isCounter, isDifference);
    }

    private void ReadPoints(ReadOnlySpan<byte> source, string name, string unit, bool isCounter, bool isDifference)
    {
        for (ProtoInput data = Open(source); data.TryFind(1, out ReadOnlySpan<byte> point); )
        {
            List<KeyValuePair<string, string>> labels = [.. resource];
            ReadLabels(point, 7, labels);
            points.Add(new ClientPoint(name, unit, isCounter, isDifference, Value(point), labels));
            // Each value has all labels of its resource, which are in the push only once.
            bytes += points[^1].Bytes + clientBytes;
            if (bytes > Limits.BytesPerClient)
                throw new InvalidDataException("the values or their labels are too many or too long");
        }
    }

    private static double Value(ReadOnlySpan<byte> source)
    {
        double value = 0;
        for (ProtoInput point = Open(source); !point.IsEnd; )
        {
            (int field, ProtoWireType type) = point.ReadTag();
            if ((field, type) is (4, ProtoWireType.Fixed64))
                value = BitConverter.UInt64BitsToDouble(point.ReadFixed64());
            else if ((field, type) is (6, ProtoWireType.Fixed64))
                value = (long)point.ReadFixed64();
            else
                point.Skip(field, type);
        }

        return value;
    }

    private static void ReadLabels(ReadOnlySpan<byte> source, int field, List<KeyValuePair<string, string>> labels)
    {
        for (ProtoInput entries = Open(source); entries.TryFind(field, out ReadOnlySpan<byte> label); )
            labels.Add(KeyValuePair.Create(Text(Last(label, 1)), LabelValue(Last(label, 2))));
    }

    private static string LabelValue(ReadOnlySpan<byte> source)
    {
        string text = "";
        for (ProtoInput value = Open(source); !value.IsEnd; )
        {
            (int field, ProtoWireType type) = value.ReadTag();
            if ((field, type) is (1, ProtoWireType.Bytes))
                text = Text(value.ReadBytes());
            else if ((field, type) is (2, ProtoWireType.Varint))
                text = value.ReadVarint() != 0 ? "true" : "false";
            else if ((field, type) is (3, ProtoWireType.Varint))
                text = $"{(long)value.ReadVarint()}";
            else
                value.Skip(field, type);
        }

        return text;
    }

    // The last occurrence of a field counts. A missing one is empty.
    private static ReadOnlySpan<byte> Last(ReadOnlySpan<byte> source, int field)
    {
        ReadOnlySpan<byte> last = default;
        for (ProtoInput input = Open(source); input.TryFind(field, out ReadOnlySpan<byte> found); )
            last = found;
        return last;
    }

    private static ProtoInput Open(ReadOnlySpan<byte> message) => new(message, static reason => new InvalidDataException(reason));

    private static string Text(ReadOnlySpan<byte> bytes) => Encoding.UTF8.GetString(bytes);
}
