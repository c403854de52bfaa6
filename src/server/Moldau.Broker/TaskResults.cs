namespace Moldau.Broker;

internal static class TaskResults
{
    /// <summary>Starts all tasks, and returns their results in order.</summary>
    public static async Task<IReadOnlyList<T>> InOrderAsync<T>(IEnumerable<Task<T>> tasks)
    {
        // Not Task.WhenAll: it would continue on the thread that completes the last task, off the scheduler.
        List<T> results = [];
        foreach (Task<T> task in tasks.ToArray())
            results.Add(await task);
        return results;
    }
}
