using Moldau.Client;
using Moldau.Mirroring;
using Moldau.Simulation.Tests.Clients;

namespace Moldau.Simulation.Tests.Mirrors;

/// <summary>Does what the command <c>moldau mirror</c> does, at any moment. A call that fails is made again later, or never.</summary>
internal sealed class MirrorOperator(
    SimulatedWorld world,
    MirrorModel model,
    Site source,
    MirrorAdmin admin,
    SourceClients clients,
    OffsetModel offsets
)
{
    private const string Name = MirrorSetup.Mirror;

    private readonly SeededRandom random = world.Random.Fork();
    private IReadOnlyList<string> excluded = [];

    /// <summary>Gets why the latest order was not carried out.</summary>
    public string LastRefusal { get; private set; } = "";

    public async Task CreateAsync(MirrorDefinition definition)
    {
        excluded = definition.ExcludedFromPoint;
        while (await TryAsync(() => admin.CreateAsync(definition, isDryRun: false, CancellationToken.None)) is null)
            await PauseAsync(1000);
    }

    public async Task AlterAsync(MirrorDefinition definition)
    {
        if (await TryAsync(() => admin.AlterAsync(definition, isDryRun: false, CancellationToken.None)) is not null)
            model.Seen.Add("definition changed");
    }

    /// <summary>Pauses, continues, promotes and fails over for as long as a condition holds.</summary>
    public async Task RunAsync(Func<bool> goesOn, bool pauses, bool ends)
    {
        while (true)
        {
            await PauseAsync(4000);
            if (!goesOn())
                return;
            int choice = random.Below(10);
            if (choice == 0 && pauses)
            {
                model.Seen.Add("mirror paused");
                await SetPausedAsync(true);
                await PauseAsync(6000);
                await SetPausedAsync(false);
            }
            else if (choice < 4 && ends && source.Partitions is { Count: > 0 } all)
            {
                var order = new MirrorOrder(
                    random.Pick([MirrorAction.Promote, MirrorAction.FailOver]),
                    random.Chance(600) ? [random.Pick(all).Topic] : []
                );
                bool isPlanned = order.Action == MirrorAction.Promote && random.Chance(700);
                if (isPlanned)
                    await clients.StopAsync();
                await EndAsync(order, isPlanned);
                if (isPlanned)
                    clients.Start();
            }
            else
            {
                await ContinueAsync();
            }
        }
    }

    /// <summary>Consents to the plan for the partitions that have stopped.</summary>
    public async Task ContinueAsync()
    {
        var order = new MirrorOrder(MirrorAction.Continue, []) { KeepsCopy = random.Chance(600) };
        if (await TryAsync(() => admin.OrderAsync(Name, order, CancellationToken.None)) is not { Topics.Count: > 0 } plan)
            return;
        world.Driver.Note(
            $"OPERATOR continues {string.Join(", ", plan.Topics.Select(static each => $"{each.Status.Name} with {each.Step}"))}"
        );
        if (await TryAsync(() => admin.OrderAsync(Name, order with { Consent = plan.Consent }, CancellationToken.None)) is not null)
            model.Seen.UnionWith(plan.Topics.Select(static each => $"consent to {each.Step}"));
    }

    /// <summary>Compares the partitions that have lost nothing, and whose audit has found nothing. No difference may be reported.</summary>
    public async Task VerifyAsync(MirrorStatus status)
    {
        foreach (
            Partition partition in from topic in status.Topics
            where topic.State == TopicState.Copying
            from each in topic.Partitions
            where each is { Gaps: [], Aborts: [], MayHaveDeletedKeys: false }
            select new Partition(topic.Name, each.Partition)
        )
        {
            ComparisonRequest? part = model.IsIntact(partition) ? new(partition.Topic, partition.Index, 0, null) : null;
            while (part is not null && await TryAsync(() => admin.CompareAsync(Name, part, CancellationToken.None)) is { } result)
            {
                if (result.Differences is [var first, ..])
                    throw new BrokenPromiseException($"the comparison of {partition} reports a difference, and there is none: {first}");
                model.Seen.Add("verified");
                part = part.After(result);
            }
        }
    }

    /// <summary>Promotes or fails over, with interruptions. Returns whether the order is complete.</summary>
    /// <param name="order">The order.</param>
    /// <param name="isPlanned">Whether the clients of the source have stopped, so that the offsets must be equal afterwards.</param>
    public async Task<bool> EndAsync(MirrorOrder order, bool isPlanned)
    {
        order = order with { OffsetGap = order.Action == MirrorAction.FailOver && random.Chance(300) ? 1000 : 0 };
        world.Driver.Note($"OPERATOR orders {order.Action} of [{string.Join(',', order.Topics)}], planned {isPlanned}");
        Dictionary<Partition, long> ends = source.Partitions.ToDictionary(
            static each => each,
            each => source.Log(each)?.HighWatermark ?? 0
        );
        Dictionary<string, int> deletions = new(model.Deletions);
        var audits = model.Audits.ToDictionary();
        if (await TryAsync(() => admin.OrderAsync(Name, order, CancellationToken.None)) is not { } plan)
            return false;
        if (!plan.ExcludedFromPoint.SequenceEqual(excluded))
            throw new BrokenPromiseException("the plan does not name the exclusions");
        model.Check(plan, audits);
        TopicStatus[] promoted = [.. plan.Topics.Where(static each => each.Step == TopicStep.Promote).Select(static each => each.Status)];
        Array.ForEach(promoted, topic => model.Promise(topic, ends));
        model.Ordered.UnionWith(order.Topics.Count > 0 ? order.Topics : MirrorSetup.AllTopics);
        MirrorPlan? last;
        do last = await CompleteAsync(order with { Consent = plan.Consent });
        while (last is null && random.Chance(800));
        if (last is { IsComplete: false })
            world.Driver.Note($"OPERATOR waits: {LastRefusal = $"decided {last.IsDecided}; {string.Join("; ", last.Waits)}"}");
        if (last is not { IsComplete: true })
            return false;
        foreach (
            TopicStatus topic in last
                .Topics.Select(static each => each.Status)
                .Where(each => isPlanned && each.State == TopicState.Promoted && promoted.Any(before => before.Id == each.Id))
        )
            await offsets.CompareAsync(topic, deletions.GetValueOrDefault(topic.Name) & ~1);
        return true;
    }

    private async Task<MirrorPlan?> CompleteAsync(MirrorOrder order)
    {
        TimeSpan patience = TimeSpan.FromMilliseconds(random.Chance(300) ? random.Between(1, random.Pick([50, 1500])) : 600_000);
        using var interruption = new CancellationTokenSource(patience, world.Driver.Scheduler.Time);
        try
        {
            return await TryAsync(() => admin.CompleteAsync(Name, order, TimeSpan.FromSeconds(5), static _ => { }, interruption.Token));
        }
        catch (OperationCanceledException)
        {
            model.Seen.Add("order interrupted");
            return null;
        }
    }

    private async Task SetPausedAsync(bool isPaused)
    {
        world.Driver.Note($"OPERATOR sets paused to {isPaused}");
        while (await TryAsync(SetAsync) is null)
            await PauseAsync(1000);

        async Task<string> SetAsync()
        {
            await admin.SetPausedAsync(Name, isPaused, CancellationToken.None);
            return Name;
        }
    }

    private async Task<T?> TryAsync<T>(Func<Task<T>> call)
        where T : class
    {
        try
        {
            return await call();
        }
        catch (KafkaException refusal)
        {
            world.Driver.Note($"OPERATOR is refused: {LastRefusal = refusal.Message}");
            return null;
        }
    }

    private Task PauseAsync(int mostMs) => world.Driver.Scheduler.Delay(TimeSpan.FromMilliseconds(random.Between(0, mostMs)));
}
