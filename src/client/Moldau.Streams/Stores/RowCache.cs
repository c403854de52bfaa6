using Moldau.Protocol.Batches;
using Moldau.Streams.Formats;
using Moldau.Streams.Tasks;

namespace Moldau.Streams.Stores;

/// <summary>
/// Keeps the rows of a store as objects. A changed row is serialized, stored, logged and passed on in one step, at the next flush or at once,
/// so the store always has what the operators after it have seen. Rows are evicted only between records, and all together.
/// </summary>
internal sealed class RowCache<TKey, TValue> : ICache
{
    // The row, its key as an array and as an object, and its slot in the dictionary.
    private const int RowOverheadBytes = 200;

    private readonly Dictionary<byte[], CachedRow>.AlternateLookup<ReadOnlySpan<byte>> rows = BytesComparer.NewDictionary<CachedRow>();
    private readonly List<CachedRow> changed = [];
    private readonly TaskContext task;
    private readonly Outlet<Update<TKey, TValue>>? updates;
    private readonly bool sendsOld;
    private readonly string name;
    private int typicalValueBytes;

    /// <summary>Initializes a cache, which the task flushes and clears.</summary>
    /// <param name="task">The task.</param>
    /// <param name="store">The store.</param>
    /// <param name="values">The codec of the values.</param>
    /// <param name="updates">Where changes go, if anywhere.</param>
    /// <param name="sendsOld">Whether changes have the previous value.</param>
    public RowCache(
        TaskContext task,
        StoreDefinition store,
        StateCodec<TValue> values,
        Outlet<Update<TKey, TValue>>? updates,
        bool sendsOld
    )
    {
        this.task = task;
        this.updates = updates;
        this.sendsOld = sendsOld;
        Store = new LoggedStore(task, store);
        Values = values;
        name = $"store {store.Name}";
        task.Caches.Add(this);
    }

    public LoggedStore Store { get; }

    public StateCodec<TValue> Values { get; }

    /// <summary>Gets the earliest time of the changes that wait for a flush; <see cref="long.MaxValue"/> if none does.</summary>
    public long EarliestChangeMs { get; private set; } = long.MaxValue;

    /// <summary>Gets or sets the number of changed rows at which the task flushes, if operators get the changes.</summary>
    public int ChangedRowsMax { get; set; } = int.MaxValue;

    /// <summary>
    /// Returns the row of a key, which has no value if the key has none. It is valid until the end of the record, and its value may be changed
    /// in place.
    /// </summary>
    /// <param name="bytes">The key in the changelog.</param>
    /// <param name="key">The key for the operators after the store.</param>
    /// <param name="isNew">Whether the caller knows that the store does not have the key.</param>
    public CachedRow Find(ReadOnlySpan<byte> bytes, TKey key, bool isNew = false)
    {
        CachedRow row = Load(bytes, key, isNew);
        if (row.IsShared && row.Value.HasValue)
            row.Value = new(Values.Copy(row.Value.Value));
        row.IsShared = false;
        return row;
    }

    /// <summary>Returns the value of a key: the latest, or the one that the operators after the store have seen.</summary>
    public Row<TValue> Get(ReadOnlySpan<byte> bytes, TKey key, TableView view)
    {
        CachedRow row = Load(bytes, key, isNew: false);
        if (view == TableView.PassedOn && row.IsChanged)
            return ReadStored(bytes);
        row.IsShared = true;
        return new Row<TValue>(row.Value, row.TimeMs);
    }

    /// <summary>Changes a row. Several changes between two flushes become one.</summary>
    public void Set(CachedRow row, Maybe<TValue> value, long timeMs)
    {
        (row.Value, row.TimeMs) = (value, timeMs);
        if (!task.IsCaching)
        {
            Write(row);
            return;
        }

        row.Origin = task.CaptureIfUsed();
        EarliestChangeMs = Math.Min(EarliestChangeMs, timeMs);
        if (row.IsChanged)
            return;
        (row.IsChanged, row.Order) = (true, changed.Count);
        changed.Add(row);
        task.NeedsFlush |= changed.Count >= ChangedRowsMax && updates is { IsUsed: true };
    }

    /// <summary>Checks that the changelog takes a value. A caller that uses this calls it before each <see cref="Set"/>.</summary>
    /// <exception cref="RecordTooLargeException">It does not. The row has its previous value, also if that was changed in place.</exception>
    public void CheckSize(CachedRow row, Maybe<TValue> value)
    {
        NullableBytes serialized = Values.WriteOrNull(value);
        if (Store.Refusal(row.Bytes, serialized.Length) is { } refusal)
        {
            row.Value = row.IsChanged ? Values.ReadOrNull(row.Checked) : ReadStored(row.Bytes).Value;
            throw refusal;
        }

        row.Checked = serialized.ToArray();
    }

    /// <summary>Changes a row and passes it on at once. A row that nobody has read does not enter the cache.</summary>
    /// <exception cref="RecordTooLargeException">The changelog does not take the value. Nothing has changed.</exception>
    public void WriteThrough(ReadOnlyMemory<byte> bytes, TKey key, Maybe<TValue> value, long timeMs)
    {
        NullableBytes serialized = Values.WriteOrNull(value);
        if (Store.Refusal(bytes, serialized.Length) is { } refusal)
            throw refusal;
        if (rows.TryGetValue(bytes.Span, out CachedRow? row))
        {
            (row.Value, row.TimeMs) = (value, timeMs);
            Write(row, serialized);
        }
        else
        {
            Write(bytes, new Update<TKey, TValue>(key, value, default, timeMs), serialized);
        }
    }

    /// <summary>Deletes a row that is not changed, without telling the operators after the store.</summary>
    public void Expire(ReadOnlyMemory<byte> bytes, long timeMs)
    {
        if (rows.TryGetValue(bytes.Span, out CachedRow? row))
            (row.Value, row.IsStored) = (default, false);
        Store.Write(bytes, NullableBytes.Null, timeMs);
    }

    /// <summary>Writes the changed rows in the order of their times, so that the flush makes none of them late for a later window.</summary>
    public void Flush()
    {
        if (changed.Count == 0)
            return;
        Origin? current = task.Capture();
        changed.RemoveAll(DropIfNeverStored);
        if (updates is { IsUsed: true })
            changed.Sort(static (a, b) => a.TimeMs != b.TimeMs ? a.TimeMs.CompareTo(b.TimeMs) : a.Order.CompareTo(b.Order));
        foreach (CachedRow row in changed)
        {
            task.Resume(row.Origin);
            (row.IsChanged, row.Origin) = (false, null);
            Write(row);
        }

        changed.Clear();
        EarliestChangeMs = long.MaxValue;
        task.Resume(current);
    }

    public void Clear() => rows.Dictionary.Clear();

    private CachedRow Load(ReadOnlySpan<byte> bytes, TKey key, bool isNew)
    {
        if (rows.TryGetValue(bytes, out CachedRow? row))
        {
            task.Counters.CacheHits++;
            return row;
        }

        task.Counters.CacheMisses++;
        row = new CachedRow(bytes.ToArray(), key);
        if (!isNew && Store.TryGet(bytes, out StoredValue stored))
        {
            (row.TimeMs, row.IsStored) = (stored.TimeMs, true);
            typicalValueBytes = stored.Value.Length;
            row.Value = new(Values.Read(stored.Value));
        }

        rows.Dictionary.Add(row.Bytes, row);
        task.CachedBytes += RowOverheadBytes + (3 * bytes.Length);
        Weigh(row, typicalValueBytes);
        return row;
    }

    private bool DropIfNeverStored(CachedRow row)
    {
        if (row.Value.HasValue || row.IsStored)
            return false;
        rows.Dictionary.Remove(row.Bytes);
        task.CachedBytes -= RowOverheadBytes + (3 * row.Bytes.Length);
        Weigh(row, 0);
        return true;
    }

    private Row<TValue> ReadStored(ReadOnlySpan<byte> bytes) =>
        Store.TryGet(bytes, out StoredValue stored) ? new Row<TValue>(new(Values.Read(stored.Value)), stored.TimeMs) : default;

    private void Write(CachedRow row)
    {
        NullableBytes value = Values.WriteOrNull(row.Value);
        if (Store.Refusal(row.Bytes, value.Length) is { } refusal)
        {
            if (row.Journal?.TryShrink() != true)
                throw task.Fatal(name, refusal);
            value = Values.WriteOrNull(row.Value);
        }

        (row.Journal, row.Checked) = (null, null);

        // The key alone can be too large.
        if (value.HasValue || Store.Refusal(row.Bytes, 0) is null)
            Write(row, value);
    }

    private void Write(CachedRow row, NullableBytes value)
    {
        row.IsStored = row.Value.HasValue;
        row.IsShared |= updates is { IsUsed: true };
        Weigh(row, value.Length);
        Write(row.Bytes, new Update<TKey, TValue>(row.Key, row.Value, default, row.TimeMs), value);
    }

    private void Write(ReadOnlyMemory<byte> bytes, Update<TKey, TValue> update, NullableBytes value)
    {
        // From the store, because an accumulator may have changed the cached object in place.
        if (sendsOld)
            update = update with { Old = ReadStored(bytes.Span).Value };
        if (value.HasValue)
            typicalValueBytes = value.Length;
        Store.Write(bytes, value, update.TimeMs);
        updates?.Send(update);
    }

    // An object takes about twice the memory of its serialized form.
    private void Weigh(CachedRow row, int valueBytes)
    {
        task.CachedBytes += 2L * (valueBytes - row.ValueBytes);
        row.ValueBytes = valueBytes;
    }

    internal sealed class CachedRow(byte[] bytes, TKey key)
    {
        public byte[] Bytes => bytes;

        public TKey Key => key;

        public Maybe<TValue> Value { get; set; }

        public long TimeMs { get; set; } = -1;

        public bool IsStored { get; set; }

        public bool IsChanged { get; set; }

        /// <summary>Gets or sets whether other operators have got the object. A running call or another cache may still use it.</summary>
        public bool IsShared { get; set; }

        public int Order { get; set; }

        public int ValueBytes { get; set; }

        /// <summary>Gets or sets the last record that changed the row.</summary>
        public Origin? Origin { get; set; }

        /// <summary>Gets or sets the changes of an aggregate since the row was written, if they may have to be taken back.</summary>
        public IRowJournal? Journal { get; set; }

        /// <summary>Gets or sets the last value that <see cref="CheckSize"/> has accepted since the row was written.</summary>
        public byte[]? Checked { get; set; }
    }
}

/// <summary>The records that have changed a cached row.</summary>
internal interface IRowJournal
{
    /// <summary>Sends the records that have made the row too large to the dead letters, and takes their changes back.</summary>
    /// <returns>False if the operator cannot do without them.</returns>
    bool TryShrink();
}

internal enum TableView
{
    /// <summary>As it was at <see cref="TaskContext.LookupTimeMs"/>: for joins of a stream whose records can be delayed.</summary>
    AtRecordTime,

    /// <summary>With the changes that wait in a cache: for joins of a stream with the table.</summary>
    Latest,

    /// <summary>Without them: for joins of tables, which get these changes later and must not count them twice.</summary>
    PassedOn,

    /// <summary>The latest, or else the row that the upcoming record of the key will give: see <see cref="ITableRepair{TKey}"/>.</summary>
    Ahead,
}
