using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Client.Security;
using Moldau.Operations.Balancing;
using Moldau.Operations.Diagnosing;
using Moldau.Operations.Health;
using Moldau.Processes;
using Moldau.Protocol;
using Moldau.Testing;
using Moldau.Web.Visitors;
using static Moldau.Cli.Fixtures.Diagnosing.Application;
using static Moldau.Cli.Fixtures.Diagnosing.Visit;

namespace Moldau.Operations.Tests.Diagnosing;

/// <summary>Causes incidents of brokers, disks and settings.</summary>
public sealed class NodeDiagnosisTests
{
    [Fact]
    public async Task A_healthy_cluster_under_load_gets_no_finding()
    {
        await using TestKafka kafka = await TestKafka.StartAsync(3);
        await kafka.CreateTopicAsync("orders", 6);
        string bootstrap = kafka.BootstrapServers;
        await using Application plain = Writing(
            bootstrap,
            "shop",
            new ProducerOptions { Linger = TimeSpan.FromMilliseconds(50) },
            static async (producer, stop) =>
            {
                for (int i = 0; i < 200; i++)
                    await producer.EnqueueAsync(new ProducerRecord("orders", Noise(8), Noise(100)), stop);
                await Task.Delay(100, stop);
            }
        );
        await using Application transactional = Writing(
            bootstrap,
            "checkout",
            new ProducerOptions { TransactionalId = "pay" },
            static async (producer, stop) =>
            {
                await using Transaction transaction = await producer.BeginTransactionAsync(cancellation: stop);
                for (int i = 0; i < 100; i++)
                    await transaction.EnqueueAsync(new ProducerRecord("orders", Noise(8), Noise(100)), stop);
                await Task.Delay(100, stop);
                await transaction.CommitAsync(stop);
            }
        );
        ConsumerOptions options = InGroup("billing") with { AutoCommit = true, IsolationLevel = IsolationLevel.ReadCommitted };
        await using Application first = Reading(bootstrap, "reader", "orders", options, static (_, _, _) => Task.CompletedTask),
            second = Reading(bootstrap, "reader", "orders", options, static (_, _, _) => Task.CompletedTask);
        await UntilAsync(async () =>
            (await kafka.Client.Admin.Groups.OffsetsAsync("billing")).Count(static each => each.Offset > 100) == 6
        );

        // The defaults, but for an age that a busy machine does not reach.
        Diagnosis diagnosis = await ExamineAsync(bootstrap, new DoctorOptions { Behind = TimeSpan.FromMinutes(2) });

        Assert.Empty(diagnosis.Findings);
        Assert.Empty(diagnosis.Gaps);
    }

    [Fact]
    public async Task A_broker_that_is_down_is_named_with_the_topics_of_users_first()
    {
        await using Ward ward = await Ward.StartAsync(2);
        await ward.CreateAsync(
            "orders",
            [
                [1, 2],
                [2, 1],
            ]
        );
        await ward.CreateAsync(
            "clicks",
            [
                [2],
            ]
        );
        await ward.CreateAsync(
            "payments",
            [
                [1, 2],
            ],
            ("min.insync.replicas", "2")
        );
        await ward.Client.Admin.Groups.AlterOffsetsAsync("billing", [new CommittedOffset(new TopicPartition("orders", 0), 0)]);
        await ward.Nodes.StopAsync(2);
        (Finding finding, Diagnosis diagnosis) = await ExpectAsync(
            ward.Bootstrap,
            RuleNames.BrokerDown,
            [
                $"Broker 2 ({ward.AddressOf(2)}) is down. Neither readable nor writable: clicks-0. Refusing writes with acks=all: payments-0. "
                    + "Working with fewer replicas: orders (2 partitions), __consumer_offsets-0.",
            ]
        );
        Assert.Equal(finding, diagnosis.Findings[0]);
        Assert.DoesNotContain("moldau cluster drain 2", CommandsOf(finding));
        Assert.Contains(diagnosis.About(Subject.Topic("clicks")), static each =>
            each.Remedies[0].Text.Contains("are back", StringComparison.Ordinal)
        );
        Assert.DoesNotContain(diagnosis.Findings, static each => each.Rule is RuleNames.PartitionsUnhealthy or RuleNames.BrokerAddress);
    }

    [Theory]
    [InlineData(2, RuleNames.BrokerDown, "is down")]
    [InlineData(1, RuleNames.NoController, "no active controller")]
    public async Task A_node_that_has_just_died_is_not_taken_for_a_wrong_address(int died, string rule, string words)
    {
        await using Ward ward = await Ward.StartAsync(2);
        await ward.CreateAsync(
            "orders",
            [
                [1, 2],
                [2, 1],
            ]
        );
        await ward.Nodes.CrashAsync(died);
        await using ServerAccess access = AccessTo(ward.AddressOf(3 - died), TimeSpan.FromSeconds(died == 1 ? 5 : 30));
        // A node counts as running for 2 s after its last fetch, which a busy leader handles late.
        IReadOnlyList<Finding> findings = (await Doctor.ExamineAsync(access, new() { Interval = TimeSpan.FromSeconds(6) })).Findings;
        Assert.Equal(rule, findings[0].Rule);
        Assert.Contains(words, findings[0].Text, StringComparison.Ordinal);
        Assert.DoesNotContain(findings, static each => each.Rule == RuleNames.BrokerAddress);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task A_broker_with_a_wrong_advertised_address_runs_and_is_not_to_be_started(int nodes)
    {
        int unused = FreePorts.NextPair();
        await using Ward ward = await Ward.StartAsync(nodes, (_, id) =>
            id == nodes ? [$"advertised.listeners=PLAINTEXT://127.0.0.1:{unused}"] : []
        );
        await ward.CreateAsync(
            "orders",
            [
                [nodes],
            ]
        );
        (Finding finding, Diagnosis diagnosis) = await ExpectAsync(
            ward.Bootstrap,
            RuleNames.BrokerAddress,
            [$"Broker {nodes} runs, but its advertised address 127.0.0.1:{unused} is wrong", "orders-0"]
        );
        Assert.Contains("advertised.listeners", Assert.Single(finding.Remedies).Text, StringComparison.Ordinal);
        Assert.DoesNotContain(diagnosis.Findings, static each => each.Rule == RuleNames.BrokerDown);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_broker_that_advertises_the_address_of_another_is_named(bool isKafka)
    {
        await using Ward ward = await Ward.StartAsync(
            2,
            static (ward, id) => id == 2 ? [$"advertised.listeners=PLAINTEXT://{ward.AddressOf(1)}"] : [],
            isKafka
        );
        await ExpectAsync(ward.Bootstrap, RuleNames.BrokerAddress, ["Broker 2 runs, but", "does not lead to node 2"]);
    }

    [Fact]
    public async Task A_broker_that_only_the_other_brokers_cannot_reach_is_named()
    {
        int[] ports = [FreePorts.NextPair(), FreePorts.NextPair(), FreePorts.NextPair()];
        await using Ward ward = await Ward.StartAsync(3, (ward, id) =>
            [
                $"listeners=PLAINTEXT://{ward.AddressOf(id)},BROKERS://127.0.0.1:{ports[id - 1]}{(id == 1 ? $",CONTROLLER://{ward.Controller}" : "")}",
                $"advertised.listeners=PLAINTEXT://{ward.AddressOf(id)},BROKERS://127.0.0.1:{ports[id - 1] + (id == 2 ? 1 : 0)}",
                "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,BROKERS:PLAINTEXT",
                "inter.broker.listener.name=BROKERS",
                "replica.lag.time.max.ms=2000",
            ]
        );
        await ward.CreateAsync(
            "orders",
            [
                [2, 1, 3],
            ]
        );
        await ExpectAsync(ward.Bootstrap, RuleNames.BrokerAddress, ["Broker 2 runs, but brokers 1, 3 do not copy", "orders"]);
    }

    [Fact]
    public async Task A_consumer_without_a_coordinator_is_told_of_the_replicas_of_the_internal_topic()
    {
        await using Ward ward = await Ward.StartAsync(1, static (_, _) => ["offsets.topic.replication.factor=3"]);
        await ward.CreateAsync(
            "orders",
            [
                [1],
            ]
        );
        await using Application reader = Reading(ward.Bootstrap, "reader", "orders", InGroup("billing"), static (_, _, _) =>
            Task.CompletedTask
        );
        (Finding finding, _) = await ExpectAsync(ward.Bootstrap, RuleNames.ClientErrors, ["Client reader", "COORDINATOR_NOT_AVAILABLE"]);
        Assert.Contains("1 broker, and offsets.topic.replication.factor", finding.Remedies[0].Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_client_with_a_wrong_password_is_named()
    {
        int port = FreePorts.NextPair();
        await using Ward ward = await Ward.StartAsync(1, (ward, _) =>
            [
                $"listeners=PLAINTEXT://{ward.AddressOf(1)},CONTROLLER://{ward.Controller},USERS://127.0.0.1:{port}",
                "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,USERS:SASL_PLAINTEXT",
                "sasl.enabled.mechanisms=SCRAM-SHA-256",
            ]
        );
        var login = new SaslOptions
        {
            Mechanism = "SCRAM-SHA-256",
            UserName = "dora",
            Password = "wrong",
        };
        await using KafkaClient till = KafkaClient.Create(
            ClientOptions.For($"127.0.0.1:{port}") with
            {
                ClientId = "till",
                Security = new ClientSecurity { Protocol = SecurityProtocol.SaslPlaintext, Sasl = login },
            }
        );
        await Assert.ThrowsAnyAsync<KafkaException>(() => till.Admin.Topics.ListAsync(Cancellation));
        await ExpectAsync(ward.Bootstrap, RuleNames.ClientErrors, ["Client till (127.0.0.1) cannot log in"]);
    }

    [Fact]
    public async Task A_slow_disk_is_named_with_the_topics_that_wait_for_it()
    {
        await using Ward ward = await Ward.StartAsync(2);
        await ward.CreateAsync(
            "orders",
            [
                [1, 2],
            ]
        );
        await ward.CreateAsync(
            "elsewhere",
            [
                [1],
            ]
        );
        ward.Disks[1].FlushTime = TimeSpan.FromMilliseconds(150);
        await using Application shop = Writing(ward.Bootstrap, "shop", new ProducerOptions(), static (producer, stop) =>
            producer.ProduceAsync(new ProducerRecord("orders", Noise(10)), stop)
        );
        (_, Diagnosis diagnosis) = await ExpectAsync(
            ward.Bootstrap,
            RuleNames.DiskSlow,
            ["The disk of broker 2 is slow", "wait for it: orders-0."]
        );
        Assert.Empty(diagnosis.About(Subject.Broker(1)));
    }

    [Fact]
    [Trait("category", "full")]
    public async Task A_demoted_directory_is_named_beside_its_peers_and_does_not_stop_balancing()
    {
        await using Ward ward = await Ward.StartAsync(3);
        await ward.CreateAsync(
            "orders",
            [
                [3, 1, 2],
            ]
        );
        ward.Disks[2].FlushTime = TimeSpan.FromMilliseconds(400);
        await using Application shop = Writing(ward.Bootstrap, "shop", new ProducerOptions(), static async (producer, stop) =>
        {
            await producer.ProduceAsync(new ProducerRecord("orders", Noise(10)), stop);
            await Task.Delay(100, stop);
        });

        (_, Diagnosis diagnosis) = await ExpectAsync(
            ward.Bootstrap,
            RuleNames.BrokerDemoted,
            [
                $"Log directory {ward.DataFolderOf(3)} of broker 3 is demoted",
                "ms here",
                "ms on broker 1",
                "Working with fewer replicas: orders-0.",
            ]
        );

        Assert.DoesNotContain(diagnosis.Findings, static each => each.Rule is RuleNames.PartitionsUnhealthy or RuleNames.LoadUneven);
        await using ServerAccess access = AccessTo(ward.Bootstrap, TimeSpan.FromSeconds(30));
        ClusterStatus status = await ClusterStatus.ReadAsync(access);
        Assert.Empty(status.Faults);
        Assert.Contains("1 partition under-replicated by a demotion", status.Problems);
        Assert.Equal(BrokerUse.Avoided, status.View.ToPlan().Single(static each => each.Id == 3).Use);
    }

    [Fact]
    public async Task A_volume_that_fills_is_named_with_its_largest_topics_before_internal_ones()
    {
        await using Ward ward = await Ward.StartAsync(1);
        await ward.CreateAsync(
            "small",
            [
                [1],
            ]
        );
        await ward.CreateAsync(
            "large",
            [
                [1],
            ]
        );
        await WriteAsync(ward.Client, 10, static _ => new ProducerRecord("large", Noise(1000)));
        await ward.Client.Admin.Groups.AlterOffsetsAsync("billing", [new CommittedOffset(new TopicPartition("large", 0), 10)]);
        ward.Disks[0].Free = AilingDisk.Size / 10;
        (Finding finding, _) = await ExpectAsync(ward.Bootstrap, RuleNames.DiskFilling, ["on broker 1 has", "% left"]);
        Assert.Matches(@"It has large \(.*\), small \(0 bytes\), __consumer_offsets", finding.Text);
    }

    [Fact]
    public async Task A_full_volume_is_named()
    {
        await using TestKafka kafka = await TestKafka.StartAsync();
        await kafka.ProduceAsync("orders", null, "an order");
        kafka.SetDiskFull(1);
        await ExpectAsync(kafka.BootstrapServers, RuleNames.DiskFull, ["on broker 1 is full", "orders"]);
    }

    [Fact]
    [Trait("category", "full")]
    public async Task Records_that_a_full_volume_refuses_are_explained()
    {
        await using TestKafka kafka = await TestKafka.StartAsync();
        await kafka.ProduceAsync("orders", null, "an order");
        kafka.SetDiskFull(1);
        await using var producer = new Producer(kafka.Client);
        Task retried = producer.ProduceAsync(new ProducerRecord("orders", Noise(10)));
        await ExpectAsync(kafka.BootstrapServers, RuleNames.RecordsRefused, ["KAFKA_STORAGE_ERROR: ", "is full"]);
        kafka.SetDiskFull(1, false);
        await retried;
    }

    [Fact]
    public async Task An_idle_broker_gets_the_move_that_helps()
    {
        await using Ward ward = await Ward.StartAsync(3);
        await ward.CreateAsync(
            "orders",
            [
                [1, 2],
                [2, 1],
                [1, 2],
            ]
        );
        (Finding finding, _) = await ExpectAsync(
            ward.Bootstrap,
            RuleNames.BrokerIdle,
            ["Broker 3 is idle", "It helps most to move orders-", "to broker 3"]
        );
        Assert.Equal(["moldau cluster rebalance --throttle 50M"], CommandsOf(finding));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Uneven_traffic_gets_the_move_that_helps_although_the_counts_are_even(bool isKafka)
    {
        await using Ward ward = await Ward.StartAsync(2, isKafka: isKafka);
        await ward.CreateAsync(
            "busy",
            [
                [1],
                [1],
            ]
        );
        await ward.CreateAsync(
            "quiet",
            [
                [2],
                [2],
            ]
        );
        await using Application shop = Writing(ward.Bootstrap, "shop", new ProducerOptions(), static async (producer, stop) =>
        {
            for (int partition = 0; partition < 2; partition++)
                await producer.ProduceAsync(new ProducerRecord("busy", Noise(200_000)) { Partition = partition }, stop);
            await Task.Delay(200, stop);
        });
        await ExpectAsync(
            ward.Bootstrap,
            RuleNames.LoadUneven,
            ["broker 1 receives and sends", "It helps most to move busy-", "from broker 1 to broker 2"]
        );
    }

    [Fact]
    public async Task Settings_that_lose_data_or_availability_are_named_for_each_topic()
    {
        await using Ward ward = await Ward.StartAsync(3, static (_, id) => [$"broker.rack={(id < 3 ? "east" : "west")}"]);
        await ward.CreateAsync(
            "single",
            [
                [3],
            ]
        );
        await ward.CreateAsync(
            "strict",
            [
                [1, 2, 3],
            ],
            ("min.insync.replicas", "3")
        );
        await ward.CreateAsync(
            "crowded",
            [
                [1, 3],
                [2, 1],
            ]
        );
        await ward.CreateAsync(
            "unclean",
            [
                [3, 2],
            ],
            ("unclean.leader.election.enable", "true")
        );
        await ward.CreateAsync(
            "sound",
            [
                [2, 3, 1],
            ],
            ("min.insync.replicas", "2")
        );
        (_, Diagnosis diagnosis) = await ExpectAsync(
            ward.Bootstrap,
            RuleNames.OneRack,
            ["All replicas of crowded-1 are in one rack (east)"]
        );
        Finding[] found = [.. diagnosis.Findings.Where(static each => each.Subject.Kind == SubjectKind.Topic)];
        Assert.Equal(
            [
                ("crowded", RuleNames.OneRack),
                ("single", RuleNames.OneReplica),
                ("strict", RuleNames.MinIsr),
                ("unclean", RuleNames.UncleanElection),
            ],
            found.Select(static each => (each.Subject.Name, each.Rule))
        );
        Assert.Equal("moldau topic alter single --replication-factor 3", CommandsOf(found[1])[0]);
        Assert.Equal("moldau topic alter strict --config min.insync.replicas=2", CommandsOf(found[2])[0]);
    }

    [Fact]
    public async Task Without_the_reports_of_Moldau_groups_and_keys_are_still_examined_and_the_rest_is_named()
    {
        await using Ward ward = await Ward.StartAsync(1, isKafka: true);
        await ward.CreateAsync(
            "orders",
            [
                [1],
                [1],
                [1],
            ]
        );
        await WriteAsync(ward.Client, 300, static _ => new ProducerRecord("orders", Bytes("guest"), Noise(10))
        {
            Partition = 0,
            Timestamp = DateTimeOffset.UtcNow.AddMinutes(-1),
        });
        await ward.Client.Admin.Groups.AlterOffsetsAsync("billing", [new CommittedOffset(new TopicPartition("orders", 0), 7)]);
        await using Application stuck = Reading(ward.Bootstrap, "reader", "orders", InGroup("billing"), static (_, _, _) =>
            Task.CompletedTask
        );
        (_, Diagnosis diagnosis) = await ExpectAsync(ward.Bootstrap, RuleNames.GroupStuck, ["stuck at offset 7 of orders-0"]);
        Assert.Contains(diagnosis.Findings, static each => each.Text.Contains("the key 'guest'", StringComparison.Ordinal));
        Assert.Contains("Apache Kafka", Assert.Single(diagnosis.Gaps).Why, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Without_the_reports_of_Moldau_a_member_that_keeps_leaving_is_seen_by_watching()
    {
        await using Ward ward = await Ward.StartAsync(1, isKafka: true);
        await ward.CreateAsync(
            "orders",
            [
                [1],
            ]
        );
        await WriteAsync(ward.Client, 10, static _ => Old("orders"));
        await ward.Client.Admin.Groups.AlterOffsetsAsync("billing", [new CommittedOffset(new TopicPartition("orders", 0), 0)]);
        ConsumerOptions options = InGroup("billing") with { PollIntervalMax = TimeSpan.FromSeconds(1) };
        await using Application late = Reading(ward.Bootstrap, "sluggish", "orders", options, static (_, records, stop) =>
            Task.Delay(records.Count > 0 ? 1500 : 0, stop)
        );
        await ExpectAsync(
            ward.Bootstrap,
            RuleNames.GroupRebalancing,
            ["member sluggish (127.0.0.1) keeps leaving"],
            Quick with
            {
                Watch = TimeSpan.FromSeconds(5),
            }
        );
    }
}
