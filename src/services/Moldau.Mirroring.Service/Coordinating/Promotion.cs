using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Mirroring.Service.Following;
using Moldau.Protocol;

namespace Moldau.Mirroring.Service.Coordinating;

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
            return await upkeep.Source.UseAsync((source, cancellation) => AttemptAsync(upkeep, source, decide, cancellation));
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
        var attempt = new Attempt(
            upkeep,
            source,
            topics,
            await EndsAsync(source, partitions, IsolationLevel.ReadUncommitted, cancellation),
            began
        );
        await host.Scheduler.Delay(Limits.Stillness, cancellation);
        foreach (FollowerLoop loop in upkeep.Loops.Where(each => each != upkeep.Offsets))
            waits.AddRange(await loop.Source.UseAsync((client, token) => loop.PassAsync(attempt.PassWith(client), token)));
        // No ordinary pass may put the offsets of the point back between the final offsets and the decision.
        return await upkeep.Offsets.Source.UseAsync(
            async (client, token) =>
            {
                waits = await CheckAsync(attempt, attempt.PassWith(client), waits, token);
                if (waits.Count > 0 || decide is null)
                    return waits;
                waits = await CheckAsync(attempt, attempt.PassWith(client) with { IsDecisive = true }, [], token);
                if (waits.Count == 0)
                    await decide([
                        .. topics.Select(topic => (topic, topic.Partitions.Select(each => attempt.Ends[each].Offset).ToArray())),
                    ]);
                return waits;
            }
        );
    }

    // Makes a pass over the offsets, and then checks that the source has not changed and is copied.
    private async Task<List<string>> CheckAsync(Attempt attempt, FollowerPass pass, List<string> ofOthers, CancellationToken cancellation)
    {
        IReadOnlyList<string> ofOffsets = await attempt.Upkeep.Offsets.PassAsync(pass, cancellation);
        Dictionary<TopicPartition, ListedOffset> stable =
                await EndsAsync(attempt.Source, attempt.Ends.Keys, IsolationLevel.ReadCommitted, cancellation),
            after = await EndsAsync(attempt.Source, attempt.Ends.Keys, IsolationLevel.ReadUncommitted, cancellation);
        TimeSpan elapsed = host.Time.GetElapsedTime(attempt.Began);
        MirrorStatus status = await new StatusView(host, coordinator).DescribeAsync(mirror, wakes: true);
        Dictionary<string, TopicStatus> copies = status.Topics.ToDictionary(static each => each.Name);
        List<string> waits = [];
        foreach ((TopicPartition each, ListedOffset before) in attempt.Ends)
        {
            PartitionStatus? copy = copies.GetValueOrDefault(each.Topic)?.Partitions.ElementAtOrDefault(each.Partition);
            if ((copy is null ? "was deleted here" : PlanRules.WaitOf(copy, before, stable[each], after[each], elapsed)) is { } wait)
                waits.Add($"{each} {wait}");
        }

        // Topics and partitions that the source has got meanwhile belong to the promotion.
        (TopicSurvey survey, HashSet<string> changed) = await attempt.Upkeep.FollowTopicsAsync(attempt.Source, cancellation);
        return [.. waits, .. WaitsOf(attempt.Topics, survey, changed), .. ofOthers, .. ofOffsets];
    }

    private static async Task<Dictionary<TopicPartition, ListedOffset>> EndsAsync(
        KafkaClient source,
        IEnumerable<TopicPartition> partitions,
        IsolationLevel isolation,
        CancellationToken cancellation
    ) =>
        (await source.Admin.Partitions.ListOffsetsAsync(partitions, OffsetSpec.Latest, isolation, cancellation)).ToDictionary(static each =>
            each.Partition
        );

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

    // The topics of an attempt, with the ends that the source had when it began.
    private sealed record Attempt(
        MirrorUpkeep Upkeep,
        KafkaClient Source,
        MirrorTopic[] Topics,
        Dictionary<TopicPartition, ListedOffset> Ends,
        long Began
    )
    {
        public FollowerPass PassWith(KafkaClient client) =>
            Upkeep.PassWith(client) with
            {
                Final = Topics.Select(static each => each.Name).ToHashSet(),
                FinalEnds = [.. Topics.SelectMany(static topic => topic.Partitions).Select(each => (each, Ends[each].Offset))],
            };
    }
}
