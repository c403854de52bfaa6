using System.Runtime.CompilerServices;
using Moldau.ObjectStores;
using static Moldau.ObjectStores.StoreRequestKind;

namespace Moldau.Broker.Node.Monitoring;

/// <summary>Passes requests on to a store, which it does not own, and measures them.</summary>
internal sealed class MeteredStore(IObjectStore inner, StoreMetrics metrics) : IObjectStore
{
    public string Address => inner.Address;

    public Task PutAsync(string key, ReadOnlyMemory<byte> content, CancellationToken cancellation) =>
        Counted(Put).MeasureAsync(Put, () => inner.PutAsync(key, content, cancellation), content.Length);

    public Task<bool> PutIfAbsentAsync(string key, ReadOnlyMemory<byte> content, CancellationToken cancellation) =>
        Counted(PutIfAbsent).MeasureAsync(PutIfAbsent, () => inner.PutIfAbsentAsync(key, content, cancellation), _ => content.Length);

    public IObjectUpload BeginUpload(string key) => new MeteredUpload(inner.BeginUpload(key), Counted(Upload));

    public Task<int> ReadAsync(string key, long position, Memory<byte> target, CancellationToken cancellation) =>
        Counted(Read).MeasureAsync(Read, () => inner.ReadAsync(key, position, target, cancellation), static count => count);

    public Task<byte[]?> GetAsync(string key, int maxBytes, CancellationToken cancellation) =>
        Counted(Get).MeasureAsync(Get, () => inner.GetAsync(key, maxBytes, cancellation), static all => all?.Length ?? 0);

    public async IAsyncEnumerable<ObjectInfo> ListAsync(string prefix, [EnumeratorCancellation] CancellationToken cancellation)
    {
        metrics.Count(List);
        await using IAsyncEnumerator<ObjectInfo> found = inner.ListAsync(prefix, cancellation).GetAsyncEnumerator(cancellation);
        Func<Task<bool>> next = async () => await found.MoveNextAsync();
        while (await metrics.MeasureAsync(List, next, static _ => 0))
            yield return found.Current;
    }

    public Task DeleteAsync(IReadOnlyList<string> keys, CancellationToken cancellation) =>
        Counted(Delete).MeasureAsync(Delete, () => inner.DeleteAsync(keys, cancellation), 0);

    public Task AbortUploadsAsync(string key, CancellationToken cancellation) =>
        Counted(Abort).MeasureAsync(Abort, () => inner.AbortUploadsAsync(key, cancellation), 0);

    public void Dispose() { }

    private StoreMetrics Counted(StoreRequestKind kind)
    {
        metrics.Count(kind);
        return metrics;
    }

    private sealed class MeteredUpload(IObjectUpload inner, StoreMetrics metrics) : IObjectUpload
    {
        public ValueTask WriteAsync(ReadOnlyMemory<byte> content, CancellationToken cancellation) =>
            new(metrics.MeasureAsync(Upload, async () => await inner.WriteAsync(content, cancellation), content.Length));

        public Task CompleteAsync(CancellationToken cancellation) =>
            metrics.MeasureAsync(Upload, () => inner.CompleteAsync(cancellation), 0);

        public Task<bool> CompleteIfAbsentAsync(CancellationToken cancellation) =>
            metrics.MeasureAsync(Upload, () => inner.CompleteIfAbsentAsync(cancellation), static _ => 0);

        public ValueTask DisposeAsync() => inner.DisposeAsync();
    }
}
