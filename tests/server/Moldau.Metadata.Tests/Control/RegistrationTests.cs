using Moldau.Metadata.Control;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Metadata.Tests.Control;

public sealed class RegistrationTests
{
    private readonly TestCluster cluster = new();

    private ErrorCode Register(BrokerRegistrationRequest request) =>
        (ErrorCode)cluster.Run(cluster.Controller.RegisterBroker(cluster.Context(4), request)).ErrorCode;

    private static BrokerRegistrationRequest With(BrokerRegistrationRequest request, Action<BrokerRegistrationRequest> change)
    {
        change(request);
        return request;
    }

    [Fact]
    public void Refuses_a_broker_of_another_cluster() =>
        Assert.Equal(ErrorCode.InconsistentClusterId, Register(With(cluster.Registration(1), r => r.ClusterId = "other")));

    [Fact]
    public void Refuses_a_broker_of_a_migration() =>
        Assert.Equal(ErrorCode.BrokerIdNotRegistered, Register(With(cluster.Registration(1), r => r.IsMigratingZkBroker = true)));

    [Fact]
    public void Refuses_missing_reserved_duplicate_and_foreign_directories()
    {
        Assert.Equal(ErrorCode.InvalidRegistration, Register(With(cluster.Registration(1), r => r.LogDirs.Clear())));
        Assert.Equal(ErrorCode.InvalidRegistration, Register(With(cluster.Registration(1), r => r.LogDirs = [new Uuid(0, 99)])));
        Assert.Equal(
            ErrorCode.InvalidRegistration,
            Register(With(cluster.Registration(1), r => r.LogDirs = [new Uuid(5, 5), new Uuid(5, 5)]))
        );
        Assert.Equal(ErrorCode.None, Register(cluster.Registration(2)));
        Assert.Equal(ErrorCode.InvalidRegistration, Register(With(cluster.Registration(1), r => r.LogDirs = [TestCluster.Directory(2)])));
    }

    [Fact]
    public void Refuses_a_broker_that_cannot_run_at_the_finalized_levels()
    {
        Assert.Equal(
            ErrorCode.InvalidRegistration,
            Register(With(cluster.Registration(1), r => r.Features = [.. r.Features.Where(f => f.Name != "metadata.version")]))
        );
        Assert.Equal(
            ErrorCode.UnsupportedVersion,
            Register(With(cluster.Registration(1), r => r.Features.Single(f => f.Name == "metadata.version").MaxSupportedVersion = 32))
        );
        Assert.Equal(
            ErrorCode.UnsupportedVersion,
            Register(With(cluster.Registration(1), r => r.Features = [.. r.Features.Where(f => f.Name != "group.version")]))
        );
    }

    [Fact]
    public void Refuses_a_broker_that_does_not_support_the_version_of_the_quorum()
    {
        BrokerRegistrationRequest old = With(cluster.Registration(1), r =>
            r.Features = [.. r.Features.Where(f => f.Name != "kraft.version")]
        );
        Assert.Equal(ErrorCode.UnsupportedVersion, Register(old));
        cluster.Controller.KRaftVersion = 0;
        Assert.Equal(ErrorCode.None, Register(old));
    }

    [Fact]
    public void A_broker_elsewhere_with_the_id_of_this_node_is_not_taken_for_its_predecessor()
    {
        TestCluster node = new TestCluster(nodeId: 1, configure: o => o with { LocalBroker = new Uuid(1, 2) }).With(1, 2);
        node.Controller.Deactivate();
        node.Controller.Activate(node.NowMs, node.NextOffset, []);
        Assert.Equal(ErrorCode.DuplicateBrokerRegistration, node.Register(1, incarnation: 3));
        Assert.Equal(ErrorCode.None, node.Register(1, incarnation: 2));
    }

    [Fact]
    public void Registering_again_after_an_upgrade_reports_the_directories()
    {
        TestCluster older = new TestCluster(16).With(1);
        older.Create("t");
        Assert.Equal([Uuid.MigratingDirectory], older.Partition("t").Directories);
        var upgrade = new UpdateFeaturesRequest
        {
            FeatureUpdates =
            [
                new()
                {
                    Feature = "metadata.version",
                    MaxVersionLevel = 33,
                    UpgradeType = 1,
                },
            ],
        };
        Assert.Equal(0, older.Run(older.Controller.UpdateFeatures(older.Context(2), upgrade)).ErrorCode);
        long epoch = older.Epoch(1);
        Assert.Equal(ErrorCode.None, older.Register(1));
        Assert.Equal((epoch, false, 1), (older.Epoch(1), older.Image.Cluster.Broker(1)!.Fenced, older.Partition("t").Leader));
        Assert.Equal([TestCluster.Directory(1)], older.Image.Cluster.Broker(1)!.Directories);
        Assert.Equal(ErrorCode.None, older.AssignDirectory(1, TestCluster.Directory(1), "t"));
        Assert.Equal([TestCluster.Directory(1)], older.Partition("t").Directories);
    }

    [Fact]
    public void Registering_again_without_a_directory_takes_its_replicas_out_of_the_ISR()
    {
        cluster.Register(1, directories: 2);
        cluster.Heartbeat(1);
        cluster.With(2);
        cluster.CreateManually("t", [1, 2]);
        cluster.AssignDirectory(1, TestCluster.Directory(1, 1), "t");
        Assert.Equal(ErrorCode.None, cluster.Register(1, directories: 1));
        Assert.Equal((2, 2), (cluster.Partition("t").Leader, Assert.Single(cluster.Partition("t").Isr)));
    }

    [Fact]
    public void Refuses_another_incarnation_until_the_session_of_the_first_has_expired()
    {
        cluster.With(1);
        Assert.Equal(ErrorCode.DuplicateBrokerRegistration, cluster.Register(1, incarnation: 2));
        cluster.NowMs += 9_000;
        Assert.Equal(ErrorCode.DuplicateBrokerRegistration, cluster.Register(1, incarnation: 2));
        cluster.NowMs += 1;
        Assert.Equal(ErrorCode.None, cluster.Register(1, incarnation: 2));
    }

    [Fact]
    public void Accepts_another_incarnation_at_once_when_the_connection_of_the_first_was_closed()
    {
        cluster.With(1);
        cluster.Controller.BrokerDisconnected(1, cluster.NowMs);
        Assert.Equal(ErrorCode.None, cluster.Register(1, incarnation: 2));
    }

    [Fact]
    public void Accepts_another_incarnation_at_once_after_a_controlled_shutdown()
    {
        cluster.With(1);
        Assert.True(cluster.Heartbeat(1, wantShutDown: true).ShouldShutDown);
        Assert.Equal(ErrorCode.None, cluster.Register(1, incarnation: 2));
    }

    [Fact]
    public void The_epoch_is_the_offset_of_the_first_record_and_the_broker_is_fenced()
    {
        long offset = cluster.NextOffset;
        BrokerRegistrationResponse response = cluster.Run(
            cluster.Controller.RegisterBroker(cluster.Context(4), cluster.Registration(1, "r1"))
        );
        Assert.Equal(offset, response.BrokerEpoch);
        Assert.Equal(
            [
                $$"""RegisterBroker v4 {"brokerId":1,"isMigratingZkBroker":false,"incarnationId":"{{new Uuid(1, 1)}}","brokerEpoch":{{offset}},"endPoints":[{"name":"PLAINTEXT","host":"localhost","port":9093,"securityProtocol":0}],"features":[{"name":"eligible.leader.replicas.version","minSupportedVersion":0,"maxSupportedVersion":1},{"name":"group.version","minSupportedVersion":0,"maxSupportedVersion":1},{"name":"kraft.version","minSupportedVersion":0,"maxSupportedVersion":1},{"name":"metadata.version","minSupportedVersion":7,"maxSupportedVersion":33},{"name":"share.version","minSupportedVersion":0,"maxSupportedVersion":2},{"name":"streams.version","minSupportedVersion":0,"maxSupportedVersion":1},{"name":"transaction.version","minSupportedVersion":0,"maxSupportedVersion":2}],"rack":"r1","fenced":true,"inControlledShutdown":false,"logDirs":["{{TestCluster.Directory(1)}}"]}""",
            ],
            cluster.Lines()
        );
    }

    [Theory]
    [InlineData(7, 1)]
    [InlineData(8, 2)]
    [InlineData(17, 3)]
    [InlineData(30, 4)]
    public void Writes_the_registration_at_the_version_of_the_level(short level, short version)
    {
        var older = new TestCluster(level);
        older.Register(1);
        Assert.Equal(version, older.Log[^1].Version);
    }

    [Fact]
    public void The_same_incarnation_keeps_epoch_and_state()
    {
        cluster.With(1);
        long epoch = cluster.Epoch(1);
        Assert.Equal(ErrorCode.None, cluster.Register(1, rack: "new"));
        BrokerRegistration broker = cluster.Image.Cluster.Broker(1)!;
        Assert.Equal((epoch, false, "new"), (broker.Epoch, broker.Fenced, broker.Rack));
    }

    [Fact]
    public void After_an_unclean_shutdown_a_broker_leaves_ISR_and_ELR()
    {
        cluster.With(1, 2);
        cluster.CreateManually("t", [1, 2]);
        cluster.NowMs += 9_001;
        cluster.Heartbeat(2);
        cluster.Log.Clear();
        Assert.Equal(ErrorCode.None, cluster.Register(1, incarnation: 2));
        Assert.StartsWith("PartitionChange v2", cluster.Lines()[0], StringComparison.Ordinal);
        Assert.Equal([2], cluster.Partition("t").Isr);
        Assert.Equal(2, cluster.Partition("t").Leader);
        Assert.True(cluster.Image.Cluster.Broker(1)!.Fenced);
    }

    [Fact]
    public void A_clean_restart_keeps_the_only_replica_eligible()
    {
        cluster.With(1);
        cluster.Create("t");
        long epoch = cluster.Epoch(1);
        cluster.NowMs += 9_001;
        Assert.Equal(ErrorCode.None, cluster.Register(1, incarnation: 2, previousEpoch: epoch));
        PartitionRegistration partition = cluster.Partition("t");
        Assert.Equal((-1, 0, 1), (partition.Leader, partition.Isr.Length, Assert.Single(partition.Elr)));
        cluster.Heartbeat(1);
        Assert.Equal((1, 1), (cluster.Partition("t").Leader, Assert.Single(cluster.Partition("t").Isr)));
    }

    [Fact]
    public void After_an_unclean_shutdown_the_last_leader_is_elected_again()
    {
        cluster.With(1);
        cluster.Create("t");
        cluster.NowMs += 9_001;
        Assert.Equal(ErrorCode.None, cluster.Register(1, incarnation: 2));
        Assert.Equal([1], cluster.Partition("t").LastKnownElr);
        Assert.Empty(cluster.Partition("t").Elr);
        cluster.Heartbeat(1);
        PartitionRegistration partition = cluster.Partition("t");
        Assert.Equal((1, LeaderRecoveryState.Recovering), (partition.Leader, partition.RecoveryState));
        Assert.Empty(partition.LastKnownElr);
    }

    [Fact]
    public void The_registration_follows_the_partition_changes_that_it_causes_in_any_number_of_batches()
    {
        cluster.With(1, 2);
        cluster.CreateManually("t", [1, 2]);
        cluster.NowMs += 100_000;
        cluster.Heartbeat(2);
        ControllerResult<BrokerRegistrationResponse> result = cluster.Controller.RegisterBroker(
            cluster.Context(4),
            cluster.Registration(1, incarnation: 2)
        );
        Assert.Equal((2, false), (result.Records.Count, result.IsAtomic));
        Assert.IsType<RegisterBrokerRecord>(result.Records[^1].Message);
    }

    [Fact]
    public void A_single_node_registers_again_without_waiting_for_its_old_session()
    {
        var first = new TestCluster(nodeId: 1).With(1);
        var restarted = new Controller(first.Options with { LocalBroker = new Uuid(1, 2) });
        restarted.LoadSnapshot(ImageWriter.Write(first.Image), first.NextOffset - 1);
        restarted.Activate(first.NowMs, first.NextOffset + 1, []);
        BrokerRegistrationRequest request = first.Registration(1, incarnation: 2);
        Assert.Equal(0, restarted.RegisterBroker(first.Context(4), request).Response.ErrorCode);

        restarted.BrokerHeartbeat(
            first.Context(2),
            new BrokerHeartbeatRequest
            {
                BrokerId = 1,
                BrokerEpoch = first.Epoch(1),
                CurrentMetadataOffset = 0,
            }
        );
        Assert.Equal((short)ErrorCode.DuplicateBrokerRegistration, restarted.RegisterBroker(first.Context(4), request).Response.ErrorCode);
    }

    [Fact]
    public void Unregistering_refuses_a_running_broker_and_removes_another_from_ISR_and_ELR()
    {
        cluster.With(1, 2);
        cluster.CreateManually("t", [1, 2]);
        cluster.Log.Clear();
        UnregisterBrokerResponse refused = cluster.Run(
            cluster.Controller.UnregisterBroker(cluster.Context(), new UnregisterBrokerRequest { BrokerId = 7 })
        );
        Assert.Equal(
            (ErrorCode.BrokerIdNotRegistered, "Broker ID 7 is not currently registered"),
            ((ErrorCode)refused.ErrorCode, refused.ErrorMessage)
        );
        refused = cluster.Run(cluster.Controller.UnregisterBroker(cluster.Context(), new UnregisterBrokerRequest { BrokerId = 1 }));
        Assert.Equal(ErrorCode.InvalidRequest, (ErrorCode)refused.ErrorCode);
        Assert.Empty(cluster.Log);
        cluster.Controller.BrokerDisconnected(1, cluster.NowMs);
        Assert.Equal(
            0,
            cluster.Run(cluster.Controller.UnregisterBroker(cluster.Context(), new UnregisterBrokerRequest { BrokerId = 1 })).ErrorCode
        );
        Assert.Equal(["PartitionChange", "UnregisterBroker"], cluster.Lines().Select(line => line.Split(' ')[0]));
        Assert.Null(cluster.Published.Cluster.Broker(1));
        Assert.Equal([2], cluster.Partition("t").Isr);
    }

    [Fact]
    public void Controllers_register_and_unregister()
    {
        var request = new ControllerRegistrationRequest { ControllerId = 101, IncarnationId = new Uuid(3, 3) };
        request.Listeners.Add(
            new ControllerRegistrationRequest.Listener
            {
                Name = "CONTROLLER",
                Host = "localhost",
                Port = 9093,
            }
        );
        Assert.Equal(0, cluster.Run(cluster.Controller.RegisterController(request)).ErrorCode);
        Assert.Equal("CONTROLLER", Assert.Single(cluster.Published.Cluster.Controllers[101].Listeners).Name);

        UnregisterControllerResponse refused = cluster.Run(
            cluster.Controller.UnregisterController(new UnregisterControllerRequest { ControllerId = 5 })
        );
        Assert.Equal(
            (ErrorCode.ControllerIdNotRegistered, "Controller ID 5 is not currently registered."),
            ((ErrorCode)refused.ErrorCode, refused.ErrorMessage)
        );
        Assert.Equal(
            (short)ErrorCode.InvalidRequest,
            cluster.Run(cluster.Controller.UnregisterController(new UnregisterControllerRequest { ControllerId = 100 })).ErrorCode
        );
        Assert.Equal(
            0,
            cluster.Run(cluster.Controller.UnregisterController(new UnregisterControllerRequest { ControllerId = 101 })).ErrorCode
        );
        Assert.Empty(cluster.Published.Cluster.Controllers);
    }

    [Fact]
    public void Old_metadata_versions_have_no_registration_of_controllers()
    {
        var older = new TestCluster(14);
        Assert.Equal(
            (short)ErrorCode.UnsupportedVersion,
            older.Run(older.Controller.RegisterController(new ControllerRegistrationRequest())).ErrorCode
        );
        Assert.Equal(
            (short)ErrorCode.UnsupportedVersion,
            older.Run(older.Controller.UnregisterController(new UnregisterControllerRequest())).ErrorCode
        );
    }

    /// <summary>All nodes have failed at once, with their controllers. One of them does not come back.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void After_a_power_failure_partitions_get_leaders_among_the_brokers_that_return(int lost)
    {
        cluster.With(1, 2, 3);
        cluster.CreateManually("t", [1, 2, 3], [2, 3, 1], [3, 1, 2]);
        cluster.Controller.Deactivate();
        cluster.Controller.Activate(cluster.NowMs, cluster.NextOffset, []);
        var returned = new HashSet<int>();
        for (int i = 0; i < 120; i++)
        {
            foreach (int broker in ((int[])[1, 2, 3]).Where(broker => broker != lost))
            {
                if (returned.Contains(broker) || cluster.Register(broker, incarnation: 2) == ErrorCode.None && returned.Add(broker))
                    cluster.Heartbeat(broker);
            }

            cluster.NowMs += 100;
            cluster.Run(cluster.Controller.Tick(cluster.NowMs));
        }

        for (int partition = 0; partition < 3; partition++)
            Assert.Contains(cluster.Partition("t", partition).Leader, returned);
    }

    [Fact]
    public void After_a_power_failure_brokers_that_return_together_do_not_wait_for_each_other()
    {
        cluster.With(1, 2);
        cluster.CreateManually("t", [1, 2], [2, 1]);
        cluster.Controller.Deactivate();
        cluster.Controller.Activate(cluster.NowMs, cluster.NextOffset, []);
        foreach (int broker in (int[])[1, 2])
            Assert.Equal(ErrorCode.DuplicateBrokerRegistration, cluster.Register(broker, incarnation: 2));
        cluster.NowMs += 9_001;
        foreach (int broker in (int[])[1, 2])
            Assert.Equal(ErrorCode.None, cluster.Register(broker, incarnation: 2));
    }

    /// <summary>The controller still takes the broker that does not return for the only replica in sync.</summary>
    [Theory]
    [InlineData(1, 2)]
    [InlineData(2, 1)]
    public void After_two_brokers_have_crashed_their_partitions_get_the_one_that_returns_as_leader(int returning, int lost)
    {
        cluster.With(1, 2, 3);
        cluster.CreateManually("t", [1, 2]);
        foreach (int broker in (int[])[returning, lost])
            cluster.Controller.BrokerDisconnected(broker, cluster.NowMs);
        bool isBack = false;
        for (int i = 0; i < 50; i++)
        {
            cluster.Heartbeat(3);
            isBack = isBack || cluster.Register(returning, incarnation: 2) == ErrorCode.None;
            if (isBack)
                cluster.Heartbeat(returning);
            cluster.NowMs += 100;
            cluster.Run(cluster.Controller.Tick(cluster.NowMs));
        }

        Assert.Equal(returning, cluster.Partition("t").Leader);
    }
}
