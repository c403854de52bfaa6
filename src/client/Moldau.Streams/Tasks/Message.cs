namespace Moldau.Streams.Tasks;

/// <summary>A key or value that can be missing, also if its type has no null.</summary>
internal readonly struct Maybe<T>
{
    public Maybe(T? value)
    {
        // As a branch, because code that is not optimized yet boxes a value type for any other comparison with null.
        if (value is null)
            return;
        (Value, HasValue) = (value, true);
    }

    public bool HasValue { get; }

    /// <summary>Gets the value, or the default of its type.</summary>
    public T Value { get; } = default!;
}

/// <summary>A record of a stream. Its headers are those of the task's current record.</summary>
internal readonly record struct Message<TKey, TValue>(Maybe<TKey> Key, Maybe<TValue> Value, long TimeMs)
{
    public Message<TKey, TResult> With<TResult>(TResult? value) => new(Key, new(value), TimeMs);

    public Message<TKey, TResult> AsTombstone<TResult>() => new(Key, default, TimeMs);
}

/// <summary>A change of a table. The old value is set only if an operator has asked the table for old values.</summary>
internal readonly record struct Update<TKey, TValue>(TKey Key, Maybe<TValue> New, Maybe<TValue> Old, long TimeMs)
{
    /// <summary>
    /// Gets whether today's delegates see no change. Only a regrouping takes such an update, because those of an earlier version may have given it
    /// another row.
    /// </summary>
    public bool IsUnchanged { get; init; }
}

/// <summary>What a table has for a key.</summary>
internal readonly record struct Row<TValue>(Maybe<TValue> Value, long TimeMs);
