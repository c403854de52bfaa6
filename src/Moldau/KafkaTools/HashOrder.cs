using Moldau.Encodings;
using Moldau.Protocol;

namespace Moldau.KafkaTools;

/// <summary>Orders output by the buckets of a Java <c>HashMap</c>, from which Kafka's tools print, so that recorded output still matches.</summary>
internal static class HashOrder
{
    /// <param name="isPresized">Whether Kafka creates the map for the number of its entries, instead of with the default capacity.</param>
    public static T[] Of<T>(IEnumerable<T> items, Func<T, int> hash, bool isPresized = false) =>
        JavaMapOrder.Of(items, hash, isPresized ? 1 : JavaMapOrder.DefaultCapacity);

    public static string[] Of(IEnumerable<string> names) => Of(names.Distinct(), Hash);

    public static int Hash(string? text) => JavaMapOrder.HashOf(text ?? "");

    public static int Hash(TopicPartition partition) => Combine(partition.Partition, Hash(partition.Topic));

    public static int Combine(params int[] parts) => parts.Aggregate(1, static (hash, part) => unchecked(31 * hash + part));
}
