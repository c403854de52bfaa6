using Moldau.Simulation;
using Moldau.Simulation.Tests.Mirrors;

namespace Moldau.Mirroring.Tests;

/// <summary>Runs a test with a source and a destination, in simulated time. The mirror is called <c>prod</c>.</summary>
internal sealed class TwoSites(SimulatedWorld world, Site source, Site here)
{
    public const string Name = "prod";

    public SimulatedWorld World => world;

    public Site Source => source;

    public Site Here => here;

    /// <summary>Gets the definition of a mirror of all topics.</summary>
    public MirrorDefinition Definition => new(Name, source.Servers, ["*"]);

    public static void Run(
        Func<TwoSites, Task> test,
        int nodesHere = 1,
        int nodesAtSource = 1,
        (string, string)[]? here = null,
        (string, string)[]? atSource = null,
        Lacks? emulated = null
    )
    {
        using var world = new SimulatedWorld(seed: 1);
        var sites = new TwoSites(
            world,
            new Site(world, "old", nodesAtSource, atSource ?? []),
            new Site(world, "new", nodesHere, here ?? []) { Link = emulated is { } lacks ? new EmulatedSource(lacks) : null }
        );
        world.Run(
            async () =>
            {
                await sites.Source.StartAsync();
                await sites.Here.StartAsync();
                await test(sites);
            },
            TimeSpan.FromMinutes(20)
        );
    }

    public Task<MirrorPreview> CreateAsync(MirrorDefinition? definition = null) =>
        here.Mirrors.CreateAsync(definition ?? Definition, isDryRun: false, default);

    public Task PauseAsync(bool isPaused = true) => here.Mirrors.SetPausedAsync(Name, isPaused, default);

    public Task WaitAsync(double seconds) => world.Driver.Scheduler.Delay(TimeSpan.FromSeconds(seconds));

    /// <summary>Returns the first status that satisfies a condition, within a minute.</summary>
    public async Task<MirrorStatus> UntilAsync(Func<MirrorStatus, bool> condition)
    {
        for (int attempt = 0; ; attempt++)
        {
            MirrorStatus status = await here.Mirrors.DescribeAsync(Name, default);
            if (condition(status))
                return status;
            Assert.True(attempt < 120, System.Text.Json.JsonSerializer.Serialize(status, MirrorJson.Default.MirrorStatus));
            await WaitAsync(0.5);
        }
    }

    /// <summary>Returns the status of a partition once it satisfies a condition.</summary>
    public async Task<PartitionStatus> UntilAsync(string topic, int partition, Func<PartitionStatus, bool> condition)
    {
        return Of(await UntilAsync(status => Of(status) is { } found && condition(found)))!;

        PartitionStatus? Of(MirrorStatus status) =>
            status.Topics.FirstOrDefault(each => each.Name == topic)?.Partitions.ElementAtOrDefault(partition);
    }

    /// <summary>Waits until a partition has all that the source has now.</summary>
    public async Task<PartitionStatus> CopiedAsync(string topic, int partition = 0)
    {
        long end = await source.OffsetAsync(topic, partition, Client.Admin.OffsetSpec.Latest);
        return await UntilAsync(topic, partition, each => each is { Stop: null, LagMs: not null } && each.CopiedEnd == end);
    }

    /// <summary>Waits until the mirror is complete up to the present moment.</summary>
    public Task<MirrorStatus> CompleteAsync()
    {
        DateTimeOffset now = world.Driver.Scheduler.Time.GetUtcNow();
        return UntilAsync(status => status.Point!.At > now);
    }

    public Task<MirrorPlan> PlanAsync(MirrorOrder order) => here.Mirrors.OrderAsync(Name, order, default);

    /// <summary>Gives an order with the consent of its plan, and waits for a promotion or failover for some seconds.</summary>
    public async Task<MirrorPlan> OrderAsync(MirrorOrder order, double seconds = 30)
    {
        order = order with { Consent = (await PlanAsync(order)).Consent };
        return await (
            order.Action == MirrorAction.Continue
                ? PlanAsync(order)
                : here.Mirrors.CompleteAsync(Name, order, TimeSpan.FromSeconds(seconds), static _ => { }, default)
        );
    }

    public Task<MirrorPlan> OrderAsync(MirrorAction action, params string[] topics) => OrderAsync(new MirrorOrder(action, topics));
}
