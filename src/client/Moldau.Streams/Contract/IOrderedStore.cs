namespace Moldau.Streams.Contract;

/// <summary>
/// Reads a map from bytes to bytes that is sorted by its keys, as <see cref="MemoryExtensions.SequenceCompareTo{T}(ReadOnlySpan{T}, ReadOnlySpan{T})"/>
/// sorts them. Keys are never empty; values may be. Called by one thread at a time.
/// </summary>
internal interface IOrderedReader
{
    /// <summary>Gets the value of a key. The bytes are valid until the next call of the store or of one of its cursors.</summary>
    bool TryGet(ReadOnlySpan<byte> key, out ReadOnlyMemory<byte> value);

    /// <summary>
    /// Returns the entries with <paramref name="from"/> &lt;= key &lt; <paramref name="to"/>. The core has at most one cursor of a store
    /// open, and does not call the store until it has disposed it. Joins and sessions make a few short scans for each record.
    /// </summary>
    /// <param name="from">The lower bound, inclusive; valid during the call only.</param>
    /// <param name="to">The upper bound, exclusive; never empty; valid during the call only.</param>
    /// <param name="backward">Whether the highest key comes first.</param>
    IStoreCursor Scan(ReadOnlySpan<byte> from, ReadOnlySpan<byte> to, bool backward = false);
}

/// <summary>
/// Represents the state of one store in one partition. Reads see all earlier writes, committed or not. The shell keeps the writes of a task
/// apart until its transaction is committed, and forgets them if it is aborted. The store copies the bytes that it is given.
/// </summary>
/// <remarks>
/// The store does not write the changelog: keys and values differ there, so the task sends these records itself
/// (<see cref="ITaskHost.Send"/>). After <see cref="IStreamTask.Flush"/> the writes and the records that were sent describe the same state.
/// </remarks>
internal interface IOrderedStore : IOrderedReader
{
    void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value);

    /// <summary>Deletes a key, which need not exist.</summary>
    void Delete(ReadOnlySpan<byte> key);

    /// <summary>
    /// Deletes the entries with <paramref name="from"/> &lt;= key &lt; <paramref name="to"/>: expired windows, possibly millions. Called about
    /// once for half of a store's retention time, and after a start. It is committed or aborted with the other writes.
    /// </summary>
    void DeleteRange(ReadOnlySpan<byte> from, ReadOnlySpan<byte> to);
}

/// <summary>Enumerates a range of a store. Key and value are valid until the next call of the cursor.</summary>
internal interface IStoreCursor : IDisposable
{
    ReadOnlyMemory<byte> Key { get; }

    ReadOnlyMemory<byte> Value { get; }

    /// <summary>Moves to the first or next entry.</summary>
    bool MoveNext();
}
