using System.Text.RegularExpressions;

namespace Moldau.Operations.Insight;

/// <summary>
/// Recognizes the client ids that libraries and tools use unless one is set. Such an id does not identify an application, and brokers count
/// all processes that have it at one address as one client.
/// </summary>
internal static partial class DefaultClientIds
{
    /// <summary>Returns whether unrelated applications are likely to have a client id.</summary>
    public static bool Contains(string? clientId) => Known().IsMatch(clientId ?? "");

    [GeneratedRegex(
        @"^(|rdkafka|sarama|kgo|kafka-go|kafkajs|kafka-node-client|karafka|waterdrop|ruby-kafka|moldau|moldau-cli|console-producer|console-consumer"
            + @"|perf-(producer|consumer)-client|(producer|consumer|consumer-null|adminclient)-\d+|(kafka-python|aiokafka)(-producer)?-[\d.]+)$"
    )]
    private static partial Regex Known();
}
