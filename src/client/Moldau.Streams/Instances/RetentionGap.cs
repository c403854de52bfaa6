using System.Buffers.Binary;
using Moldau.Streams.Contract;
using Moldau.Streams.Formats;

namespace Moldau.Streams.Instances;

/// <summary>
/// Marks a store that was restored from a changelog whose retention may have deleted open windows. The mark is an entry of the local files only,
/// because another instance may still have these windows.
/// </summary>
internal static class RetentionGap
{
    // The keys of all layouts begin with a higher byte.
    private static ReadOnlySpan<byte> Key => [0];

    public static string Describe(TaskId task, KeptStore store) =>
        $"the retention.ms of {store.Partitions[0]} has deleted records that open windows of '{store.Description.Name}' may need, and this instance lacks them. Set it to -1, and start the instance that has run task {task} last. If that one is gone, -1 lets any other continue with the records that are left";

    /// <summary>Notes that records up to a time could need windows that a store lacks.</summary>
    public static void Mark(KeptStore store, long untilMs)
    {
        lock (store.Disk.Gate)
            store.Disk.Put(Key, new ByteWriter().Int64(untilMs).Span);
    }

    /// <summary>Returns the latest gap in the stores of a task whose loss the application has not accepted; null if there is none.</summary>
    public static StateGap? Find(KeptTask task, IReadOnlySet<string> forgotten) =>
        task
            .Stores.Where(store => store.Topic.RetentionMs is not null && !forgotten.Contains(store.Description.Name))
            .Select(store =>
                store.Disk.TryGet(Key, out ReadOnlyMemory<byte> mark)
                    ? new StateGap(BinaryPrimitives.ReadInt64BigEndian(mark.Span), Describe(task.Id, store))
                    : null
            )
            .MaxBy(static gap => gap?.UntilMs);
}
