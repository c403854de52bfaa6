namespace Moldau.Streams.Operators;

/// <summary>
/// Remembers some of the latest keys for which a join has found no row, to notice a row that arrives after a record that needed it. A table that
/// is behind its stream causes many of these, so a sample is enough to report it.
/// </summary>
internal sealed class MissedRows<TKey>
{
    private const int Slots = 1024;

    private (TKey Key, long TimeMs)[]? misses;

    public void Add(TKey key, long timeMs) => (misses ??= new (TKey, long)[Slots])[SlotOf(key)] = (key, timeMs);

    /// <summary>Returns whether a record after a time has missed the row of a key, and forgets that.</summary>
    public bool Remove(TKey key, long rowMs)
    {
        if (misses is null)
            return false;
        ref (TKey Key, long TimeMs) miss = ref misses[SlotOf(key)];
        if (rowMs >= miss.TimeMs || !EqualityComparer<TKey>.Default.Equals(miss.Key, key))
            return false;
        miss = default;
        return true;
    }

    private static int SlotOf(TKey key) => key!.GetHashCode() & (Slots - 1);
}
