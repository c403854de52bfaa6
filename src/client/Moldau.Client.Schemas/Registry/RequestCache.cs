using System.Collections.Concurrent;

namespace Moldau.Client.Schemas.Registry;

/// <summary>Keeps results of requests. Callers that need the same one share a request. Failures are not kept. Thread-safe.</summary>
internal sealed class RequestCache<TKey, TResult>
    where TKey : notnull
{
    private readonly ConcurrentDictionary<TKey, Lazy<Task<TResult>>> tasks = new();

    /// <summary>Returns a result that is there.</summary>
    public bool TryGet(TKey key, out TResult result)
    {
        bool isThere =
            tasks.TryGetValue(key, out Lazy<Task<TResult>>? task) && task is { IsValueCreated: true, Value.IsCompletedSuccessfully: true };
        result = isThere ? task!.Value.Result : default!;
        return isThere;
    }

    /// <summary>Returns a result, or the request for it.</summary>
    /// <param name="request">Starts the request. It is not cancelled with its callers, who share it.</param>
    public async Task<TResult> GetAsync(TKey key, Func<Task<TResult>> request, CancellationToken cancellation)
    {
        if (tasks.Count >= Limits.CachedSchemas)
            tasks.Clear();
        Lazy<Task<TResult>> task = tasks.GetOrAdd(key, _ => new Lazy<Task<TResult>>(request));
        try
        {
            return await task.Value.WaitAsync(cancellation);
        }
        catch (Exception) when (task.Value.IsFaulted || task.Value.IsCanceled)
        {
            tasks.TryRemove(new KeyValuePair<TKey, Lazy<Task<TResult>>>(key, task));
            throw;
        }
    }
}
