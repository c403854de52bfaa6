using Moldau.Protocol;

namespace Moldau.KafkaTools;

/// <summary>Orders output by the buckets of a Java <c>HashMap</c>, from which Kafka's tools print, so that recorded output still matches.</summary>
internal static class HashOrder
{
    private const int DefaultCapacity = 16;

    /// <param name="isPresized">Whether Kafka creates the map for the number of its entries, instead of with the default capacity.</param>
    public static T[] Of<T>(IEnumerable<T> items, Func<T, int> hash, bool isPresized = false)
    {
        T[] all = [.. items];
        int capacity = isPresized ? 1 : DefaultCapacity;
        while (all.Length > capacity * 0.75)
            capacity *= 2;
        return [.. all.OrderBy(item => (hash(item) ^ (hash(item) >>> 16)) & (capacity - 1))];
    }

    public static string[] Of(IEnumerable<string> names) => Of(names.Distinct(), Hash);

    public static int Hash(string? text) => (text ?? "").Aggregate(0, static (hash, unit) => unchecked(31 * hash + unit));

    public static int Hash(TopicPartition partition) => Combine(partition.Partition, Hash(partition.Topic));

    public static int Combine(params int[] parts) => parts.Aggregate(1, static (hash, part) => unchecked(31 * hash + part));
}
