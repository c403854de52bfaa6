using System.Globalization;
using Moldau.Broker.Backups;
using Moldau.Broker.Backups.Restoring;
using Moldau.Broker.Recovery;
using Moldau.Client;
using Moldau.Client.Consuming;
using Moldau.ObjectStores;
using Moldau.Protocol;
using Moldau.Restore;
using Moldau.Simulation.Tests.Clients;
using Moldau.Tiering.Backups;
using Moldau.Tiering.Objects;

namespace Moldau.Simulation.Tests.Backups;

/// <summary>Provides the steps that the tests of disasters share. Their topic is <c>lines</c>, with one partition.</summary>
internal static class BackupChecks
{
    /// <summary>The time after which garbage has been deleted.</summary>
    public static readonly TimeSpan TwoSweeps = 11 * SavedCluster.Age;

    /// <summary>The setting with which no restore point of a test expires or is thinned.</summary>
    public const string LongWindow = "moldau.backup.window.ms=3600000";

    /// <summary>Starts a node, and saves records with the numbers from 0 on, in a segment for every 20.</summary>
    public static async Task<SavedCluster> SavedLinesAsync(
        SimulatedWorld world,
        SimulatedObjectStore store,
        int count,
        params string[] settings
    )
    {
        SavedCluster cluster = await SavedCluster.StartAsync(world, store, 1);
        await cluster.CreateAsync("lines", 1, settings);
        for (int first = 0; first < count; first += 20)
        {
            await cluster.ProduceAsync("lines", first, Math.Min(20, count - first));
            await cluster.SavedAsync();
        }

        // For the tier.
        await cluster.PauseAsync(SavedCluster.Age);
        return cluster;
    }

    /// <summary>Returns the numbers of the committed records.</summary>
    public static async Task<IEnumerable<int>> NumbersAsync(SavedCluster cluster) =>
        (await cluster.ReadAsync("lines")).Select(static each => int.Parse(each.Value!, CultureInfo.InvariantCulture));

    /// <summary>Writes two records, and asserts that the topic then has some numbers and these.</summary>
    public static async Task AssertWritableAsync(SavedCluster cluster, IEnumerable<int> numbers)
    {
        await cluster.ProduceAsync("lines", 1000, 2);
        Assert.Equal([.. numbers, 1000, 1001], await NumbersAsync(cluster));
    }

    /// <summary>Reads as a consumer that gives up after a time, and returns the damage that the brokers know afterwards.</summary>
    public static async Task<DamageStatus> MeetDamageAsync(SavedCluster cluster)
    {
        await using var consumer = new Consumer(cluster.Client, new ConsumerOptions { OffsetReset = OffsetReset.Earliest });
        consumer.Assign([new TopicPartition("lines", 0)]);
        try
        {
            while (!cluster.Damage.Any(static each => each.State != DamageState.Repairing))
                await ManagedClient.PollAsync(consumer, TimeSpan.FromMilliseconds(100));
        }
        catch (KafkaException failure) when (failure.Code == ErrorCode.CorruptMessage)
        {
            // The records are known to be lost.
        }

        return Assert.Single(cluster.Damage);
    }

    /// <summary>Lets the store refuse to write the objects with a prefix.</summary>
    public static void RefusePuts(SimulatedObjectStore store, string prefix) =>
        store.BeforeRequest = request =>
            request.Kind == StoreRequestKind.Put && request.Key.StartsWith(prefix, StringComparison.Ordinal)
                ? throw new ObjectStoreException(ObjectStoreFailure.Unavailable, "refused")
                : Task.CompletedTask;

    /// <summary>Returns the plan of <c>moldau restore</c>.</summary>
    public static async Task<RestorePlan> PlanAsync(SimulatedWorld world, SimulatedObjectStore store, long? timeMs = null)
    {
        var options = new RestoreOptions(store, "origin", [new NewNode(world.AddHost("planner").Disk, "/new")])
        {
            OpenOrigin = static url => throw new BrokenPromiseException(url),
            AtMs = timeMs,
        };
        return (await ClusterRestore.PlanAsync(options, world.Driver.Scheduler, default)).Plan;
    }

    /// <summary>Verifies a backup, as <c>moldau backup verify</c> does.</summary>
    public static Task<AuditReport> AuditAsync(SimulatedWorld world, SimulatedObjectStore store) =>
        new BackupAudit(store.Inner, static url => throw new BrokenPromiseException(url), world.Driver.Scheduler).RunAsync(default);

    /// <summary>Returns the description and the segments in the backup.</summary>
    public static async Task<(SavedLog Log, SavedSegment[] Segments)> SavedLogAsync(SimulatedObjectStore store)
    {
        var reader = new BackupReader(store.Inner);
        BackupState state = await reader.RefreshAsync(BackupState.Empty, CancellationToken.None);
        SavedLog log = state.Logs.Values.Single(static each => each.Log.Partition.Topic == "lines").Log;
        return (log, [.. await reader.ReadCatalogAsync(log, CancellationToken.None)]);
    }

    /// <summary>Returns the key of an object of a segment.</summary>
    public static string KeyOf(SavedSegment saved, string suffix) => SegmentKey.Of(saved.Segment).Path + suffix;

    /// <summary>Cuts an object to half of its size.</summary>
    public static Task HalveAsync(SimulatedObjectStore store, string key) =>
        store.Inner.PutAsync(key, store.Memory.Find(key).AsMemory(0, store.Memory.Find(key)!.Length / 2), CancellationToken.None);
}
