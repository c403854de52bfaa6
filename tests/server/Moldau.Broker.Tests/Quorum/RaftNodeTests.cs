using Moldau.Broker.Quorum;
using Moldau.Broker.Quorum.Formatting;
using Moldau.Metadata;
using Moldau.Metadata.Image;
using Moldau.Protocol.Messages;
using Moldau.Raft;
using Moldau.Runtime;
using Moldau.Runtime.Files;
using Moldau.Security.Sasl.Scram;
using Moldau.Simulation;
using Moldau.Simulation.Disk;

namespace Moldau.Broker.Tests.Quorum;

public sealed class RaftNodeTests
{
    internal static MetadataRecord Topic(string name) =>
        new(new TopicRecord { Name = name, TopicId = new(1, name.GetHashCode(StringComparison.Ordinal)) }, 0);

    private static string NameOf(MetadataRecord record) => ((TopicRecord)record.Message).Name;

    /// <summary>Runs a scenario on a simulated machine.</summary>
    private static void Simulate(Func<QuorumHost, SimulatedProcess, Task> scenario)
    {
        using var world = new SimulatedWorld(1);
        world.Run(() => scenario(new QuorumHost(world.Driver.Files, world.Driver.Scheduler, "/data"), world.Driver));
    }

    [Fact]
    public void An_append_in_another_epoch_is_refused() =>
        Simulate(
            async (host, _) =>
            {
                await host.StartAsync();
                long end = host.Raft.LogEndOffset;
                Assert.Throws<NotLeaderException>(() => host.Raft.Append(2, [Topic("a")]));
                Assert.Throws<NotLeaderException>(() => host.Raft.Append(0, [Topic("a")]));
                Assert.Equal(end, host.Raft.LogEndOffset);
            }
        );

    [Fact]
    public void Records_that_do_not_fit_into_one_batch_are_refused_or_split() =>
        Simulate(
            async (host, _) =>
            {
                await host.StartAsync();
                MetadataRecord big = new(
                    new ConfigRecord
                    {
                        ResourceType = 2,
                        ResourceName = "t",
                        Name = "n",
                        Value = new string('x', 30_000),
                    },
                    0
                );
                MetadataRecord[] many = [.. Enumerable.Repeat(big, 400)];
                Assert.Throws<MetadataBatchTooLargeException>(() => host.Raft.Append(1, many));
                host.Raft.Append(host.Raft.Prepare(1, many, isAtomic: false));
                await host.Listener.CommittedAsync(402);
                Assert.Equal(400, host.Listener.Records.Count);
                Assert.True(host.Listener.Batches.Count(batch => batch.Records.Count > 0) > 1);
                Assert.Equal(403, host.Raft.Append(1, [Topic("after")]));
                await host.StopAsync();
            }
        );

    [Fact]
    public void Credentials_are_read_once_for_all_who_ask_until_the_log_changes() =>
        Simulate(
            async (host, _) =>
            {
                await host.StartAsync();
                Task<MetadataImage>[] asked = [.. Enumerable.Range(0, 5).Select(_ => host.Raft.ReadCredentialsAsync())];
                MetadataImage first = await asked[0];
                foreach (Task<MetadataImage> other in asked)
                    Assert.Same(first, await other);
                Assert.Same(first, await host.Raft.ReadCredentialsAsync());
                var credential = new UserScramCredentialRecord
                {
                    Name = "alice",
                    Mechanism = 1,
                    Salt = [1],
                    StoredKey = new byte[32],
                    ServerKey = new byte[32],
                    Iterations = 4096,
                };
                await host.Listener.CommittedAsync(host.Raft.Append(1, [new MetadataRecord(credential, 0)]));
                Assert.NotNull((await host.Raft.ReadCredentialsAsync()).Scram.Find(ScramMechanism.Sha256, "alice"));
                await host.StopAsync();
            }
        );

    [Fact]
    public void The_first_start_commits_leader_change_kraft_version_and_voters() =>
        Simulate(
            async (host, _) =>
            {
                await host.StartAsync();
                await host.Listener.LeadsAsync();
                Assert.Equal(["commit 0-2", "leader 1 in 1"], host.Listener.Events);
                Assert.Equal((1, 1, 3L), (host.Raft.Status.Epoch, host.Raft.Status.LeaderId, host.Raft.Status.HighWatermark));
                Assert.Equal(1, host.Raft.Status.KRaftVersion);
                Assert.Equal(6, host.Raft.Bootstrap.Count);
                ReplicaStatus self = Assert.Single((await host.Raft.DescribeAsync()).Replicas);
                Assert.Equal((1, 3L), (self.Key.Id, self.LogEndOffset));
                await host.StopAsync();
            }
        );

    [Fact]
    public void Appended_records_are_committed_in_order_with_epoch_and_timestamp() =>
        Simulate(
            async (host, _) =>
            {
                await host.StartAsync();
                Assert.Equal(4, host.Raft.Append(1, [Topic("a"), Topic("b")]));
                Assert.Equal(5, host.Raft.Append(1, [Topic("c")]));
                await host.Listener.CommittedAsync(5);
                Assert.Equal(["a", "b", "c"], host.Listener.Records.Select(entry => NameOf(entry.Record)));
                Assert.Equal([3, 4, 5], host.Listener.Records.Select(entry => entry.Offset));
                Assert.All(host.Listener.Batches, batch => Assert.Equal(1, batch.Epoch));
                Assert.All(host.Listener.Batches, batch => Assert.True(batch.AppendTimestampMs > 1_700_000_000_000));
                await host.StopAsync();
            }
        );

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_restart_replays_the_log_and_starts_the_next_epoch(bool clean) =>
        Simulate(
            async (host, _) =>
            {
                await host.StartAsync();
                host.Raft.Append(1, [Topic("a"), Topic("b")]);
                await host.Listener.CommittedAsync(4);
                await host.StopAsync(clean);

                await host.StartAsync();
                await host.Listener.LeadsAsync();
                Assert.Equal(["a", "b"], host.Listener.Records.Select(entry => NameOf(entry.Record)));
                Assert.Equal("leader 1 in 2", host.Listener.Events[^1]);
                Assert.Equal("commit 5-5", host.Listener.Events[^2]);
                await host.StopAsync();
            }
        );

    [Fact]
    public void A_changed_endpoint_is_written_to_the_voter_set() =>
        Simulate(
            async (host, _) =>
            {
                await host.StartAsync();
                await host.Listener.LeadsAsync();
                await host.StopAsync();
                host.Endpoints = [new VoterEndpoint("CONTROLLER", "127.0.0.1", 9999)];
                await host.StartAsync();
                Assert.Equal(9999, host.Raft.Status.Voters.Nodes[0].Endpoints[0].Port);
                await host.StopAsync();
                await host.StartAsync();
                await host.Listener.LeadsAsync();
                Assert.Equal(["commit 0-2", "commit 3-5", "commit 6-6", "leader 1 in 3"], host.Listener.Events);
                await host.StopAsync();
            }
        );

    [Fact]
    public void A_late_listener_receives_the_whole_log() =>
        Simulate(
            async (host, _) =>
            {
                await host.StartAsync();
                host.Raft.Append(1, [Topic("a")]);
                await host.Listener.CommittedAsync(3);
                var late = new RecordingListener();
                host.Raft.Register(late);
                await late.LeadsAsync();
                Assert.Equal(["commit 0-2", "commit 3-3", "leader 1 in 1"], late.Events);
                await host.StopAsync();
            }
        );

    [Fact]
    public void A_failed_flush_stops_the_replica_without_a_commit() =>
        Simulate(
            async (host, machine) =>
            {
                await host.StartAsync();
                await host.Listener.LeadsAsync();
                machine.Host.Disk.Faults.FailFlush();
                host.Raft.Append(1, [Topic("lost")]);
                await Assert.ThrowsAsync<MetadataLogFailedException>(() => host.Raft.Completion);
                Assert.Empty(host.Listener.Records);
                Assert.Throws<NotLeaderException>(() => host.Raft.Append(1, [Topic("never")]));
            }
        );

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Listeners_wait_while_descriptors_or_memory_are_exhausted(bool isLate) =>
        Simulate(
            async (host, machine) =>
            {
                await host.StartAsync();
                await host.Listener.LeadsAsync();
                await host.Listener.CommittedAsync(host.Raft.Append(1, [Topic("a")]));
                await host.Raft.CreateSnapshotAsync(new OffsetAndEpoch(4, 1), 0, [Topic("a")]);
                machine.Host.Disk.Faults.Rule = static operation => operation.Kind == DiskOperationKind.Read ? DiskFailure.Exhausted : null;
                machine.Host.Disk.Faults.Opening = static _ => DiskFailure.Exhausted;
                RecordingListener listener = isLate ? new RecordingListener() : host.Listener;
                if (isLate)
                    host.Raft.Register(listener);
                long last = host.Raft.Append(1, [Topic("b")]);
                await machine.Scheduler.Delay(TimeSpan.FromSeconds(5));
                Assert.True(listener.NextOffset <= last);
                Assert.False(host.Raft.Completion.IsCompleted);
                machine.Host.Disk.Faults.Clear();
                await listener.CommittedAsync(last);
                await host.StopAsync();
            }
        );

    [Fact]
    public void A_voter_set_with_other_nodes_is_refused() =>
        Simulate(
            async (host, machine) =>
            {
                IReadOnlyList<InitialController> two = InitialController.ParseList(
                    "1@a:1:JEXY6aqzQY-32P5TStzaFg,2@b:2:MvDxzVmcRsaTz33bUuRU6A"
                );
                await new StorageFormatter(machine.Files, machine.Scheduler).FormatAsync(
                    host.Format with
                    {
                        Quorum = InitialQuorum.InitialControllers,
                        InitialControllers = two,
                    }
                );
                await Assert.ThrowsAsync<UnsupportedQuorumException>(host.StartAsync);
            }
        );

    [Fact]
    public void The_quorum_state_has_kafkas_format() =>
        Simulate(
            async (host, machine) =>
            {
                await host.StartAsync();
                using IFile file = machine.Files.Open(Path.Join(host.MetadataFolder, "quorum-state"), FileOpen.Read);
                byte[] bytes = new byte[file.Length];
                file.Read(0, bytes);
                Assert.Equal(
                    """{"leaderId":1,"leaderEpoch":1,"votedId":-1,"votedDirectoryId":"AAAAAAAAAAAAAAAAAAAAAA","data_version":1}""",
                    System.Text.Encoding.UTF8.GetString(bytes)
                );
                await host.StopAsync();
            }
        );

    [Fact]
    public void The_replica_does_not_need_the_threads_that_reads_from_a_hanging_disk_hold()
    {
        using var world = new SimulatedWorld(1);
        var scheduler = new BusyScheduler(world.Driver.Scheduler);
        world.Run(async () =>
        {
            var host = new QuorumHost(world.Driver.Files, scheduler, "/data");
            await host.StartAsync();
            await host.Listener.LeadsAsync();
            scheduler.IsBusy = true;
            host.Raft.Resign(1);
            await host.Listener.CommittedAsync(3);
            Assert.Equal((2, 1), (host.Raft.Status.Epoch, host.Raft.Status.LeaderId));
            await host.Raft.CreateSnapshotAsync(new OffsetAndEpoch(4, 2), 0, []);
            await host.StopAsync();
        });
    }

    /// <summary>Has no free thread for blocking work, except for that of a device.</summary>
    private sealed class BusyScheduler(IScheduler inner) : IScheduler
    {
        public bool IsBusy { get; set; }

        public TimeProvider Time => inner.Time;

        public void FillRandom(Span<byte> target) => inner.FillRandom(target);

        public Task Start(string name, Func<Task> loop) => inner.Start(name, loop);

        public Task RunBlocking(Action work) => IsBusy ? new TaskCompletionSource().Task : inner.RunBlocking(work);

        public Task RunBlockingOn(string device, Action work) => inner.RunBlocking(work);

        public Task Delay(TimeSpan delay, CancellationToken cancellation = default) => inner.Delay(delay, cancellation);
    }
}
