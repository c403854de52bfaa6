using System.Net;
using System.Net.Sockets;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Producing;
using Moldau.Client.Security;
using Moldau.Operations.Diagnosing;
using Moldau.Processes;
using Moldau.Protocol;
using Moldau.Security;
using Moldau.Testing;
using Moldau.Web.Visitors;
using static Moldau.Cli.Fixtures.Diagnosing.Application;
using static Moldau.Cli.Fixtures.Diagnosing.Visit;

namespace Moldau.Operations.Tests.Diagnosing;

/// <summary>Lets resources run out, background work stall and nodes disagree.</summary>
public sealed class OutlookDiagnosisTests(MoldauCli cli)
{
    private const string Topic = "orders";

    private static readonly int[][] OnFirst =
    [
        [1],
    ];

    [Fact]
    public async Task File_descriptors_that_run_out_are_named_with_the_address_that_leaks_connections()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "needs ulimit");
        string limited = cli.PathOf(MoldauCli.NewName("limited"));
        await File.WriteAllTextAsync(limited, $"#!/bin/sh\nulimit -n 512\nexec '{MoldauCli.Executable}' \"$@\"\n", Cancellation);
        if (!OperatingSystem.IsWindows())
            File.SetUnixFileMode(limited, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        var setup = new NodeSetup(cli.PathOf(MoldauCli.NewName("crowded")), FreePorts.NextPair());
        await using NodeProcess node = await NodeProcess.StartedAsync(new MoldauProgram(limited), setup, Cancellation);
        Assert.Empty(MachineDisk.LeaveOut(await ExamineAsync(setup.Bootstrap)));

        var leaked = new List<TcpClient>();
        try
        {
            // The node needs an unknown number for itself.
            await UntilAsync(async () =>
            {
                for (int i = 0; i < 50; i++)
                {
                    leaked.Add(new TcpClient());
                    await leaked[^1].ConnectAsync(node.EndPoint, Cancellation);
                }

                return (await ExamineAsync(setup.Bootstrap)).Findings.Any(static each => each.Rule == RuleNames.ResourceLow);
            });
            (Finding finding, _) = await ExpectAsync(
                setup.Bootstrap,
                RuleNames.ResourceLow,
                ["file descriptors", "largest holder is 127.0.0.1"]
            );
            Assert.Contains("ulimit -n", finding.Remedies[0].Text, StringComparison.Ordinal);
        }
        finally
        {
            leaked.ForEach(static each => each.Dispose());
        }
    }

    [Fact]
    public async Task Leaked_clients_are_named_with_their_connections_and_producer_ids()
    {
        await using TestKafka kafka = await TestKafka.StartAsync();
        await kafka.CreateTopicAsync(Topic);
        KafkaClient[] leaked = [.. Enumerable.Range(1, 110).Select(i => ClientOf(kafka.BootstrapServers, $"producer-{i}"))];
        try
        {
            await Task.WhenAll(leaked.Select(static client => WriteAsync(client, 1, static _ => new ProducerRecord(Topic, Noise(10)))));
            await ExpectAsync(
                kafka.BootstrapServers,
                RuleNames.ResourceLeak,
                ["Address 127.0.0.1 leaks connections", "by client producer-"]
            );
            await ExpectAsync(
                kafka.BootstrapServers,
                RuleNames.ResourceLeak,
                ["Client producer-", "leaks producer ids: it has", "for 110 records to orders"]
            );
        }
        finally
        {
            foreach (KafkaClient client in leaked)
                await client.DisposeAsync();
        }
    }

    [Fact]
    public async Task A_throttled_move_is_named_with_its_rate_and_the_time_that_it_takes()
    {
        await using Ward ward = await Ward.StartAsync(2);
        await ward.CreateAsync(
            Topic,
            OnFirst,
            ("leader.replication.throttled.replicas", "*"),
            ("follower.replication.throttled.replicas", "*")
        );
        await WriteAsync(ward.Client, 40, static _ => new ProducerRecord(Topic, Noise(100_000)));
        await SetAsync(ward, 1, "leader.replication.throttled.rate", "100");
        await SetAsync(ward, 2, "follower.replication.throttled.rate", "100");
        await ExpectAsync(ward.Bootstrap, RuleNames.ThrottleLeft, ["orders", "throttled.rate=100"]);

        await ward.Client.Admin.Replicas.ReassignAsync(new Dictionary<TopicPartition, IReadOnlyList<int>?> { [new(Topic, 0)] = [1, 2] });
        (Finding finding, _) = await ExpectAsync(
            ward.Bootstrap,
            RuleNames.MoveSlow,
            ["orders-0 to broker 2 is throttled to 100 bytes/s", "the remaining"]
        );
        Assert.Contains("moldau config set broker leader.replication.throttled.rate=52428800 --name 1", CommandsOf(finding));
    }

    [Fact]
    public async Task Retention_that_a_future_timestamp_blocks_is_named()
    {
        await using TestKafka kafka = await TestKafka.StartAsync();
        await kafka.CreateTopicAsync(Topic, 1, new Dictionary<string, string> { ["message.timestamp.after.max.ms"] = $"{long.MaxValue}" });
        await kafka.ProduceAsync(new ProducerRecord(Topic, Noise(10)) { Timestamp = DateTimeOffset.UtcNow.AddYears(10) });
        await kafka.AdvanceAsync(TimeSpan.FromMinutes(20));
        (Finding finding, Diagnosis diagnosis) = await ExpectAsync(
            kafka.BootstrapServers,
            RuleNames.WorkStalled,
            ["Retention is blocked in orders-0", "in the future"]
        );
        Assert.Contains("moldau topic alter orders --config message.timestamp.after.max.ms=60000", CommandsOf(finding));
        Assert.Equal([finding], diagnosis.Findings);
    }

    [Fact]
    public async Task A_cleaner_that_is_turned_off_is_named()
    {
        await using Ward ward = await Ward.StartAsync(1, static (_, _) => ["log.cleaner.enable=false"]);
        await ward.CreateAsync(Topic, OnFirst, ("cleanup.policy", "compact"));
        await WriteAsync(ward.Client, 1, static _ => new ProducerRecord(Topic, Bytes("key"), Noise(10)));
        await ExpectAsync(ward.Bootstrap, RuleNames.WorkStalled, ["Compaction never runs in orders-0", "log.cleaner.enable=false"]);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Brokers_with_another_retention_are_named_but_not_those_with_the_same_in_another_unit(bool isKafka)
    {
        string[] retention = ["log.retention.hours=168", "log.retention.ms=604800000", "log.retention.hours=1"];
        await using Ward ward = await Ward.StartAsync(3, (_, id) => [retention[id - 1], $"num.network.threads={id}"], isKafka);
        (Finding finding, Diagnosis diagnosis) = await ExpectAsync(
            ward.Bootstrap,
            RuleNames.SettingsDiffer,
            ["Broker 3 has log.retention.ms=3600000, but broker 1 has 604800000"]
        );
        Assert.Equal([finding], diagnosis.Findings);
        Assert.Equal(Severity.Warning, finding.Severity);
    }

    [Fact]
    public async Task A_missing_listener_a_retention_that_is_overridden_and_any_other_difference_are_named()
    {
        int[] ports = [FreePorts.NextPair(), FreePorts.NextPair()];
        await using Ward ward = await Ward.StartAsync(3, (ward, id) =>
            [
                "log.retention.hours=1",
                "log.retention.ms=-1",
                "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,OUTSIDE:PLAINTEXT",
                id == 3
                    ? "replica.fetch.max.bytes=4096"
                    : $"listeners=PLAINTEXT://{ward.AddressOf(id)},OUTSIDE://127.0.0.1:{ports[id - 1]}{(id == 1 ? $",CONTROLLER://{ward.Controller}" : "")}",
            ]
        );
        (_, Diagnosis diagnosis) = await ExpectAsync(ward.Bootstrap, RuleNames.SettingsDiffer, ["Broker 3 lacks the listener OUTSIDE"]);
        Assert.Equal(3, diagnosis.Findings.Count);
        await ExpectAsync(ward.Bootstrap, RuleNames.SettingsDiffer, ["Broker 3 has replica.fetch.max.bytes=4096, but broker 1"]);
        await ExpectAsync(ward.Bootstrap, RuleNames.SettingIneffective, ["log.retention.hours=1, without effect: log.retention.ms=-1"]);
    }

    [Fact]
    public async Task An_unclean_election_is_named_while_the_former_leader_is_still_down()
    {
        await using Ward ward = await Ward.StartAsync(3);
        await ward.CreateAsync(
            Topic,
            [
                [2, 3],
            ],
            ("unclean.leader.election.enable", "true")
        );
        await ward.Nodes.StopAsync(3);
        await WriteAsync(ward.Client, 10, static _ => new ProducerRecord(Topic, Noise(10)));
        await ward.Nodes.StopAsync(2);
        await ward.Nodes.StartAsync(3, Cancellation);
        await ExpectAsync(ward.Bootstrap, RuleNames.RecordsDropped, ["broker 3 lacked", "leader of orders-0 in an unclean election"]);
    }

    [Fact]
    public async Task A_delegation_token_that_expires_soon_is_named_with_the_clients_of_its_owner()
    {
        int port = FreePorts.NextPair();
        await using Ward ward = await Ward.StartAsync(1, (ward, _) =>
            [
                $"listeners=PLAINTEXT://{ward.AddressOf(1)},CONTROLLER://{ward.Controller},USERS://127.0.0.1:{port}",
                "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,USERS:SASL_PLAINTEXT",
                "sasl.enabled.mechanisms=PLAIN",
                "listener.name.users.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required user_dora=\"pw\";",
                "delegation.token.secret.key=a secret of the cluster",
            ]
        );
        var login = new SaslOptions
        {
            Mechanism = "PLAIN",
            UserName = "dora",
            Password = "pw",
        };
        ClientOptions options = ClientOptions.For($"127.0.0.1:{port}") with
        {
            ClientId = "job",
            Security = new ClientSecurity { Protocol = SecurityProtocol.SaslPlaintext, Sasl = login },
        };
        await using var cluster = new ServerAccess(options, TimeProvider.System, Cancellation);
        await cluster.Admin.DelegationTokens.CreateAsync(cancellation: Cancellation);
        DelegationToken brief = await cluster.Admin.DelegationTokens.CreateAsync(
            lifetime: TimeSpan.FromMinutes(30),
            cancellation: Cancellation
        );
        await ward.SettleAsync();

        Finding finding = Assert.Single((await Doctor.ExamineAsync(cluster, Quick)).Findings);
        Assert.Equal((RuleNames.TokenExpires, Severity.Warning), (finding.Rule, finding.Severity));
        Assert.StartsWith($"Delegation token {brief.Id} of User:dora expires in", finding.Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Brokers_with_other_backup_settings_are_named()
    {
        await using Ward ward = await Ward.StartAsync(3, static (_, id) =>
            [Ward.WithStore, "moldau.backup.enable=true", .. id == 2 ? ["moldau.backup.age.ms=7200000"] : Array.Empty<string>()]
        );
        (Finding finding, _) = await ExpectAsync(ward.Bootstrap, RuleNames.SettingsDiffer, ["Broker 2", "moldau.backup.age.ms"]);
        Assert.Equal(Severity.Warning, finding.Severity);
    }

    [Fact]
    public async Task A_refusal_names_the_user_and_the_resource_and_has_the_command_that_allows_it()
    {
        int port = FreePorts.NextPair();
        await using Ward ward = await Ward.StartAsync(1, (ward, _) =>
            [
                "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                "super.users=User:ANONYMOUS",
                $"listeners=PLAINTEXT://{ward.AddressOf(1)},CONTROLLER://{ward.Controller},GUESTS://127.0.0.1:{port}",
                "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,GUESTS:PLAINTEXT",
                "listener.name.guests.moldau.anonymous.principal=User:guest",
            ]
        );
        await ward.CreateAsync(Topic, OnFirst);
        await ward.Client.Admin.Acls.CreateAsync([new AclEntry(ResourceType.Topic, Topic, "User:guest", AclOperation.Read)]);
        await ward.SettleAsync();
        await using KafkaClient guest = ClientOf($"127.0.0.1:{port}", "shop");
        await using var producer = new Producer(guest, new ProducerOptions { Idempotence = false });
        await Assert.ThrowsAnyAsync<KafkaException>(() => producer.ProduceAsync(new ProducerRecord(Topic, Noise(10))));
        await Assert.ThrowsAnyAsync<KafkaException>(() =>
            guest.Admin.Groups.AlterOffsetsAsync("billing", [new CommittedOffset(new(Topic, 0), 0)])
        );

        await ExpectAsync(ward.Bootstrap, RuleNames.RecordsRefused, ["User guest lacks write on topic:orders"]);
        (Finding finding, _) = await ExpectAsync(ward.Bootstrap, RuleNames.ClientErrors, ["User guest lacks", "on group:billing"]);
        Assert.Matches("^moldau acl add guest [a-z]+ group:billing$", CommandsOf(finding)[0]);
    }

    [Fact]
    public async Task A_client_that_speaks_TLS_to_a_plaintext_listener_is_named()
    {
        await using TestKafka kafka = await TestKafka.StartAsync();
        using var client = new TcpClient();
        await client.ConnectAsync(IPEndPoint.Parse(kafka.BootstrapServers), Cancellation);
        await client.GetStream().WriteAsync(new byte[] { 0x16, 3, 1, 2, 0, 1, 0, 1, 0xFC, 3, 3, 0 }, Cancellation);
        (Finding finding, _) = await ExpectAsync(kafka.BootstrapServers, RuleNames.ClientErrors, ["A connection from 127.0.0.1", "TLS"]);
        Assert.Equal(Severity.Notice, finding.Severity);
    }

    private static async Task SetAsync(Ward ward, int broker, string key, string value)
    {
        await ward.Client.Admin.Configs.AlterAsync(
            new ConfigResource(ConfigResourceType.Broker, $"{broker}"),
            [new ConfigChange(key, ConfigOperation.Set, value)],
            cancellation: Cancellation
        );
        await ward.SettleAsync();
    }
}
