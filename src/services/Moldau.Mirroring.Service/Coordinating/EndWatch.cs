using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Insight;
using Moldau.Mirroring.Service.Copying;
using Moldau.Mirroring.Service.Following;
using Moldau.Protocol;
using Moldau.Runtime;

namespace Moldau.Mirroring.Service.Coordinating;

/// <summary>Reads the ends of a source, which no fetch tells while a partition is paused, stopped or failing, or after its ending.</summary>
internal sealed class EndWatch : BackgroundLoop
{
    private readonly MirrorHost host;
    private readonly StateLog stateLog;
    private readonly MirrorUpkeep upkeep;
    private readonly HashSet<string> reported = [];
    private volatile IReadOnlyDictionary<PartitionKey, long> ends;
    private long? savedAt;
    private TaskCompletionSource nextTurn = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public EndWatch(MirrorHost host, StateLog stateLog, MirrorUpkeep upkeep, IReadOnlyDictionary<PartitionKey, long> earlier)
        : base(host.Scheduler, "mirror ends", host.Node.Memory)
    {
        (this.host, this.stateLog, this.upkeep) = (host, stateLog, upkeep);
        ends = earlier.UnionBy(EndNotes.Read(stateLog.State, upkeep.Current.Definition.Name), static each => each.Key).ToDictionary();
        Source = new SharedSource(host, upkeep.Current, Stopping);
    }

    public SharedSource Source { get; }

    /// <summary>Gets the last known high watermarks.</summary>
    public IReadOnlyDictionary<PartitionKey, long> Ends => ends;

    /// <summary>Returns the offsets that the source has beyond the end of a promoted or failed-over partition.</summary>
    public static long LateIn(CoordinatorState state, Ending ending, int partition, long sourceEnd)
    {
        CopyPosition? position = state.PositionOf(ending.TopicId, partition);
        long end =
            ending.SourceEnds is { } promoted ? promoted.ElementAtOrDefault(partition)
            : position is null ? 0
            : Math.Max(position.Start, position.FinalEnd ?? long.MaxValue);
        return Math.Max(0, sourceEnd - end);
    }

    /// <summary>Reads the ends again, and waits for that only briefly.</summary>
    public async Task RefreshAsync()
    {
        Task turn = Volatile.Read(ref nextTurn).Task;
        Wake();
        await turn.EndsWithinAsync(Limits.PassInterval, Scheduler);
    }

    /// <inheritdoc/>
    public override async Task StopAsync()
    {
        await base.StopAsync();
        await Source.CloseAsync();
    }

    /// <inheritdoc/>
    protected override async Task<NextTurn> TurnAsync(CancellationToken stopped)
    {
        TaskCompletionSource turn = Interlocked.Exchange(ref nextTurn, new(TaskCreationOptions.RunContinuationsAsynchronously));
        try
        {
            if (upkeep.Survey is { } survey)
                ends = await Source.UseAsync((client, token) => ReadAsync(client, survey, token));
            await SaveAsync(stopped);
        }
        catch (KafkaException)
        {
            // The pass over the topics reports a source that cannot be asked, and the coordinator its own topic.
        }

        ReportLateWrites();
        turn.SetResult();
        return NextTurn.WhenWoken;
    }

    private async Task SaveAsync(CancellationToken stopped)
    {
        if (savedAt is { } at && host.Time.GetElapsedTime(at) < Limits.ProgressInterval)
            return;
        if (EndNotes.Changes(stateLog.State, upkeep.Current, ends, host.NowMs) is not { Count: > 0 } changes)
            return;
        await stateLog.ChangeInStepsAsync(changes, stopped);
        savedAt = host.Time.GetTimestamp();
    }

    private void ReportLateWrites()
    {
        CoordinatorState state = stateLog.State;
        ILookup<string, KeyValuePair<PartitionKey, long>> byTopic = ends.ToLookup(static each => each.Key.TopicId);
        reported.RemoveWhere(id => !byTopic.Contains(id));
        foreach ((string topic, Ending ending) in state.Endings)
        {
            long late = byTopic[ending.TopicId].Sum(each => LateIn(state, ending, each.Key.Partition, each.Value));
            if (late > 0 && reported.Add(ending.TopicId))
                host.Report(EventCatalog.MirrorLateWrites.Of(topic).With(EventField.Mirror, ending.Mirror).With(EventField.Records, late));
        }
    }

    private async Task<Dictionary<PartitionKey, long>> ReadAsync(KafkaClient client, TopicSurvey survey, CancellationToken cancellation)
    {
        string mirror = upkeep.Current.Definition.Name;
        Dictionary<string, (string Here, Uuid There)> ids = host.TopicsOf(mirror)
            .ToDictionary(static each => each.Name, static each => ($"{each.Id}", each.Source.TopicId));
        foreach ((string topic, Ending ending) in stateLog.State.EndingsOf(mirror))
            ids.TryAdd(topic, (ending.TopicId, Uuid.Parse(ending.SourceId)));
        IEnumerable<TopicPartition> partitions =
            from topic in survey.AtSource.Values
            where ids.ContainsKey(topic.Name) && !SourceChecks.IsRecreated(ids[topic.Name].There, topic.Id)
            from each in topic.Partitions
            where each.LeaderId >= 0
            select new TopicPartition(topic.Name, each.Number);
        HashSet<string> watched = [.. ids.Values.Select(static each => each.Here)];
        Dictionary<PartitionKey, long> next = ends.Where(each => watched.Contains(each.Key.TopicId)).ToDictionary();
        foreach (
            ListedOffset end in await client.Admin.Partitions.ListOffsetsAsync(partitions, OffsetSpec.Latest, cancellation: cancellation)
        )
        {
            if (end.Error == ErrorCode.None)
                next[new PartitionKey(ids[end.Partition.Topic].Here, end.Partition.Partition)] = end.Offset;
        }

        return next;
    }
}
