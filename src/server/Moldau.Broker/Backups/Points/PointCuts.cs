using System.Collections.Concurrent;
using Moldau.Broker.Partitions;
using Moldau.Tiering.Backups;

namespace Moldau.Broker.Backups.Points;

/// <summary>Represents where a broker has cut its partitions for a restore point, and what its round has saved. Thread-safe.</summary>
/// <param name="id">Identifies the attempt.</param>
/// <param name="timeMs">The time before the first cut.</param>
/// <param name="roundsBefore">The number of rounds that the broker had begun by then.</param>
internal sealed class PointCuts(long id, long timeMs, long roundsBefore)
{
    private readonly ConcurrentDictionary<HostedPartition, LogCut> cuts = new();
    private readonly TaskCompletionSource<PointAnswer> result = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public long Id => id;

    public long TimeMs => timeMs;

    public long RoundsBefore => roundsBefore;

    /// <summary>Gets the descriptions that end at the cuts, once the round has ended.</summary>
    public Task<PointAnswer> Result => result.Task;

    /// <summary>Adds the cut of a partition.</summary>
    public void Add(HostedPartition partition, LogCut cut) => cuts[partition] = cut;

    /// <summary>Returns the cut of a partition; null if it has none.</summary>
    public LogCut? Find(HostedPartition partition) => cuts.TryGetValue(partition, out LogCut found) ? found : null;

    /// <summary>Called when a round has been written.</summary>
    public void Saved(BackupState state, RoundHeader round)
    {
        IEnumerable<SavedLog> exact =
            from each in cuts
            let published = state.Find(each.Key.TopicId, each.Key.Name.Partition)
            where published is { Log.Status: SavedLogStatus.Current } && published.Round.Run == round.Run
            where (published.Log.Version.LeaderEpoch, published.Log.EndOffset) == (each.Value.Epoch, each.Value.HighWatermark)
            where published.Log.StartOffset <= each.Value.Start?.Offset
            orderby published.Log.Key
            select state.Detach(published);
        result.TrySetResult(new PointAnswer(PointOutcome.Done) { Logs = [.. exact] });
    }

    /// <summary>Called when no round will be written for the cuts, unless one has been.</summary>
    public void End() => result.TrySetResult(PointAnswer.Failed);
}
