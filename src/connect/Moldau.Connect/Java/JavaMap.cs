using Moldau.Connect.Data;
using Moldau.Encodings;

namespace Moldau.Connect.Java;

/// <summary>
/// Builds maps whose entries are in the order of Java's <c>HashMap</c>. A converter writes them in that order, and the bytes of a key decide
/// its partition, so another order would move keys when a connector moves between Java's worker and this one.
/// </summary>
internal static class JavaMap
{
    /// <summary>Returns an empty map in the order of insertion, as Java's <c>LinkedHashMap</c>.</summary>
    public static OrderedDictionary<object, object?> Linked() => new(ValueComparer.Instance);

    /// <summary>Returns the entries as a <c>HashMap</c> has them that was created with a capacity, and filled in their order.</summary>
    public static OrderedDictionary<object, object?> Hashed(
        OrderedDictionary<object, object?> entries,
        int capacity = JavaMapOrder.DefaultCapacity
    ) => entries.Count < 2 ? entries : new(JavaMapOrder.Of(entries, static entry => HashOf(entry.Key), capacity), ValueComparer.Instance);

    /// <summary>Returns what <c>new HashMap(map)</c> holds after a change.</summary>
    public static OrderedDictionary<object, object?> Copy(
        IReadOnlyDictionary<object, object?> map,
        Action<OrderedDictionary<object, object?>> change
    )
    {
        OrderedDictionary<object, object?> copy = new(map, ValueComparer.Instance);
        change(copy);
        return Hashed(copy, map.Count == 0 ? JavaMapOrder.DefaultCapacity : (int)Math.Ceiling(map.Count / 0.75));
    }

    // Keys of other types keep the order of their insertion.
    private static int HashOf(object key) =>
        key switch
        {
            string text => JavaMapOrder.HashOf(text),
            sbyte or short or int => Convert.ToInt32(key, null),
            long number => Fold(number),
            bool flag => flag ? 1231 : 1237,
            float number => BitConverter.SingleToInt32Bits(number),
            double number => Fold(BitConverter.DoubleToInt64Bits(number)),
            Instant instant => Fold(instant.UnixMs),
            _ => 0,
        };

    private static int Fold(long number) => (int)(number ^ (number >>> 32));
}
