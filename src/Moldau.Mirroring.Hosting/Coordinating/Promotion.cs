using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Mirroring.Hosting.Following;
using Moldau.Protocol;

namespace Moldau.Mirroring.Hosting.Coordinating;

/// <summary>Makes one attempt to promote topics. Nothing is pending after one that has to wait.</summary>
/// <param name="host">The broker.</param>
/// <param name="coordinator">The coordinator.</param>
/// <param name="mirror">The mirror.</param>
/// <param name="selects">Tells the topics of the order.</param>
/// <param name="isShown">Tells the topics that the caller may describe.</param>
internal sealed class Promotion(
    MirrorHost host,
    MirrorCoordinator coordinator,
    Mirror mirror,
    Predicate<string> selects,
    Predicate<string> isShown
)
{
    private const string Hidden = "a topic that you may not describe is not copied yet";

    /// <summary>Checks the conditions, and copies the final offsets.</summary>
    /// <param name="decide">Records the endings while no pass can run; null to check only.</param>
    /// <returns>What the promotion waits for.</returns>
    public async Task<List<string>> AttemptAsync(Func<IReadOnlyList<(MirrorTopic Topic, long[] Ends)>, Task>? decide)
    {
        if (mirror.IsPaused)
            return ["the mirror is paused; 'moldau mirror resume' continues it"];
        MirrorUpkeep upkeep = coordinator.UpkeepOf(mirror);
        try
        {
            return await upkeep.WithSourceAsync((source, cancellation) => AttemptAsync(upkeep, source, decide, cancellation));
        }
        catch (KafkaException failure)
            when (failure.Code is not (ErrorCode.CoordinatorNotAvailable or ErrorCode.TopicAuthorizationFailed)
                || failure is not MirrorException
            )
        {
            return [$"the source cannot be asked: {failure.Message}"];
        }
    }

    private async Task<List<string>> AttemptAsync(
        MirrorUpkeep upkeep,
        KafkaClient source,
        Func<IReadOnlyList<(MirrorTopic Topic, long[] Ends)>, Task>? decide,
        CancellationToken cancellation
    )
    {
        long began = host.Time.GetTimestamp();
        (TopicSurvey survey, HashSet<string> changed) = await upkeep.FollowTopicsAsync(source, cancellation);
        MirrorTopic[] topics =
        [
            .. host.TopicsOf(mirror.Definition.Name).Where(each => selects(each.Name) && coordinator.StateLog.State.EndingOf(each) is null),
        ];
        List<string> waits = [.. WaitsOf(topics, survey, changed)];
        if (waits.Count > 0)
            return waits;
        TopicPartition[] partitions = [.. topics.SelectMany(static topic => topic.Partitions)];
        Dictionary<TopicPartition, ListedOffset> before = await EndsAsync(IsolationLevel.ReadUncommitted);
        await host.Scheduler.Delay(Limits.Stillness, cancellation);
        List<string> ofFollowers = await upkeep.FollowAsync(
            source,
            survey,
            topics.Select(static each => each.Name).ToHashSet(),
            [.. partitions.Select(each => (each, before[each].Offset))],
            cancellation
        );
        Dictionary<TopicPartition, ListedOffset> stable = await EndsAsync(IsolationLevel.ReadCommitted),
            after = await EndsAsync(IsolationLevel.ReadUncommitted);
        TimeSpan elapsed = host.Time.GetElapsedTime(began);
        Dictionary<string, TopicStatus> copies = (
            await new StatusView(host, coordinator).DescribeAsync(mirror, wakes: true)
        ).Topics.ToDictionary(static each => each.Name);
        foreach (TopicPartition each in partitions)
        {
            PartitionStatus? copy = copies.GetValueOrDefault(each.Topic)?.Partitions.ElementAtOrDefault(each.Partition);
            if ((copy is null ? "was deleted here" : PlanRules.WaitOf(copy, before[each], stable[each], after[each], elapsed)) is { } wait)
                waits.Add($"{each} {wait}");
        }

        // Topics and partitions that the source has got meanwhile belong to the promotion.
        (survey, changed) = await upkeep.FollowTopicsAsync(source, cancellation);
        waits.AddRange([.. WaitsOf(topics, survey, changed), .. ofFollowers]);
        if (waits.Count == 0 && decide is not null)
            await decide([.. topics.Select(topic => (topic, topic.Partitions.Select(each => after[each].Offset).ToArray()))]);
        return waits;

        async Task<Dictionary<TopicPartition, ListedOffset>> EndsAsync(IsolationLevel isolation) =>
            (await source.Admin.Partitions.ListOffsetsAsync(partitions, OffsetSpec.Latest, isolation, cancellation)).ToDictionary(
                static each => each.Partition
            );
    }

    private IEnumerable<string> WaitsOf(MirrorTopic[] topics, TopicSurvey survey, HashSet<string> changed)
    {
        HashSet<string> copied = [.. topics.Select(static each => each.Name)];
        foreach ((_, string name, string reason) in survey.NotCopied.Where(each => each.IsProblem && copied.Contains(each.Name)))
            yield return $"{name}: {reason}";
        foreach ((_, string name, string reason) in survey.Lacking.Where(each => selects(each.Name) && !mirror.IsEnded))
            yield return isShown(name)
                ? $"{name} is not copied: {reason}. To go on without it, add '!{name}' to the mirror's topics"
                : Hidden;
        foreach (string name in changed.Where(each => selects(each)))
            yield return isShown(name) ? $"{name} is being created or changed here" : Hidden;
        foreach (MirrorTopic topic in topics.Where(each => survey.Recreated.ContainsKey(each.Id)))
            yield return $"{topic.Name} has stopped: {survey.Recreated[topic.Id].Reason}";
    }
}
