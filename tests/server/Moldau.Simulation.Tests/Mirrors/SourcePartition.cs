using Moldau.Broker.Partitions;
using Moldau.Protocol;

namespace Moldau.Simulation.Tests.Mirrors;

/// <summary>
/// Contains everything that a partition of the source has ever had, before trims and compaction: one history for each leader epoch, which
/// lists the records by offset. A topic that is created again has new partitions.
/// </summary>
internal sealed class SourcePartition(Uuid topicId)
{
    private readonly SortedList<int, List<LoggedRecord>> histories = [];
    private readonly Dictionary<string, long> latestOfKey = [];
    private readonly HashSet<LoggedRecord> aborted = new(ReferenceEqualityComparer.Instance);

    public Uuid TopicId => topicId;

    /// <summary>Gets the histories, the current one last.</summary>
    public IList<List<LoggedRecord>> Histories => histories.Values;

    /// <summary>Gets the highest log start offset that a leader has had.</summary>
    public long Start { get; private set; }

    /// <summary>Gets the first offset at which a leader lacked a record of an earlier one; null if none did.</summary>
    public long? LostFrom { get; private set; }

    /// <summary>Returns for each offset of a history whether <c>read_committed</c> shows it; null while its transaction is open.</summary>
    public static bool?[] Outcomes(List<LoggedRecord> history)
    {
        var outcomes = new bool?[history.Count];
        Dictionary<long, bool?> nextMarkers = new() { [-1] = true };
        for (int i = history.Count - 1; i >= 0; i--)
        {
            if (history[i].IsMarker)
                nextMarkers[history[i].Producer] = history[i].Content.Commits;
            else
                outcomes[i] = nextMarkers.GetValueOrDefault(history[i].Producer);
        }

        return outcomes;
    }

    /// <summary>Returns whether a later record with the same key was committed, in any history.</summary>
    public bool IsReplaced(LoggedRecord record) => latestOfKey.GetValueOrDefault(record.Content.Key!, -1) > record.Offset;

    /// <summary>Returns whether a cleaner may remove a record.</summary>
    public bool MayBeCleaned(LoggedRecord record) => record.Content.Value is null || aborted.Contains(record) || IsReplaced(record);

    /// <summary>Adds what a leader has appended since the last call.</summary>
    public void Look(HostedPartition leader)
    {
        int epoch = leader.Leadership.Epoch.Value;
        Start = Math.Max(Start, leader.LogStartOffset);
        if (!histories.TryGetValue(epoch, out List<LoggedRecord>? history))
            histories.Add(epoch, history = Inherited(leader, epoch));
        if (history.Count >= leader.LogEndOffset)
            return;
        foreach (LoggedRecord record in LoggedRecord.Read(leader, history.Count, leader.LogEndOffset, AbortedLookup.None) ?? [])
        {
            if (record.Offset != history.Count || record.Epoch != epoch)
                throw new InvalidOperationException($"the model has missed offset {history.Count} of {leader.Name} in epoch {epoch}");
            history.Add(record);
            if (record.Producer < 0)
                Decide(record, isCommitted: true);
            if (record.Content.Commits is not { } commits)
                continue;
            foreach (
                LoggedRecord each in Enumerable
                    .Reverse(history)
                    .Skip(1)
                    .Where(each => each.Producer == record.Producer)
                    .TakeWhile(static each => !each.IsMarker)
            )
                Decide(each, commits);
        }
    }

    private void Decide(LoggedRecord record, bool isCommitted)
    {
        if (!isCommitted)
            aborted.Add(record);
        else if (!IsReplaced(record))
            latestOfKey[record.Content.Key!] = record.Offset;
    }

    private List<LoggedRecord> Inherited(HostedPartition leader, int epoch)
    {
        var before = epoch == 0 ? null : leader.Reader.EndOffsetForEpoch(new LeaderEpoch(epoch - 1));
        int length = (int)(before is { } known ? known.StartOffset : leader.LogStartOffset);
        List<LoggedRecord> inherited =
            length == 0 ? [] : histories.Last(each => each.Key <= (before?.Epoch ?? epoch) && each.Value.Count >= length).Value[..length];
        foreach (List<LoggedRecord> earlier in Histories)
        {
            int common = earlier.Zip(inherited).TakeWhile(static pair => ReferenceEquals(pair.First, pair.Second)).Count();
            if (common < earlier.Count)
                LostFrom = Math.Min(LostFrom ?? common, common);
        }

        return inherited;
    }
}
