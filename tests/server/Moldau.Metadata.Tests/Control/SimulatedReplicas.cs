using System.Collections.Immutable;
using Moldau.Metadata.Control;
using Moldau.Metadata.Features;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Metadata.Tests.Control;

/// <summary>
/// Simulates the logs of a partition's replicas on four brokers, which do what the controller decides. Records are committed by the rules
/// of the broker: all of the ISR has them, and the ISR is not below min.insync.replicas. The simulation fails if a clean election loses a
/// committed record, or if an empty disk wins over records.
/// </summary>
internal sealed class SimulatedReplicas
{
    private sealed class Replica
    {
        internal List<(int Epoch, int Value)> Log { get; } = [];

        internal bool IsRunning { get; set; } = true;

        internal bool IsClean { get; set; }

        internal bool IsWiped { get; set; }

        /// <summary>Gets or sets the number of the directory that has the log. The broker also has the one after it.</summary>
        internal int Directory { get; set; }

        /// <summary>Gets or sets whether the directory has failed. The log cannot be used until the broker is started again.</summary>
        internal bool IsOffline { get; set; }

        /// <summary>Gets or sets whether the controller has yet to learn which directory has the log.</summary>
        internal bool IsUnreported { get; set; }

        internal bool IsInUse => IsRunning && !IsOffline;
    }

    private readonly SortedDictionary<int, Replica> replicas = new()
    {
        [1] = new(),
        [2] = new(),
        [3] = new(),
        [4] = new(),
    };
    private const int Shown = 40;

    private readonly List<string> history = [];
    private readonly Dictionary<int, int> fetched = [];
    private readonly List<(int Epoch, int Value)> committed = [];
    private readonly bool isDurable;
    private PartitionRegistration view;
    private int values,
        epochStart,
        minIsr = 2;
    private bool wasWiped,
        isForced;

    /// <summary>Initializes a partition with three replicas.</summary>
    /// <param name="seed">The seed of the controller.</param>
    /// <param name="isDurable">Whether a crash leaves all records that were committed. Otherwise it may take the last ones of the
    /// log.</param>
    internal SimulatedReplicas(uint seed, bool isDurable = false)
    {
        this.isDurable = isDurable;
        Cluster = new TestCluster(seed: seed);
        foreach (int broker in replicas.Keys)
        {
            Cluster.Register(broker, directories: 2);
            Cluster.Heartbeat(broker);
        }

        Cluster.CreateManually("t", [1, 2, 3]);
        Cluster.Set("t", "min.insync.replicas", "2");
        foreach (int broker in (int[])[1, 2, 3])
            Cluster.AssignDirectory(broker, TestCluster.Directory(broker), "t");
        view = Cluster.Partition("t");
        Cluster.Log.Clear();
    }

    internal TestCluster Cluster { get; }

    internal int UncleanElections { get; private set; }

    internal int Committed => committed.Count;

    private bool HasLeader => view.HasLeader && replicas[view.Leader].IsInUse;

    internal void Apply(int kind, int broker, int amount)
    {
        Replica replica = replicas[broker];
        history.Add($"{kind} {broker} {amount}: {Logs()} committed {committed.Count}, {Show(view)}");
        switch (kind)
        {
            case 0 or 1 when HasLeader:
                replicas[view.Leader].Log.Add((view.LeaderEpoch, ++values));
                // What the leader writes is the partition's log, also if it began with an empty disk.
                replicas[view.Leader].IsWiped = false;
                break;
            case 2 or 3 or 4:
                Fetch(broker, replica, 1 + amount);
                break;
            case 5 or 6 when HasLeader && replica.IsInUse:
                Join(broker);
                break;
            case 7 when HasLeader && broker != view.Leader && view.Isr.Contains(broker):
                Cluster.AlterIsr("t", [.. view.Isr.Remove(broker)]);
                break;
            case 8 when replica.IsRunning:
                Crash(broker, replica, amount);
                break;
            case 9:
                Expire();
                break;
            case 10 or 11 when !replica.IsRunning:
                Restart(broker, replica, amount);
                break;
            case 12 when replica.IsRunning:
                ShutDown(broker, replica);
                break;
            case 13 when !replica.IsRunning && amount == 0:
                Wipe(replica);
                break;
            case 14:
                Cluster.Reassign("t", 0, amount == 0 ? null : [.. Enumerable.Range(broker, amount).Select(n => 1 + n % 4)]);
                break;
            case 15:
                Cluster.Set("t", "min.insync.replicas", (minIsr = 1 + amount % 3).ToString());
                break;
            case 16 when replica.IsRunning:
                Cluster.Heartbeat(broker, wantFence: amount == 0);
                break;
            case 17:
                Cluster.Controller.Deactivate();
                Cluster.Controller.Activate(Cluster.NowMs, Cluster.NextOffset, []);
                break;
            case 18:
                Cluster.Elect(0, "t", 0);
                break;
            case 19:
                Report(broker, replica);
                break;
            case 20 when replica.IsInUse:
                replica.IsOffline = true;
                HeartbeatAll();
                break;

            // What a crash takes from the last leader is not noticed without the feature.
            case 21 when isDurable:
                EnableElr(amount > 1);
                break;
            case 22 when !replica.IsRunning && Cluster.Image.Cluster.Broker(broker) is not null:
                Cluster.Controller.BrokerDisconnected(broker, Cluster.NowMs);
                Cluster.Run(Cluster.Controller.UnregisterBroker(Cluster.Context(), new UnregisterBrokerRequest { BrokerId = broker }));
                break;
            // A power failure of the whole cluster.
            case 23 when amount == 0:
                foreach ((int id, Replica each) in replicas.Where(static each => each.Value.IsRunning))
                    Crash(id, each, 1);
                Cluster.Controller.Deactivate();
                Cluster.Controller.Activate(Cluster.NowMs, Cluster.NextOffset, []);
                break;
        }

        Settle();
    }

    /// <summary>
    /// Starts all brokers. The partition must have a leader then, unless the last one was lost: an unclean election finds another.
    /// </summary>
    internal void Recover()
    {
        for (int round = 0; round < 3; round++)
        {
            foreach ((int broker, Replica replica) in replicas)
            {
                if (replica is { IsRunning: true, IsOffline: true })
                    Crash(broker, replica, 0);
                if (!replica.IsRunning)
                    Restart(broker, replica, 0);
                else
                    Cluster.Heartbeat(broker);
                Report(broker, replica);
                Settle();
            }

            Expire();
            Settle();
        }

        // The last leader has lost its disk.
        if (!view.HasLeader && wasWiped)
        {
            isForced = true;
            Cluster.Elect(1, "t", 0);
            Settle();
        }

        Assert.True(view.HasLeader, $"no leader: {Show(view)}\n{string.Join('\n', history.TakeLast(Shown))}");
    }

    private void Settle()
    {
        Follow();
        ReportNew();
        if (HasLeader && view.RecoveryState == LeaderRecoveryState.Recovering)
        {
            Cluster.AlterIsr("t", [.. view.Isr]);
            Follow();
        }

        Commit();
    }

    private void Fetch(int broker, Replica replica, int count)
    {
        if (!HasLeader || !replica.IsInUse || broker == view.Leader || !view.Replicas.Contains(broker))
            return;
        List<(int Epoch, int Value)> leader = replicas[view.Leader].Log;
        int common = CommonPrefix(replica.Log, leader);
        replica.Log.RemoveRange(common, replica.Log.Count - common);
        replica.Log.AddRange(leader.Skip(common).Take(count));
        replica.IsWiped = false;
        fetched[broker] = replica.Log.Count;
    }

    private void Join(int broker)
    {
        if (
            view.Isr.Contains(broker)
            || !view.Replicas.Contains(broker)
            || fetched.GetValueOrDefault(broker, -1) < Math.Max(epochStart, committed.Count)
        )
            return;
        Cluster.AlterIsr("t", [.. view.Isr, broker]);
    }

    private void Crash(int broker, Replica replica, int lost)
    {
        // A broker that has flushed everything knows the epoch of its last registration.
        (replica.IsRunning, replica.IsClean) = (false, isDurable && !replica.IsOffline);

        // The leader may count everything that a durable follower has fetched.
        int durable = isDurable ? Math.Max(CommonPrefix(replica.Log, committed), fetched.GetValueOrDefault(broker)) : 0;
        int kept = Math.Max(Math.Min(durable, replica.Log.Count), replica.Log.Count - lost);
        replica.Log.RemoveRange(kept, replica.Log.Count - kept);
    }

    private void Wipe(Replica replica)
    {
        (replica.IsWiped, replica.IsClean, replica.Directory, wasWiped) = (true, false, replica.Directory + 1, true);
        replica.Log.Clear();
    }

    private void Expire()
    {
        Cluster.NowMs += 9_001;
        HeartbeatAll();
        while (Cluster.Run(Cluster.Controller.Tick(Cluster.NowMs)) != PeriodicTask.None) { }
    }

    private void HeartbeatAll()
    {
        foreach ((int id, Replica replica) in replicas)
        {
            if (!replica.IsRunning || Cluster.Image.Cluster.Broker(id) is not { Fenced: false, InControlledShutdown: false })
                continue;
            Cluster.Heartbeat(id, offline: replica.IsOffline ? [TestCluster.Directory(id, replica.Directory)] : []);
        }
    }

    private void Report(int broker, Replica replica)
    {
        if (!replica.IsInUse || !replica.IsUnreported)
            return;
        if (Cluster.Partition("t").Replicas.Contains(broker))
            Cluster.AssignDirectory(broker, TestCluster.Directory(broker, replica.Directory), "t");
        replica.IsUnreported = false;
    }

    /// <summary>Reports the directories of replicas that the partition has just got. Brokers do this at once.</summary>
    private void ReportNew()
    {
        foreach ((int broker, Replica replica) in replicas)
        {
            if (!replica.IsInUse || view.DirectoryOf(broker) != Uuid.UnassignedDirectory)
                continue;
            Cluster.AssignDirectory(broker, TestCluster.Directory(broker, replica.Directory), "t");
            Follow();
        }
    }

    private void EnableElr(bool isEnabled)
    {
        var update = new UpdateFeaturesRequest
        {
            FeatureUpdates =
            [
                new()
                {
                    Feature = FeatureCatalog.ElrVersion,
                    MaxVersionLevel = (short)(isEnabled ? 1 : 0),
                    UpgradeType = (sbyte)(isEnabled ? 1 : 2),
                },
            ],
        };
        Cluster.Run(Cluster.Controller.UpdateFeatures(Cluster.Context(2), update));
    }

    private void Restart(int broker, Replica replica, int order)
    {
        BrokerRegistration? known = Cluster.Image.Cluster.Broker(broker);
        BrokerRegistrationRequest request = Cluster.Registration(
            broker,
            incarnation: Cluster.NextOffset,
            previousEpoch: replica.IsClean && known is not null ? known.Epoch : -1
        );
        request.LogDirs = [TestCluster.Directory(broker, replica.Directory), TestCluster.Directory(broker, replica.Directory + 1)];
        if (Cluster.Run(Cluster.Controller.RegisterBroker(Cluster.Context(4), request)).ErrorCode != 0)
            return;
        (replica.IsRunning, replica.IsOffline, replica.IsUnreported) = (true, false, true);
        fetched.Remove(broker);
        if (order == 0)
            Cluster.Heartbeat(broker);
        if (order < 3)
            Report(broker, replica);
        Cluster.Heartbeat(broker);
    }

    private void ShutDown(int broker, Replica replica)
    {
        for (int i = 0; i < 3 && !Cluster.Heartbeat(broker, wantShutDown: true).ShouldShutDown; i++)
            HeartbeatAll();
        (replica.IsRunning, replica.IsClean) = (false, true);
    }

    /// <summary>Follows the changes of the partition one by one.</summary>
    private void Follow()
    {
        foreach (MetadataRecord record in Cluster.Log)
        {
            PartitionRegistration next = record.Message switch
            {
                PartitionChangeRecord change => view.Merge(change),
                ClearElrRecord => view.WithoutElr(),
                _ => view,
            };
            if (next.LeaderEpoch != view.LeaderEpoch && next.HasLeader)
                Elected(view, next);
            view = next;
            Assert.True(
                view.LastKnownElr.All(view.Replicas.Contains),
                $"the last known leader is no replica: {Show(view)}\n{string.Join('\n', history.TakeLast(Shown))}"
            );

            // A broker deletes the replicas that it no longer has.
            foreach ((int id, Replica replica) in replicas)
            {
                if (view.Replicas.Contains(id))
                    continue;
                replica.Log.Clear();
                fetched.Remove(id);
            }
        }

        Cluster.Log.Clear();
        Assert.Equal(view, Cluster.Partition("t"));
    }

    private void Elected(PartitionRegistration before, PartitionRegistration after)
    {
        // A broker that has crashed can still be elected until its session expires. It cannot lead, and is removed from the ISR when it
        // registers again.
        Replica leader = replicas[after.Leader];
        if (!leader.IsRunning)
            return;
        int common = CommonPrefix(leader.Log, committed);
        bool wasEligible = before.Isr.Contains(after.Leader) || before.Elr.Contains(after.Leader);
        bool isUnclean =
            after.RecoveryState == LeaderRecoveryState.Recovering
            && (before.RecoveryState == LeaderRecoveryState.Recovered || !wasEligible);
        if (leader.IsWiped && after.Replicas.Length == 1)
            committed.RemoveRange(common, committed.Count - common);
        if (isUnclean)
        {
            UncleanElections++;
            // If several disks were lost, the controller knows only of the last one.
            bool isOnlyLoss = replicas.Values.Count(static replica => replica.IsWiped) == 1;
            Assert.False(
                !isForced
                    && isOnlyLoss
                    && leader is { IsWiped: true, Log.Count: 0 }
                    && after.Replicas.Any(id => replicas[id].Log.Count > 0),
                $"{after.Leader} was elected with an empty disk: {Show(before)} -> {Show(after)}\n{string.Join('\n', history.TakeLast(Shown))}"
            );
            committed.RemoveRange(common, committed.Count - common);
        }

        Assert.True(
            common == committed.Count,
            $"{after.Leader} was elected without {committed.Count - common} committed records: {Show(before)} -> {Show(after)}\n{string.Join('\n', history.TakeLast(Shown))}"
        );
        if (after.Leader != before.Leader)
            fetched.Clear();
        epochStart = leader.Log.Count;
    }

    private string Logs() =>
        string.Join(
            ' ',
            replicas.Select(replica => $"{replica.Key}:{replica.Value.Log.Count}{(replica.Value.IsRunning ? "" : " (down)")}")
        );

    private static string Show(PartitionRegistration partition) =>
        $"leader {partition.Leader} epoch {partition.LeaderEpoch} {partition.RecoveryState}, replicas {string.Join(',', partition.Replicas)}, "
        + $"ISR {string.Join(',', partition.Isr)}, ELR {string.Join(',', partition.Elr)}, last {string.Join(',', partition.LastKnownElr)}";

    private void Commit()
    {
        if (!HasLeader || view.Isr.Length < Math.Min(minIsr, view.Replicas.Length))
            return;
        List<(int Epoch, int Value)> log = replicas[view.Leader].Log;
        int end = view.Isr.Min(id => id == view.Leader ? log.Count : fetched.GetValueOrDefault(id));
        if (end > committed.Count)
            committed.AddRange(log.Take(end).Skip(committed.Count));
    }

    private static int CommonPrefix(List<(int Epoch, int Value)> a, List<(int Epoch, int Value)> b)
    {
        int length = 0;
        while (length < a.Count && length < b.Count && a[length] == b[length])
            length++;
        return length;
    }
}
