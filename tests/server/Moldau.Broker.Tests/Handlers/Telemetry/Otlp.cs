using System.Buffers.Binary;
using System.Text;

namespace Moldau.Broker.Tests.Handlers.Telemetry;

/// <summary>Writes the metrics of OpenTelemetry as clients push them.</summary>
internal static class Otlp
{
    /// <summary>Returns a push with one value for each metric. A negative temporality stands for a gauge.</summary>
    public static byte[] Push(params (string Name, int Temporality, double Value)[] metrics) =>
        Bytes(
            1,
            [
                .. Bytes(1, Label(1, "group_id", "g")),
                .. Bytes(2, [.. metrics.SelectMany(static metric => Bytes(2, Metric(metric.Name, metric.Temporality, metric.Value)))]),
            ]
        );

    /// <summary>Returns a push with one gauge that has empty values only, and as many empty labels for all of them.</summary>
    public static byte[] Empty(int labels, int values) =>
        Bytes(1, [.. Bytes(1, Repeat(labels)), .. Bytes(2, Bytes(2, [.. Bytes(1, "a"u8.ToArray()), .. Bytes(5, Repeat(values))]))]);

    private static byte[] Repeat(int times) => [.. Enumerable.Repeat(Bytes(1, []), times).SelectMany(static field => field)];

    private static byte[] Metric(string name, int temporality, double value)
    {
        byte[] number = new byte[9];
        number[0] = (4 << 3) | 1;
        BinaryPrimitives.WriteDoubleLittleEndian(number.AsSpan(1), value);
        byte[] point = Bytes(1, [.. number, .. Label(7, "topic", "t")]);
        byte[] data = temporality < 0 ? Bytes(5, point) : Bytes(7, [.. point, 2 << 3, (byte)temporality, 3 << 3, 1]);
        return [.. Bytes(1, Encoding.UTF8.GetBytes(name)), .. data];
    }

    private static byte[] Label(int field, string name, string value) =>
        Bytes(field, [.. Bytes(1, Encoding.UTF8.GetBytes(name)), .. Bytes(2, Bytes(1, Encoding.UTF8.GetBytes(value)))]);

    private static byte[] Bytes(int field, byte[] content)
    {
        List<byte> result = [(byte)((field << 3) | 2)];
        uint length = (uint)content.Length;
        for (; length >= 0x80; length >>= 7)
            result.Add((byte)(length | 0x80));
        return [.. result, (byte)length, .. content];
    }
}
