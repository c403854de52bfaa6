namespace Moldau.Storage.Indexes;

/// <summary>Searches sorted lists.</summary>
public static class Sorted
{
    /// <summary>Returns the index of the last item whose key is at or below a value; -1 if there is none.</summary>
    public static int Floor<T>(IReadOnlyList<T> items, long value, Func<T, long> key)
    {
        int low = 0;
        for (int high = items.Count; low < high; )
        {
            int middle = (low + high) / 2;
            (low, high) = key(items[middle]) <= value ? (middle + 1, high) : (low, middle);
        }

        return low - 1;
    }
}
