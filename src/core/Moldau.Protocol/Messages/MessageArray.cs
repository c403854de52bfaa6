using System.Collections;
using System.Runtime.CompilerServices;

namespace Moldau.Protocol.Messages;

/// <summary>
/// An array field of a message. Clearing the array keeps its elements, so that reading the next message allocates nothing. An element that
/// the caller still holds therefore changes when its message is read into again. Not thread-safe.
/// </summary>
/// <typeparam name="T">A primitive type, a string, or a struct class of the message.</typeparam>
[CollectionBuilder(typeof(MessageArray), nameof(MessageArray.Create))]
public sealed class MessageArray<T> : IReadOnlyList<T>
{
    private T[] items = [];

    /// <summary>Initializes an empty array.</summary>
    public MessageArray() { }

    /// <summary>Initializes an array with the elements of <paramref name="source"/>.</summary>
    public MessageArray(IEnumerable<T> source) => AddRange(source);

    /// <summary>Gets the number of elements.</summary>
    public int Count { get; private set; }

    /// <summary>Gets or sets the element at an index.</summary>
    public T this[int index]
    {
        get => items[Checked(index)];
        set => items[Checked(index)] = value;
    }

    /// <summary>Appends an element.</summary>
    public void Add(T item)
    {
        if (Count == items.Length)
            Grow(Count + 1);
        items[Count++] = item;
    }

    /// <summary>Appends elements.</summary>
    public void AddRange(IEnumerable<T> source)
    {
        if (source is ICollection<T> { Count: > 0 } known)
            Grow(Count + known.Count);
        foreach (T item in source)
            Add(item);
    }

    /// <summary>Appends elements.</summary>
    public void AddRange(ReadOnlySpan<T> source) => source.CopyTo(Extend(source.Length));

    /// <summary>Removes all elements. Up to <see cref="Limits.RecycledElements"/> are kept for reuse, except strings.</summary>
    public void Clear()
    {
        if (items.Length > Limits.RecycledElements)
            items = [];
        else if (typeof(T) == typeof(string))
            Array.Clear(items, 0, Count);
        Count = 0;
    }

    /// <summary>Returns the elements as a span, valid until the array grows.</summary>
    public Span<T> AsSpan() => items.AsSpan(0, Count);

    /// <summary>Returns an enumerator that does not allocate.</summary>
    public Enumerator GetEnumerator() => new(this);

    IEnumerator<T> IEnumerable<T>.GetEnumerator()
    {
        for (int i = 0; i < Count; i++)
            yield return items[i];
    }

    IEnumerator IEnumerable.GetEnumerator() => ((IEnumerable<T>)this).GetEnumerator();

    /// <summary>Appends <paramref name="count"/> elements that the caller fills.</summary>
    internal Span<T> Extend(int count)
    {
        int from = Count;
        if (items.Length - from < count)
            Grow(checked(from + count));
        Count = from + count;
        return items.AsSpan(from, count);
    }

    /// <summary>Appends one element and returns a reference to it: a recycled element, or null.</summary>
    internal ref T? Next()
    {
        if (Count == items.Length)
            Grow(Count + 1);
        return ref items[Count++]!;
    }

    private int Checked(int index) => (uint)index < (uint)Count ? index : throw new ArgumentOutOfRangeException(nameof(index));

    private void Grow(int needed)
    {
        if (items.Length < needed)
            Array.Resize(ref items, Math.Max(needed, Math.Max(4, items.Length * 2)));
    }

    /// <summary>Enumerates the elements.</summary>
    public struct Enumerator
    {
        private readonly MessageArray<T> array;
        private int index = -1;

        internal Enumerator(MessageArray<T> array) => this.array = array;

        /// <summary>Gets the current element.</summary>
        public readonly T Current => array.items[index];

        /// <summary>Advances to the next element.</summary>
        public bool MoveNext() => ++index < array.Count;
    }
}

/// <summary>Creates and fills a <see cref="MessageArray{T}"/>.</summary>
public static class MessageArray
{
    /// <summary>Creates an array. Called by collection expressions.</summary>
    public static MessageArray<T> Create<T>(ReadOnlySpan<T> items)
    {
        var array = new MessageArray<T>();
        array.AddRange(items);
        return array;
    }

    /// <summary>Appends an element with all fields at their defaults, recycled if possible, and returns it.</summary>
    public static T Add<T>(this MessageArray<T> array)
        where T : class, IMessageStruct<T>
    {
        ref T? slot = ref array.Next();
        if (slot is null)
            slot = T.Create();
        else
            slot.Reset();
        return slot;
    }

    /// <summary>Appends an element without resetting a recycled one, for callers that set every field.</summary>
    internal static T AddUnset<T>(this MessageArray<T> array)
        where T : class, IMessageStruct<T> => array.Next() ??= T.Create();
}

/// <summary>A struct of a message that can be an array element.</summary>
/// <typeparam name="TSelf">The implementing class.</typeparam>
public interface IMessageStruct<TSelf>
    where TSelf : class, IMessageStruct<TSelf>
{
    /// <summary>Creates an instance.</summary>
    static abstract TSelf Create();

    /// <summary>Sets every field to its default. Keeps array elements for reuse.</summary>
    void Reset();
}
