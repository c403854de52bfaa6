using Moldau.Runtime;

namespace Moldau.Broker.Node.Monitoring;

/// <summary>
/// Reads from log directories for scrapes, each on its own threads. A directory that hangs delays one scrape, for
/// <see cref="Limits.DirectoryReadTime"/>, and holds one thread: it is left out until its read has returned. Used by one caller at a time.
/// </summary>
internal sealed class DirectoryReads(IScheduler scheduler)
{
    private readonly Dictionary<string, Task> last = new(StringComparer.Ordinal);

    /// <summary>Runs a read for each directory, all at the same time. Returns the results of those that end in time.</summary>
    public async Task<IReadOnlyList<T>> RunAsync<T>(IEnumerable<(string Directory, Func<T> Read)> reads)
    {
        List<Task<T>> running = [];
        foreach ((string directory, Func<T> read) in reads)
        {
            if (last.TryGetValue(directory, out Task? before) && !before.IsCompleted)
                continue;
            Task<T> begun = scheduler.ComputeOn(directory, read);
            last[directory] = begun;
            running.Add(begun);
        }

        long start = scheduler.Time.GetTimestamp();
        List<T> results = [];
        foreach (Task<T> read in running)
        {
            TimeSpan left = Limits.DirectoryReadTime - scheduler.Time.GetElapsedTime(start);
            if (await read.EndsWithinAsync(left > TimeSpan.Zero ? left : TimeSpan.Zero, scheduler))
                results.Add(await read);
        }

        // A task would keep its result until the directory is read again.
        foreach ((string directory, _) in last.Where(static each => each.Value.IsCompleted))
            last.Remove(directory);
        return results;
    }
}
