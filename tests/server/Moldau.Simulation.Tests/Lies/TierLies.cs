using Moldau.ObjectStores;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Messages;
using Moldau.Simulation.Disk;
using Moldau.Simulation.Tests.Tiers;
using Moldau.Tiering.Objects;

namespace Moldau.Simulation.Tests.Lies;

/// <summary>Contains stores and messages that have the effect of a bug in the tier.</summary>
internal static class TierLies
{
    public static IReadOnlyList<Lie> All { get; } =
    [
        AfterUpload("dropped-puts", "the object store lacks", static (store, path) => DeleteAsync(store, path + SegmentKey.LogSuffix)),
        // The replicas refuse such copies, and keep their segments.
        AfterUpload("other-segments", "is copied", SwapAsync),
        AfterUpload("forged-records", "was before", ForgeAsync),
        AfterUpload("hidden-aborts", "shows the aborted", static (store, path) => HideAsync(store, path, SegmentIndexKind.Transaction)),
        AfterUpload("hidden-producers", "has forgotten the producer", static (store, path) =>
            HideAsync(store, path, SegmentIndexKind.ProducerSnapshot)
        ),
        AfterUpload("unfinished-uploads", "an unfinished upload", static (store, path) =>
            store.BeginUpload(path + SegmentKey.LogSuffix).WriteAsync(new byte[1], default).AsTask()
        ),
        AfterDeletion("deleted-neighbours", "the object store lacks", static (store, key) =>
            DeleteAsync(store, LogsBeside(store, key).LastOrDefault() ?? key)
        ),
        AfterDeletion("kept-objects", "the orphan", static (store, key) => store.PutAsync(key, new byte[1], default)),
        new("excess-deletions", "were to be deleted", DiskLie.None) { Messages = DeleteMore },
        new("late-look-ups", "the look-up of", DiskLie.None) { Messages = FindLater },
    ];

    private static Lie AfterUpload(string name, string finding, Func<MemoryObjectStore, string, Task> change) =>
        new(name, finding, DiskLie.None)
        {
            Store = (store, request) =>
                request.Kind == StoreRequestKind.Put && request.Key.Split('.') is [var path, "rsm-manifest"]
                    ? change(store, path)
                    : Task.CompletedTask,
        };

    private static Lie AfterDeletion(string name, string finding, Func<MemoryObjectStore, string, Task> change) =>
        new(name, finding, DiskLie.None)
        {
            Store = (store, request) => request.Kind == StoreRequestKind.Delete ? change(store, request.Key) : Task.CompletedTask,
        };

    private static Task DeleteAsync(MemoryObjectStore store, string key) => store.DeleteAsync([key], default);

    private static IEnumerable<string> LogsBeside(MemoryObjectStore store, string key) =>
        store.Keys.Where(each =>
            each.StartsWith(key[..(key.LastIndexOf('/') + 1)], StringComparison.Ordinal)
            && each.EndsWith(SegmentKey.LogSuffix, StringComparison.Ordinal)
        );

    // Reads return the bytes of the partition's first segment.
    private static Task SwapAsync(MemoryObjectStore store, string path) =>
        LogsBeside(store, path).FirstOrDefault() is { } first
            ? store.PutAsync(path + SegmentKey.LogSuffix, store.Find(first), default)
            : Task.CompletedTask;

    // The last value of the first batch ends in another digit, under a valid checksum.
    private static Task ForgeAsync(MemoryObjectStore store, string path)
    {
        if (path.StartsWith(TierPlan.Events, StringComparison.Ordinal) && store.Find(path + SegmentKey.LogSuffix) is [0, ..] log)
        {
            Span<byte> batch = log.AsSpan(0, new RecordBatchHeader(log).SizeInBytes);
            batch[^2] ^= 1;
            RecordBatch.WriteCrc(batch);
        }

        return Task.CompletedTask;
    }

    private static Task HideAsync(MemoryObjectStore store, string path, SegmentIndexKind index)
    {
        var manifest = SegmentManifest.Parse(store.Find(path + SegmentKey.ManifestSuffix));
        manifest = manifest with { Indexes = manifest.Indexes.SetItem((int)index, new IndexRange(0, 0)) };
        return store.PutAsync(path + SegmentKey.ManifestSuffix, manifest.ToJson(), default);
    }

    private static MessageLie DeleteMore() =>
        new(ApiKey.DeleteRecords) { Asked = static request => ((DeleteRecordsRequest)request).Topics[0].Partitions[0].Offset++ };

    private static MessageLie FindLater() =>
        new(ApiKey.ListOffsets)
        {
            Answered = static (request, response) =>
            {
                if (request is ListOffsetsRequest { Topics: [{ Partitions: [{ Timestamp: > 0 }] }] })
                    ((ListOffsetsResponse)response).Topics[0].Partitions[0].Offset++;
            },
        };
}
