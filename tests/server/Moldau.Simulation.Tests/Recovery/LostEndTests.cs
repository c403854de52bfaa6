using Moldau.Client.Admin;
using Moldau.Client.Producing;
using Moldau.Protocol;
using Moldau.Simulation.Tests.Backups;
using Moldau.Simulation.Tests.Nodes;
using Moldau.Tiering.Backups;
using static Moldau.Simulation.Tests.Recovery.Incident;

namespace Moldau.Simulation.Tests.Recovery;

/// <summary>Tests logs that have lost their end in a crash, of which only the backup or a replica that is away knows.</summary>
[Trait("category", "full")]
public sealed class LostEndTests
{
    private const string Segment = Folder + "/00000000000000000000.log",
        PageCache = "moldau.durability=pagecache",
        Strict = "moldau.recovery.strict.enable";

    [Theory]
    [InlineData(1, "cleanup.policy", "delete")]
    [InlineData(3, "cleanup.policy", "delete")]
    [InlineData(1, "cleanup.policy", "compact")]
    [InlineData(1, "remote.storage.enable", "true")]
    public void Saved_records_that_the_page_caches_have_lost_are_appended_from_the_backup(int nodes, string key, string value) =>
        Play(async incident =>
        {
            int[] brokers = Numbers(1, nodes);
            await incident.BeginAsync(nodes, brokers, hasBackup: true, PageCache);
            await incident.Cluster.Client.Admin.Configs.AlterAsync(
                new ConfigResource(ConfigResourceType.Topic, Lines.Topic),
                [new(key, ConfigOperation.Set, value)]
            );
            await LoseSavedEndAsync(incident, brokers);

            await incident.StartAsync(brokers);

            await incident.AssertGoesOnAndIsSavedAsync(40);
            Assert.True(incident.HasLogged("lines-0 has lost its last records"));
            Assert.False(incident.HasLogged("gives up records"));
            Assert.All(brokers, broker => Assert.Empty(VolumeScenario.StrayNumbers(incident[broker])));
        });

    [Theory]
    [InlineData(OwnObjects.BackupRounds)]
    [InlineData(OwnObjects.BackupMetadata)]
    public void A_damaged_object_does_not_hide_the_lost_end_that_the_others_record(string prefix) =>
        Play(async incident =>
        {
            await incident.BeginAsync(1, [1], hasBackup: true, PageCache);
            await LoseSavedEndAsync(incident, [1]);
            string key =
                incident.Store.Memory.Keys.Where(each => each.StartsWith(prefix, StringComparison.Ordinal)).Max(StringComparer.Ordinal)
                + "0";
            await incident.Store.Inner.PutAsync(key, new byte[40], default);

            await incident.StartAsync(1);

            await incident.UntilLoggedAsync("The cluster goes on if it is deleted");
            await incident.Store.Inner.DeleteAsync([key], default);
            await incident.AssertGoesOnAndIsSavedAsync(40);
        });

    [Fact]
    public void Nothing_is_appended_from_a_backup_that_another_leader_has_replaced_since_the_verdict() =>
        Play(static async incident =>
        {
            await incident.BeginAsync(5, [4, 5], hasBackup: true, PageCache);
            await incident.StopAsync(5);
            await incident.Cluster.ProduceAsync(Lines.Topic, 200, 5);
            await LoseSavedEndAsync(incident, [4]);
            var held = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            SimulatedObjectStore own = new(incident.World.Driver.Scheduler, inner: incident.Store)
            {
                BeforeRequest = _ => incident.HasLogged("has lost its last records") ? held.Task : Task.CompletedTask,
            };
            incident[4].Store = own;
            await incident.StartAsync(4);
            await incident.UntilLoggedAsync("has lost its last records");
            incident[4].Host.Pause();
            await incident.StartAsync(5);
            await incident.Cluster.UntilAsync(() => incident.Partition.Leader != 4);
            await incident.ElectUncleanlyAsync();
            await incident.Cluster.ProduceAsync(Lines.Topic, 100, 20);
            await incident.Cluster.PauseAsync(5 * SavedCluster.Age);

            incident[4].Host.Resume();
            held.SetResult();

            await incident.UntilInSyncAsync();
            await incident.StopAsync(5);
            await incident.AssertGoesOnAsync([.. Numbers(0, 30), .. Numbers(100, 20)], 50);
            Assert.False(incident.HasLogged("restored without"));
        });

    [Fact]
    public void A_log_that_is_known_to_be_shorter_waits_for_the_backup_also_after_a_restart() =>
        Play(static async incident =>
        {
            await incident.BeginAsync(1, [1], hasBackup: true, PageCache);
            await LoseSavedEndAsync(incident, [1]);
            incident.Store.BeforeRequest = _ =>
            {
                incident.Store.IsDown |= incident[1]
                    .Host.Disk.ListFiles(SavedCluster.Data)
                    .Any(static name => name.StartsWith("moldau.returned.", StringComparison.Ordinal));
                return Task.CompletedTask;
            };
            await incident.StartAsync(1);
            await incident.StopAsync(1);
            await incident.StartAsync(1);
            await incident.Cluster.PauseAsync(3 * SavedCluster.Age);
            Assert.Equal(30, incident.LogOf(1).LogEndOffset.Value);

            (incident.Store.BeforeRequest, incident.Store.IsDown) = (null, false);

            await incident.AssertGoesOnAndIsSavedAsync(40);
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_log_that_has_lost_a_whole_leader_epoch_is_filled_again(bool isEmpty) =>
        Play(async incident =>
        {
            await incident.BeginAsync(1, [1], hasBackup: true, PageCache);
            long first = incident.LogOf(1).SizeInBytes;
            await incident.StopAsync(1);
            await incident.StartAsync(1);
            await LoseSavedEndAsync(incident, [1]);
            incident[1].Host.Disk.Damage.Shorten(Segment, isEmpty ? 0 : first);
            incident[1].Host.Disk.Damage.Lose($"{Folder}/leader-epoch-checkpoint");

            await incident.StartAsync(1);

            await incident.AssertGoesOnAndIsSavedAsync(40);
            Assert.False(incident.HasLogged("gives up records"));
        });

    [Fact]
    public void A_transaction_that_is_open_at_the_end_of_the_backup_does_not_hang() =>
        Play(static async incident =>
        {
            await incident.BeginAsync(1, [1], hasBackup: true, PageCache);
            long kept = incident.LogOf(1).SizeInBytes;
            await using (Producer producer = incident.Cluster.NewProducer("job"))
            {
                Transaction transaction = await producer.BeginTransactionAsync();
                await transaction.ProduceAsync(SavedCluster.RecordOf(Lines.Topic, 0, "key", "-1"));
                await incident.Cluster.PauseAsync(2 * SavedCluster.Age);
                incident.Store.IsDown = true;
                await transaction.AbortAsync();
                await incident.Cluster.PauseAsync(SavedCluster.Age);
            }

            await incident.Cluster.PauseAsync(SavedCluster.Age);
            Crash(incident[1], kept, powerFails: false);
            incident.Store.IsDown = false;

            await incident.StartAsync(1);

            await incident.AssertGoesOnAsync(Numbers(0, 30), 32);
        });

    [Fact]
    public void A_kill_that_loses_nothing_raises_no_alarm() =>
        Play(static async incident =>
        {
            await incident.BeginAsync(1, [1], hasBackup: true, PageCache);
            incident.Kill(1);

            await incident.StartAsync(1);

            await incident.AssertGoesOnAndIsSavedAsync(30);
            Assert.False(incident.HasLogged("lines-0"));
        });

    [Theory]
    [InlineData("start the replica")]
    [InlineData("unregister its broker")]
    [InlineData("turn it off")]
    public void With_strict_recovery_a_broker_waits_for_the_replica_that_may_know_better(string remedy) =>
        Play(async incident =>
        {
            string[] settings = ["log.initial.task.delay.ms=3600000", "replica.high.watermark.checkpoint.interval.ms=3600000"];
            await incident.BeginAsync(5, [4, 5], hasBackup: false, [.. settings, "moldau.journal.bytes=0", $"{Strict}=true"]);
            long kept = incident.LogOf(4).SizeInBytes;
            await incident.Cluster.ProduceAsync(Lines.Topic, 30, 10);
            await incident.StopAsync(5);
            Crash(incident[4], kept);
            Task starting = incident.StartAsync(4);
            await incident.UntilLoggedAsync($"start each waiting broker once with {Strict}=false");
            await incident.Cluster.PauseAsync(TimeSpan.FromMinutes(1));
            Assert.False(starting.IsCompleted);

            if (remedy == "start the replica")
                await incident.StartAsync(5);
            else if (remedy == "unregister its broker")
                await incident.Cluster.Client.Admin.Cluster.UnregisterBrokerAsync(5);
            else
            {
                incident[4].Properties[Strict] = "false";
                incident[4].Host.Kill();
            }

            await starting;
            int records = remedy == "start the replica" ? 40 : 30;
            await incident.AssertGoesOnAsync(Numbers(0, records), records);
        });

    [Fact]
    public void After_a_power_failure_of_all_strict_brokers_a_majority_starts_once_each_has_it_turned_off() =>
        Play(static async incident =>
        {
            await incident.BeginAsync(3, [1, 2, 3], hasBackup: false, $"{Strict}=true");
            await incident.Cluster.LoseAsync();
            Task starting = incident.StartAsync(1, 2);
            await incident.UntilLoggedAsync("start each waiting broker once");

            foreach (SimulatedNode node in incident.Cluster.Nodes.Take(2))
            {
                node.Properties[Strict] = "false";
                node.Host.Kill();
            }

            await starting;
            await incident.AssertGoesOnAsync(Numbers(0, 30), 30);
        });

    [Fact]
    public void With_strict_recovery_a_running_leader_answers_for_a_replica_that_is_down() =>
        Play(static async incident =>
        {
            await incident.BeginAsync(5, [4, 5, 3], hasBackup: false, $"{Strict}=true");
            await incident.StopAsync(3);
            incident.Kill(4);

            await incident.StartAsync(4);

            await incident.AssertGoesOnAsync(Numbers(0, 30), 30);
        });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void With_strict_recovery_a_broker_does_not_start_without_its_backup(bool storeReturns) =>
        Play(async incident =>
        {
            await incident.BeginAsync(1, [1], hasBackup: true, PageCache, $"{Strict}=true");
            await LoseSavedEndAsync(incident, [1]);
            bool isAdvised = false;
            incident[1].MayRefuse = refusal => isAdvised = refusal.Message.Contains($"{Strict}=false", StringComparison.Ordinal);
            incident.Store.IsDown = true;
            Task starting = incident.StartAsync(1);
            await incident.Cluster.UntilAsync(() => isAdvised);

            if (storeReturns)
                incident.Store.IsDown = false;
            else
                incident[1].Properties[Strict] = "false";

            await starting;
            int records = storeReturns ? 40 : 30;
            await incident.AssertGoesOnAsync(Numbers(0, records), records);
        });

    // Writes and saves the numbers 30 to 39, which the logs then lose.
    private static async Task LoseSavedEndAsync(Incident incident, int[] brokers)
    {
        long kept = incident.LogOf(brokers[0]).SizeInBytes;
        foreach (int broker in brokers)
            incident.LogOf(broker).RequestFlush();
        await incident.Cluster.PauseAsync(SavedCluster.Age);
        await incident.Cluster.ProduceAsync(Lines.Topic, 30, 10);
        await incident.Cluster.SavedAsync();
        foreach (int broker in brokers)
            Crash(incident[broker], kept);
    }

    private static void Crash(SimulatedNode node, long keptBytes, bool powerFails = true)
    {
        (node.IsSupervised, node.MayBeDamaged) = (false, true);
        if (powerFails)
            node.Host.PowerCut();
        else
            node.Host.Kill();
        node.Host.Disk.Damage.Shorten(Segment, Math.Min(keptBytes, node.Host.Disk.Damage.Read(Segment).Length));
    }
}
