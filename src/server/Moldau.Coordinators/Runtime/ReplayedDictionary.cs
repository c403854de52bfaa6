namespace Moldau.Coordinators.Runtime;

/// <summary>
/// Represents a dictionary in the replayed state of a shard, whose changes the <see cref="UndoLog"/> can revert. Its values must not change
/// while they are in it.
/// </summary>
/// <param name="undo">The undo log.</param>
/// <param name="comparer">Compares the keys.</param>
/// <param name="weigh">Returns the memory that a value takes with its entry, for <see cref="Bytes"/>.</param>
public sealed class ReplayedDictionary<TKey, TValue>(
    UndoLog undo,
    IEqualityComparer<TKey>? comparer = null,
    Func<TKey, TValue, long>? weigh = null
)
    where TKey : notnull
{
    private readonly Dictionary<TKey, TValue> entries = new(comparer);

    /// <summary>Gets the entries, in no particular order.</summary>
    public IReadOnlyDictionary<TKey, TValue> Entries => entries;

    /// <summary>Gets an estimate of the memory that the entries take; 0 unless they are weighed.</summary>
    public long Bytes { get; private set; }

    /// <summary>Adds or replaces a value.</summary>
    public void Set(TKey key, TValue value)
    {
        if (undo.IsRecording)
            Record(key);
        Put(key, value);
    }

    /// <summary>Removes a key. Returns whether it was there.</summary>
    public bool Remove(TKey key)
    {
        if (undo.IsRecording)
            Record(key);
        return Drop(key);
    }

    private void Put(TKey key, TValue value)
    {
        if (weigh is not null)
            Bytes += weigh(key, value) - (entries.TryGetValue(key, out TValue? before) ? weigh(key, before) : 0);
        entries[key] = value;
    }

    private bool Drop(TKey key)
    {
        if (!entries.Remove(key, out TValue? before))
            return false;
        Bytes -= weigh?.Invoke(key, before) ?? 0;
        return true;
    }

    // Separate method, so that loading a partition allocates no closures.
    private void Record(TKey key)
    {
        if (entries.TryGetValue(key, out TValue? before))
            undo.Add(() => Put(key, before));
        else
            undo.Add(() => Drop(key));
    }
}
