using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Connections;
using Moldau.Mirroring.Service.Copying;
using Moldau.Mirroring.Service.Following;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security;

namespace Moldau.Mirroring.Service.Coordinating;

/// <summary>Plans one promotion, failover or continuation, and carries it out if it has the consent of its plan.</summary>
/// <param name="host">The broker.</param>
/// <param name="coordinator">The coordinator.</param>
/// <param name="mirror">The mirror.</param>
/// <param name="order">The order.</param>
/// <param name="caller">Who gives it.</param>
/// <param name="decided">Called with what was done, once it is recorded.</param>
internal sealed class Orders(
    MirrorHost host,
    MirrorCoordinator coordinator,
    Mirror mirror,
    MirrorOrder order,
    Access caller,
    Action<string> decided
)
{
    private const int WaitsShown = 50;
    private static readonly TimeSpan ProducersTime = TimeSpan.FromSeconds(3);

    private readonly Predicate<string> selects = order.Topics.Count == 0 ? static _ => true : MirrorDefinition.Selecting(order.Topics);

    private string Name => mirror.Definition.Name;

    public async Task<MirrorPlan> RunAsync()
    {
        if (order.OffsetGap < 0 || (order.OffsetGap > 0 && order.Action != MirrorAction.FailOver))
            throw MirrorException.Invalid("only a failover can leave a gap in the offsets, and it cannot be negative");
        MirrorPlan plan = await PlanAsync();
        foreach (PlannedTopic topic in plan.Topics)
            Authorize(topic.Status.Name, topic.Step);
        CheckPatterns(plan);
        TopicSurvey? survey = await CheckSourceAsync([
            .. from each in plan.Topics where each is { Step: TopicStep.CopyAgain, Status.EndedAt: null } select each.Status,
        ]);
        if (order.Consent is not null && !ConsentCode.Matches(order.Consent, plan.Consent))
            throw MirrorException.Invalid($"the consent {order.Consent} is for another plan; look at the current one");
        if (plan.IsDecided)
            return plan;
        List<string> waits = [];
        if (order.Action == MirrorAction.Promote)
            waits = await new Promotion(host, coordinator, mirror, selects, MayDescribe).AttemptAsync(
                order.Consent is null ? null : ends => EndAsync(plan, ends!)
            );
        else if (order.Consent is null)
            return plan;
        else if (order.Action == MirrorAction.FailOver)
            await EndAsync(plan, [.. host.TopicsOf(Name).Where(each => selects(each.Name)).Select(static each => (each, (long[]?)null))]);
        else
            return await ContinueAsync(plan, survey);
        return await PlanAsync() with
        {
            Waits = waits.Count > WaitsShown ? [.. waits.Take(WaitsShown), $"{waits.Count - WaitsShown} more"] : waits,
        };
    }

    private void CheckPatterns(MirrorPlan plan)
    {
        IEnumerable<string> known = plan.Topics.Select(static each => each.Status.Name);
        // The plan of a continuation lacks the topics that have not stopped, and those that it has deleted.
        if (order.Action == MirrorAction.Continue)
            known = known.Concat(host.TopicsOf(Name).Select(static each => each.Name)).Concat(coordinator.ViewOf(mirror).KeepsMs.Keys);
        if (MirrorDefinition.Unmatched(order.Topics, [.. known]) is { } pattern)
            throw MirrorException.Invalid($"no topic of the mirror '{Name}' matches {pattern}");
    }

    // The copy may be all that is left of a topic.
    private async Task<TopicSurvey?> CheckSourceAsync(TopicStatus[] deleted)
    {
        if (deleted.Length == 0)
            return null;
        MirrorUpkeep upkeep = coordinator.UpkeepOf(mirror);
        HashSet<string> names = [.. deleted.Select(static each => each.Name)];
        TopicSurvey survey;
        try
        {
            survey = await upkeep.Source.UseAsync(
                (source, token) => TopicSurvey.TakeAsync(host, mirror, coordinator.StateLog.State, source, token, replaced: names)
            );
        }
        catch (KafkaException failure)
        {
            throw Refusal(deleted[0], $"the source cannot be asked: {failure.Message}");
        }

        foreach (TopicStatus topic in deleted)
        {
            if (survey.NotCopied.Find(each => each.Kind == CopiedKind.Topic && each.Name == topic.Name) is { } refused)
                throw Refusal(topic, refused.Reason);
        }

        survey.Copied.RemoveAll(each => !names.Contains(each.Source.Name));
        return survey;

        MirrorException Refusal(TopicStatus topic, string reason) =>
            MirrorException.Invalid(
                $"nothing was changed: {topic.Name} would be deleted here, and cannot be copied again: {reason}. "
                    + $"'moldau mirror failover {Name} --topics {topic.Name}' keeps its records"
            );
    }

    private bool MayDescribe(string topic) => (caller with { IsQuiet = true }).Allows(AclOperation.Describe, ResourceType.Topic, topic);

    private void Authorize(string topic, TopicStep step)
    {
        AclOperation operation = step == TopicStep.CopyAgain ? AclOperation.Delete : AclOperation.Alter;
        Access quiet = caller with { IsQuiet = true };
        if ((order.Consent is null ? quiet : caller).Allows(operation, ResourceType.Topic, topic))
            return;
        string which = MayDescribe(topic) ? $"the topic {topic}" : "each of its topics";
        throw new MirrorException(ErrorCode.TopicAuthorizationFailed, $"{caller.Principal} needs '{AclText.Of(operation)}' on {which}");
    }

    private async Task<MirrorPlan> PlanAsync()
    {
        Mirror now = coordinator.StateLog.State.Mirrors.GetValueOrDefault(Name) ?? throw MirrorException.NotFound(Name);
        MirrorStatus status = await new StatusView(host, coordinator).DescribeAsync(now);
        List<string> unknown = [];
        IReadOnlyDictionary<TopicPartition, IReadOnlyList<ActiveProducer>> producers = await ProducersAsync(
            order.Action == MirrorAction.Promote ? [] : status.Topics,
            unknown
        );
        PlannedTopic[] topics =
        [
            .. from topic in status.Topics
            let step = selects(topic.Name) ? PlanRules.StepOf(order, topic) : null
            where step is not null
            select new PlannedTopic(topic, step.Value, [.. OpenIn(topic, producers)]),
            .. order is { Action: MirrorAction.Continue, Topics.Count: > 0 } && !now.IsEnded ? Deleted() : [],
        ];
        IEnumerable<(TopicPartition, OpenTransaction)> aborted =
            from topic in topics
            from each in topic.Open.Concat(
                topic.Status.Partitions.SelectMany(static partition =>
                    partition.Aborts.Select(abort => new PartitionTransaction(partition.Partition, abort))
                )
            )
            select (new TopicPartition(topic.Status.Name, each.Partition), each.Transaction);
        return new MirrorPlan(PlanRules.ConsentOf(host.Node.ClusterId, mirror, order, topics), topics)
        {
            IsDecided =
                order.Action != MirrorAction.Continue
                && (order.Topics.Count > 0 || now.IsEnded)
                && topics.All(static each => each.Step == TopicStep.None)
                && !(
                    order.Action == MirrorAction.Promote && !now.IsEnded && coordinator.ViewOf(now).Lacking.Any(each => selects(each.Name))
                ),
            Unknown = unknown,
            Point = StatusView.ShownTo(caller, status.Point!),
            ExcludedFromPoint = now.Definition.ExcludedFromPoint,
            OffsetGap = order.OffsetGap,
            Expiring =
                order.Consent is null && !now.Definition.HasOwnRetention() ? await ExpiredRecords.FindAsync(host, topics, unknown) : [],
            Torn = order.Action == MirrorAction.FailOver ? PlanRules.Torn(aborted.Distinct(), producers) : [],
            NotCopied = StatusView.ShownTo(
                caller,
                status.NotCopied.Where(each => each.Kind is not (CopiedKind.Topic or CopiedKind.Config) || selects(each.Name))
            ),
            Followers = status.Followers,
        };
    }

    // Topics that have ended and were deleted here. They are copied again only if the order names them, as after a drill.
    private IEnumerable<PlannedTopic> Deleted() =>
        from each in coordinator.StateLog.State.EndingsOf(Name)
        where selects(each.Key) && host.Image.Topics.Find(each.Key) is null
        let status = new TopicStatus(each.Key, each.Value.TopicId, each.Value.Result(), []) { EndedAt = each.Value.At }
        select new PlannedTopic(status, TopicStep.CopyAgain, []);

    // Of a topic that goes on, only the transactions before a gap are aborted.
    private IEnumerable<PartitionTransaction> OpenIn(
        TopicStatus topic,
        IReadOnlyDictionary<TopicPartition, IReadOnlyList<ActiveProducer>> producers
    ) =>
        from partition in topic.Partitions
        where order.Action != MirrorAction.Continue || partition.Stop?.Kind == StopKind.Overtaken
        from each in producers.GetValueOrDefault(new TopicPartition(topic.Name, partition.Partition), [])
        where each is { TransactionStart: >= 0, ProducerId: >= CopiedBatch.ProducerIdShift }
        select new PartitionTransaction(
            partition.Partition,
            new OpenTransaction(CopiedBatch.ToSource(each.ProducerId), (short)each.Epoch, each.TransactionStart, each.LastTimestampMs)
        );

    // A failover does not depend on this: the leaders record what they abort.
    private async Task<IReadOnlyDictionary<TopicPartition, IReadOnlyList<ActiveProducer>>> ProducersAsync(
        IReadOnlyList<TopicStatus> topics,
        List<string> unknown
    )
    {
        Dictionary<TopicPartition, IReadOnlyList<ActiveProducer>> all = [];
        IEnumerable<IGrouping<int, TopicPartition>> leaders =
            from topic in topics
            where MayDescribe(topic.Name)
            from each in topic.Partitions
            where each.Leader >= 0
            group new TopicPartition(topic.Name, each.Partition) by each.Leader;
        foreach (IGrouping<int, TopicPartition> led in leaders)
        {
            using var limit = new CancellationTokenSource(ProducersTime, host.Time);
            try
            {
                PartitionAdmin admin = host.Here.Admin.Partitions;
                foreach ((TopicPartition partition, var producers) in await admin.DescribeProducersAsync([.. led], limit.Token))
                    all[partition] = producers;
            }
            catch (Exception silent) when (silent is KafkaException or OperationCanceledException)
            {
                string reason = silent is KafkaException ? silent.Message : $"it has not answered within {ProducersTime.TotalSeconds} s";
                unknown.Add($"open and torn transactions in the partitions that broker {led.Key} leads: {reason}");
            }
        }

        return all;
    }

    private async Task EndAsync(MirrorPlan plan, IReadOnlyList<(MirrorTopic Topic, long[]? Ends)> topics)
    {
        foreach ((MirrorTopic topic, _) in topics)
            Authorize(topic.Name, TopicStep.Promote);
        DateTimeOffset now = host.Time.GetUtcNow();
        Dictionary<string, long[]> knownEnds = plan
            .Topics.Where(static each => each.Step == TopicStep.FailOver)
            .ToDictionary(
                static each => each.Status.Id,
                static topic => topic.Status.Partitions.Select(static each => each.SourceEnd).ToArray()
            );
        await coordinator.StateLog.ChangeAsync(Endings, coordinator.Stopping);
        coordinator.Wake();
        decided(
            $"has {(order.Action == MirrorAction.Promote ? "promoted" : "failed over")} {Describe(topics.Select(static each => each.Topic.Name))}"
        );

        IEnumerable<StateRecord> Endings(CoordinatorState state)
        {
            foreach ((MirrorTopic topic, long[]? ends) in topics.Where(each => state.EndingOf(each.Topic) is null))
            {
                long[]? known = knownEnds.GetValueOrDefault($"{topic.Id}");
                Ending ending = Ending.Of(topic, now, ends) with { KnownEnds = known, OffsetGap = order.OffsetGap };
                yield return StateRecord.Of(topic.Name, ending);
            }

            if (order.Topics.Count == 0 && state.Mirrors.TryGetValue(Name, out Mirror? current))
                yield return StateRecord.Of(current with { IsEnded = true });
        }
    }

    private async Task<MirrorPlan> ContinueAsync(MirrorPlan plan, TopicSurvey? replacements)
    {
        await coordinator.StateLog.ChangeAsync(
            state =>
                from topic in plan.Topics
                where topic.Step == TopicStep.Continue
                from partition in topic.Status.Partitions
                where partition.Stop is not null
                let key = new PartitionKey(topic.Status.Id, partition.Partition)
                let position = state.Positions.GetValueOrDefault(key) is { } known && known.Stop == partition.Stop
                    ? known
                    : throw new MirrorException(ErrorCode.CoordinatorLoadInProgress, "a stop has not been recorded yet")
                select StateRecord.Of(key, position.WithConsent()),
            coordinator.Stopping
        );
        await coordinator.StateLog.ChangeAsync(
            _ =>
                plan.Topics.Where(static each => each.Status.EndedAt is not null)
                    .Select(static each => StateRecord.Of(each.Status.Name, null)),
            coordinator.Stopping
        );
        // By id, so that a repeated request cannot delete the new copy.
        var request = new DeleteTopicsRequest { TimeoutMs = (int)Limits.RequestTime.TotalMilliseconds / 2 };
        foreach (PlannedTopic topic in plan.Topics.Where(static each => each.Step == TopicStep.CopyAgain))
            request.Topics.Add().TopicId = Uuid.Parse(topic.Status.Id);
        if (request.Topics.Count > 0)
        {
            KafkaConnection connection = await host.Here.Cluster.BrokerAsync(host.NodeId, coordinator.Stopping);
            DeleteTopicsResponse response = await connection.SendAsync(request, cancellation: coordinator.Stopping);
            if (
                response.Responses.FirstOrDefault(static each => each.ErrorCode is not (0 or (short)ErrorCode.UnknownTopicId)) is { } failed
            )
                throw new MirrorException(
                    (ErrorCode)failed.ErrorCode,
                    $"{failed.Name} cannot be deleted: {failed.ErrorMessage ?? ((ErrorCode)failed.ErrorCode).KafkaName()}"
                );
        }

        // At once, also in a paused mirror, because the names are reserved only for a while.
        if (replacements is not null)
            await TopicFollower.PassAsync(host, mirror, replacements, coordinator.Stopping);
        if (plan.Topics.Count > 0)
            decided($"has continued {Describe(plan.Topics.Select(static each => each.Status.Name))}");
        await new StatusView(host, coordinator).DescribeAsync(mirror, wakes: true);
        return plan with { IsDecided = true };
    }

    // Events are shown to readers who may not describe the topics.
    private static string Describe(IEnumerable<string> topics) => topics.Count() is 1 ? "1 topic" : $"{topics.Count()} topics";
}
