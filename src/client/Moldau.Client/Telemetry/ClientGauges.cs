using System.Diagnostics;
using System.Diagnostics.Metrics;
using Moldau.Client.Waiting;

namespace Moldau.Client.Telemetry;

/// <summary>Records the state of all clients of the process: connections, buffers and rebalances. Thread-safe.</summary>
internal static class ClientGauges
{
    private static readonly HashSet<Permits> Buffers = [];

    private static readonly Counter<long> Rebalances = ClientTelemetry.Meter.CreateCounter<long>(
        "kafka.consumer.rebalances",
        "{rebalance}",
        "Number of assignments that the consumer got from its group."
    );

    private static readonly Counter<long> LostOffsets = ClientTelemetry.Meter.CreateCounter<long>(
        "kafka.consumer.lost.messages",
        "{message}",
        "Number of offsets that retention has removed before the consumer read them."
    );
    private static long connections;

    static ClientGauges()
    {
        ClientTelemetry.Meter.CreateObservableUpDownCounter(
            "kafka.client.connections",
            static () => Interlocked.Read(ref connections),
            "{connection}",
            "Number of open connections to brokers."
        );
        ClientTelemetry.Meter.CreateObservableUpDownCounter(
            "kafka.producer.buffer.used",
            UsedBytes,
            "By",
            "Memory of records that are not delivered yet."
        );
    }

    public static void ConnectionOpened() => Interlocked.Increment(ref connections);

    public static void ConnectionClosed() => Interlocked.Decrement(ref connections);

    /// <summary>Adds the buffer of a producer, until <see cref="Remove"/>.</summary>
    public static void Add(Permits buffer)
    {
        lock (Buffers)
            Buffers.Add(buffer);
    }

    public static void Remove(Permits buffer)
    {
        lock (Buffers)
            Buffers.Remove(buffer);
    }

    /// <summary>Counts an assignment of a group.</summary>
    public static void Rebalanced(string? group) => Count(Rebalances, 1, new TagList { { MessagingTags.Group, group } });

    /// <summary>Counts offsets that were removed before they were read.</summary>
    public static void Lost(long offsets, string? group) => Count(LostOffsets, offsets, new TagList { { MessagingTags.Group, group } });

    /// <summary>Adds to a counter, whatever its listeners throw.</summary>
    public static void Count(Counter<long> counter, long count, in TagList tags)
    {
        try
        {
            counter.Add(count, tags);
        }
        catch (Exception)
        {
            // A listener of the application has thrown. The consumer does not depend on it.
        }
    }

    private static long UsedBytes()
    {
        lock (Buffers)
            return Buffers.Sum(static buffer => buffer.Used);
    }
}
