using Moldau.Client;
using Moldau.Insight;
using Moldau.Metadata.Configuration;
using Moldau.Mirroring.Service.Coordinating;
using Moldau.Protocol;
using Moldau.Runtime;
using Moldau.Security;

namespace Moldau.Mirroring.Service.Following.Offsets;

/// <summary>
/// Commits the copied offsets again before they expire here. It needs no source, because they matter most when the source is lost or the
/// mirror is paused. Offsets that the source is known to lack are left to expire.
/// </summary>
internal sealed class OffsetRenewal(MirrorHost host, MirrorUpkeep upkeep, StateLog stateLog, OffsetFollower follower)
    : BackgroundLoop(host.Scheduler, "mirror offset renewal", host.Node.Memory)
{
    private static readonly TimeSpan LongestInterval = TimeSpan.FromHours(1),
        RetryPause = TimeSpan.FromSeconds(10);

    // So an application has most of offsets.retention.minutes to start after a failover.
    private TimeSpan Interval =>
        TimeSpan.FromMinutes(
            Math.Min(LongestInterval.TotalMinutes, host.Node.Options.Values.Get(OffsetKeys.OffsetsRetentionMinutes) / 4.0)
        );

    /// <inheritdoc/>
    protected override async Task<NextTurn> TurnAsync(CancellationToken stopped)
    {
        Mirror mirror = upkeep.Current;
        string name = mirror.Definition.Name;
        IGrouping<string, MirrorTopic>[] groups =
        [
            .. from note in OffsetNote.In(stateLog.State, name)
            join topic in host.TopicsOf(name) on note.TopicId equals topic.Id
            where !follower.Dropped.Contains((note.Group, topic.Name))
            where host.Allows(mirror.Owner, AclOperation.Read, ResourceType.Group, note.Group)
            group topic by note.Group,
        ];
        var here = new GroupRequests(host.Here, stopped);
        KafkaException? failure = null;
        foreach (IGrouping<string, MirrorTopic>[] step in groups.Chunk(OffsetFollower.Lanes))
            failure = (await follower.WriteAsync(step, each => RenewAsync(here, name, each), stopped)).Failure ?? failure;

        if (failure is null)
            return NextTurn.After(Interval);
        host.Report(EventCatalog.MirrorFailing.Of(name).With(EventField.Reason, $"the copied offsets may expire: {failure.Message}"));
        return NextTurn.After(RetryPause);
    }

    private async Task RenewAsync(GroupRequests here, string mirror, IGrouping<string, MirrorTopic> copied)
    {
        ILookup<string, (int, Commit?)> commits = (await here.FetchAsync(copied.Key, static _ => true)).ToLookup(
            static each => each.Key.Topic,
            static each => (each.Key.Partition, each.Value)
        );
        CoordinatorState state = stateLog.State;
        (MirrorTopic, OffsetPlan)[] plans =
        [
            .. from topic in copied
            where state.EndingOf(topic) is null
            let plan = OffsetRules.Renewal(
                OffsetNote.Read(state.Note(mirror, OffsetNote.NameOf(topic.Id, copied.Key))),
                commits[topic.Name]
            )
            where plan.Writes.Count > 0
            select (topic, plan),
        ];
        // A group with members here refuses the commit, and keeps its offsets itself.
        if (plans.Length > 0 && await here.CommitAsync(copied.Key, plans) is var error && error.IsRetriable())
            throw KafkaException.Of(error, $"offsets of group '{copied.Key}' in this cluster");
    }
}
