using Moldau.ObjectStores;
using Moldau.Protocol;
using Moldau.Tiering.Backups;

namespace Moldau.Simulation.Tests.Backups;

/// <summary>Remembers what an object store has received and when, also after it is deleted. That shows when a backup was late.</summary>
internal sealed class StoreReceipts
{
    private readonly List<(long AtMs, BackupState State)> states = [(0, BackupState.Empty)];
    private readonly List<(long AtMs, string Key)> orders = [];

    // The times at which a restore point was taken, or found unchanged.
    private readonly SortedSet<long> points = [];

    public StoreReceipts(SimulatedObjectStore store, TimeProvider time)
    {
        Func<StoreRequest, Task>? next = store.AfterRequest;
        store.AfterRequest = request =>
        {
            if (request.Kind == StoreRequestKind.Put)
                Note(request.Key, store.Memory.Find(request.Key)!, time.GetUtcNow().ToUnixTimeMilliseconds());
            return next?.Invoke(request) ?? Task.CompletedTask;
        };
    }

    /// <summary>Returns the description that the store had of a partition at a time, with its own time; null if it had none.</summary>
    public SavedLog? Find(Uuid topicId, int partition, long atMs) =>
        states.FindLast(each => each.AtMs <= atMs).State is var state && state.Find(topicId, partition) is { } found
            ? found.Log with
            {
                SavedAtMs = state.SavedAtMs(found),
            }
            : null;

    /// <summary>Returns when the restore of a deleted topic was first ordered; the end of time if it was not.</summary>
    public long OrderedMs(ModelTopic topic) =>
        orders.Where(each => each.AtMs >= topic.DeletedMs && each.Key == BackupKeys.Copy(topic.Id)).Min(static each => (long?)each.AtMs)
        ?? long.MaxValue;

    /// <summary>Returns whether a point that was due within a period came more than half an interval late, or never.</summary>
    public bool HasMissedPoint(long fromMs, long toMs, long intervalMs) =>
        points
            .Zip(points.Skip(1).Append(long.MaxValue))
            .Any(gap => gap.Second > fromMs && gap.First + intervalMs <= toMs && gap.Second - gap.First > intervalMs * 3 / 2);

    private void Note(string key, byte[] content, long nowMs)
    {
        if (key.StartsWith(OwnObjects.BackupRounds, StringComparison.Ordinal))
        {
            BackupRound round = BackupCodec.DecodeRound(key, content);
            states.Add((nowMs, states[^1].State.With(round)));
            points.Add(round.Header.PointsUpToMs);
        }
        else if (key.StartsWith(OwnObjects.BackupPoints, StringComparison.Ordinal))
            points.Add(BackupCodec.DecodePoint(key, content).BeganMs);
        else if (key.StartsWith(OwnObjects.BackupCopies, StringComparison.Ordinal))
            orders.Add((nowMs, key));
    }
}
