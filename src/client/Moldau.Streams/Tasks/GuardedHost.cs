using Moldau.Client.Producing;
using Moldau.Streams.Contract;

namespace Moldau.Streams.Tasks;

/// <summary>
/// Notes whether an exception comes from the shell or its stores. A full disk must stop the task, and not turn the records that meet it into
/// dead letters. A call that throws stays counted as open.
/// </summary>
internal sealed class GuardedHost(ITaskHost host)
{
    private int openCalls;

    public bool HasFailed => openCalls > 0;

    public IOrderedStore OpenStore(StoreDescription store) => new GuardedStore(this, host.OpenStore(store));

    public IOrderedReader OpenGlobalStore(StoreDescription store) => new GuardedReader(this, host.OpenGlobalStore(store));

    public int PartitionCount(string topic) => host.PartitionCount(topic);

    public int RecordBytesMax(string topic) => host.RecordBytesMax(topic);

    public void Expire(StoreDescription store, long beforeMs) => host.Expire(store, beforeMs);

    public void Send(in ProducerRecord record, StoreDescription? changelogOf)
    {
        openCalls++;
        host.Send(record, changelogOf);
        openCalls--;
    }

    public void Start(AsyncCall call)
    {
        openCalls++;
        host.Start(call);
        openCalls--;
    }

    public void Report(in Incident incident)
    {
        openCalls++;
        host.Report(incident);
        openCalls--;
    }

    private class GuardedReader(GuardedHost guard, IOrderedReader store) : IOrderedReader
    {
        protected GuardedHost Guard => guard;

        public bool TryGet(ReadOnlySpan<byte> key, out ReadOnlyMemory<byte> value)
        {
            guard.openCalls++;
            bool found = store.TryGet(key, out value);
            guard.openCalls--;
            return found;
        }

        public IStoreCursor Scan(ReadOnlySpan<byte> from, ReadOnlySpan<byte> to, bool backward = false)
        {
            guard.openCalls++;
            return new GuardedCursor(guard, store.Scan(from, to, backward));
        }
    }

    private sealed class GuardedStore : GuardedReader, IOrderedStore
    {
        private readonly IOrderedStore store;

        public GuardedStore(GuardedHost guard, IOrderedStore store)
            : base(guard, store) => this.store = store;

        public void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
        {
            Guard.openCalls++;
            store.Put(key, value);
            Guard.openCalls--;
        }

        public void Delete(ReadOnlySpan<byte> key)
        {
            Guard.openCalls++;
            store.Delete(key);
            Guard.openCalls--;
        }

        public void DeleteRange(ReadOnlySpan<byte> from, ReadOnlySpan<byte> to)
        {
            Guard.openCalls++;
            store.DeleteRange(from, to);
            Guard.openCalls--;
        }
    }

    /// <summary>Counts as one call until it is disposed. No delegate of the application runs meanwhile.</summary>
    private sealed class GuardedCursor(GuardedHost guard, IStoreCursor cursor) : IStoreCursor
    {
        public ReadOnlyMemory<byte> Key => cursor.Key;

        public ReadOnlyMemory<byte> Value => cursor.Value;

        public bool MoveNext()
        {
            guard.openCalls++;
            bool moved = cursor.MoveNext();
            guard.openCalls--;
            return moved;
        }

        public void Dispose()
        {
            cursor.Dispose();
            guard.openCalls--;
        }
    }
}
