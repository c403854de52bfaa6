using Moldau.Client;

namespace Moldau.Mirroring.Service.Following;

/// <summary>Overlaps requests, so that many of them cost few round trips.</summary>
internal static class Overlap
{
    /// <summary>
    /// Runs work for each item, in lanes. A lane ends with its first failure, so a silent peer costs one time limit, and not one for each
    /// item. Nothing is left running.
    /// </summary>
    /// <returns>A failure, if there was any; and whether each item was tried.</returns>
    public static async Task<(KafkaException? Failure, bool HasTriedAll)> RunAsync<T>(IReadOnlyList<T> items, int width, Func<T, Task> work)
    {
        int taken = 0;
        Task<KafkaException?>[] lanes = [.. Enumerable.Range(0, Math.Min(width, items.Count)).Select(_ => LaneAsync())];
        KafkaException? first = null;
        foreach (Task lane in lanes)
            await lane.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        foreach (Task<KafkaException?> lane in lanes)
            first = await lane is { } failure ? first ?? failure : first;
        return (first, taken >= items.Count);

        async Task<KafkaException?> LaneAsync()
        {
            try
            {
                for (int next; (next = Interlocked.Increment(ref taken) - 1) < items.Count; )
                    await work(items[next]);
                return null;
            }
            catch (KafkaException failure)
            {
                return failure;
            }
        }
    }
}
