using Moldau.Insight;
using Moldau.Runtime;
using Moldau.Storage;
using Moldau.Storage.Inspection;

namespace Moldau.Broker.Node.Monitoring;

/// <summary>Finds the stray folders of a node for its report. It lists them each time, because operators delete them. Thread-safe.</summary>
internal sealed class StraySearch(LogStore store, IScheduler scheduler)
{
    private const int TopicsMax = 100;

    private readonly Lock gate = new();
    private readonly DirectoryReads reads = new(scheduler);
    private Task<IReadOnlyList<StrayLogs>>? running;

    /// <summary>Returns the folders of the log directories that answer. Callers at the same time share the result.</summary>
    public Task<IReadOnlyList<StrayLogs>> RunAsync()
    {
        lock (gate)
            return running is { IsCompleted: false } ? running : running = FindAsync();
    }

    private static (string Folder, long Bytes)[] List(LogDirectory directory)
    {
        try
        {
            return [.. directory.ListStrays()];
        }
        catch (IOException)
        {
            // A folder is being deleted, or the directory fails, which is reported by itself.
            return [];
        }
    }

    private async Task<IReadOnlyList<StrayLogs>> FindAsync()
    {
        IReadOnlyList<(string Folder, long Bytes)[]> found = await reads.RunAsync(
            from directory in store.Directories
            where !directory.IsOffline
            select (directory.Path, new Func<(string, long)[]>(() => List(directory)))
        );
        IEnumerable<StrayLogs> topics =
            from each in found.SelectMany(static each => each)
            let name = Path.GetFileName(each.Folder)
            group each by DataFileNames.TopicOf(name) ?? name into topic
            select new StrayLogs(
                topic.Key,
                topic.MaxBy(static each => each.Bytes).Folder,
                topic.Count(),
                topic.Sum(static each => each.Bytes)
            );
        return [.. topics.OrderByDescending(static each => each.Bytes).Take(TopicsMax)];
    }
}
