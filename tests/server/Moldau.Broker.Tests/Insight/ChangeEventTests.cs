using Moldau.Broker.Requests.Pipeline;
using Moldau.Broker.Tests.Coordination;
using Moldau.Broker.Tests.Handlers.Permissions;
using Moldau.Broker.Tests.Node;
using Moldau.Broker.Tests.Quotas;
using Moldau.Broker.Tests.Sharing;
using Moldau.Insight;
using Moldau.Protocol.Messages;
using Moldau.Security;

namespace Moldau.Broker.Tests.Insight;

/// <summary>Tests the events for changes of brokers, ACLs, users, quotas and offsets.</summary>
public sealed class ChangeEventTests
{
    private static readonly (ResourceType, string, AclOperation) Describe = (
        ResourceType.Cluster,
        Access.ClusterName,
        AclOperation.Describe
    );

    [Fact]
    public void Changes_of_ACLs_name_the_entries_and_who_made_them() =>
        GuardedNode.Run(async node =>
        {
            await node.Client.AskAsync(new CreateAclsRequest { Creations = [Acl("User:intruder")] }, 3);
            await node.Admin.AskAsync(new CreateAclsRequest { Creations = [Acl("User:alice"), Acl("no principal"), Acl("Role:ops")] }, 3);
            await node.PermitAsync();

            ClusterEvent[] events = [.. node.World.Node.Context.Events.Read().Where(static each => !each.Is(EventCatalog.AccessRefused))];
            Assert.Equal(["acl-created Role:ops", "acl-created alice", "acl-deleted Role:ops", "acl-deleted alice"], Sorted(events));
            Assert.All(events, static each =>
                Assert.Equal(
                    ("admin", "Allow Read on Topic pay-* from 10.0.0.7"),
                    (each.Text(EventField.User), each.Text(EventField.Change))
                )
            );
        });

    [Fact]
    public void A_huge_request_makes_a_bounded_number_of_short_events() =>
        GuardedNode.Run(async node =>
        {
            var request = new CreateAclsRequest();
            request.Creations.AddRange(Enumerable.Range(0, 1000).Select(static i => Acl("User:alice", $"{new string('t', 100)}{i}")));
            request.Creations.AddRange(Enumerable.Range(0, 1000).Select(static i => Acl($"User:u{i}")));
            await node.Admin.AskAsync(request, 3);

            IReadOnlyList<ClusterEvent> events = node.World.Node.Context.Events.Read();
            Assert.Equal(AccessEvents.SubjectsPerRequest + 1, events.Count);
            Assert.EndsWith(" and 998 more", events[0].Message, StringComparison.Ordinal);
            Assert.Equal("(901 more)", events[^1].Subject);
        });

    [Fact]
    public void Changes_of_users_and_quotas_are_events_unless_they_fail_or_are_only_validated() =>
        NodeWorld.Run(async world =>
        {
            RawClient client = await world.ConnectAsync();
            await client.AskAsync(Password("alice"), 0);
            await client.AskAsync(
                new AlterUserScramCredentialsRequest
                {
                    Deletions = [new() { Name = "alice", Mechanism = 1 }, new() { Name = "nobody", Mechanism = 1 }],
                },
                0
            );
            await client.AskAsync(Quota("producer_byte_rate", 1, validateOnly: true), 1);
            await client.AskAsync(Quota("unknown", 1, validateOnly: false), 1);
            await client.AskAsync(Quota("request_percentage", 12.5, validateOnly: false), 1);

            Assert.Equal(
                ["user-changed alice SCRAM-SHA-256", "user-deleted alice SCRAM-SHA-256", "quota-changed alice request_percentage=12.5"],
                (await world.ReportAsync()).Events.Select(static each => $"{each.Kind} {each.Subject} {each.Text(EventField.Change)}")
            );
            Assert.Equal(
                "user alice, client-id (default)",
                Assert.Single(await world.EventsAsync(EventCatalog.QuotaChanged)).Text(EventField.Entity)
            );
        });

    [Theory]
    [InlineData(ResourceType.Topic, "other", "")]
    [InlineData(ResourceType.Topic, "orders", "topic-changed")]
    [InlineData(ResourceType.Group, "billing", "group-changed")]
    [InlineData(ResourceType.Cluster, Access.ClusterName, "broker-changed quota-changed")]
    public void The_values_of_quotas_and_configs_need_DescribeConfigs_on_their_resource(ResourceType type, string name, string shown) =>
        GuardedNode.Run(async node =>
        {
            await node.World.CreateTopicAsync("orders");
            await node.Admin.AskAsync(Quota("producer_byte_rate", 54321, validateOnly: false), 1);
            await node.Admin.AskAsync(Config(2, "orders", ("retention.ms", "54321")), 1);
            await node.Admin.AskAsync(Config(4, "", ("log.retention.ms", "54321")), 1);
            await node.Admin.AskAsync(Config(32, "billing", ("consumer.session.timeout.ms", "54321")), 1);

            await node.PermitAsync(Describe, (type, name, AclOperation.DescribeConfigs));
            IReadOnlyList<ClusterEvent> events = (await node.World.ReportAsync()).Events;
            Assert.Equal(4, events.Count(static each => each.Kind.EndsWith("-changed", StringComparison.Ordinal)));
            Assert.Equal(shown, string.Join(' ', events.Where(Tells).Select(static each => each.Kind).Order(StringComparer.Ordinal)));
            Assert.Empty(await node.World.EventsAsync(EventCatalog.AccessRefused));
        });

    [Fact]
    public void Describe_on_the_cluster_shows_who_changed_a_topic_and_how_its_partitions_changed() =>
        GuardedNode.Run(async node =>
        {
            await node.World.CreateTopicAsync("t");
            var replaced = new AlterConfigsRequest.AlterConfigsResource { ResourceType = 2, ResourceName = "t" };
            replaced.Configs.Add(new() { Name = "retention.ms", Value = "54321" });
            await node.Admin.AskAsync(new AlterConfigsRequest { Resources = [replaced] }, 2);
            var grown = new CreatePartitionsRequest.CreatePartitionsTopic
            {
                Name = "t",
                Count = 3,
                Assignments = null,
            };
            await node.Admin.AskAsync(new CreatePartitionsRequest { TimeoutMs = 5000, Topics = [grown] }, 3);
            await node.Admin.AskAsync(
                new AlterPartitionReassignmentsRequest { Topics = [new() { Name = "t", Partitions = [new() { Replicas = [1] }] }] },
                0
            );

            await node.PermitAsync(Describe);
            ClusterEvent[] events = await node.World.EventsAsync(EventCatalog.TopicChanged);
            Assert.All(events, static each => Assert.Equal(("t", "admin"), (each.Subject, each.Text(EventField.User))));
            Assert.Equal(
                ["[hidden without DescribeConfigs on the topic]", "partitions: 3", "moves of partitions: 0 to brokers 1"],
                events.Select(static each => each.Text(EventField.Change))
            );
        });

    [Fact]
    public void The_quota_that_has_throttled_a_client_needs_DescribeConfigs_on_the_cluster() =>
        GuardedNode.Run(async node =>
        {
            await node.World.CreateTopicAsync("t");
            await ClientQuotaTests.SetAsync(node.Admin, "producer_byte_rate", 5432, ("user", "admin"));
            await node.World.Scheduler.Delay(TimeSpan.FromSeconds(1));
            await node.Admin.AskAsync(Batches.Produce("t", 0, Batches.Of(node.World.Now(), new string('x', 60_000))), 9);

            await node.PermitAsync(Describe);
            (ClusterEvent throttled, Throttling throttle) = await ReadAsync();
            Assert.DoesNotContain("5432", string.Join(' ', throttled.Fields.Values.Append(throttled.Message)), StringComparison.Ordinal);
            Assert.Equal(("producer_byte_rate", null), (throttle.Quota, throttle.Limit));

            await node.PermitAsync(Describe, (ResourceType.Cluster, Access.ClusterName, AclOperation.DescribeConfigs));
            (throttled, throttle) = await ReadAsync();
            Assert.Equal(("5432", 5432), (throttled.Text(EventField.Limit), throttle.Limit));

            async Task<(ClusterEvent, Throttling)> ReadAsync()
            {
                NodeReport report = await node.World.ReportAsync();
                return (
                    Assert.Single(report.Events, static each => each.Is(EventCatalog.ClientThrottled)),
                    Assert.Single(report.Clients.SelectMany(static client => client.Throttles))
                );
            }
        });

    [Theory]
    [InlineData("records-discarded", EventField.Setting, "share.delivery.count.limit", ResourceType.Group)]
    [InlineData("member-removed", EventField.Setting, "group.consumer.session.timeout.ms", ResourceType.Group)]
    [InlineData("offsets-expired", EventField.Setting, "offsets.retention.minutes", ResourceType.Cluster)]
    [InlineData("member-refused", EventField.Error, "GROUP_MAX_SIZE_REACHED", ResourceType.Cluster)]
    public void A_config_in_the_event_of_a_group_needs_DescribeConfigs(string name, string field, string cause, ResourceType owner) =>
        GuardedNode.Run(async node =>
        {
            EventKind kind = EventCatalog.All.Single(each => each.Name == name);
            string quoting = field == EventField.Error ? EventField.Reason : EventField.Limit;
            node.World.Node.Context.Events.Add(kind.Of("g").With(field, cause).With(quoting, 54321));

            await node.PermitAsync(Describe);
            ClusterEvent hidden = Assert.Single(await node.World.EventsAsync(kind));
            Assert.DoesNotContain("54321", hidden.Message + hidden.Text(quoting), StringComparison.Ordinal);

            await node.PermitAsync(Describe, (owner, owner == ResourceType.Group ? "g" : Access.ClusterName, AclOperation.DescribeConfigs));
            Assert.Equal("54321", Assert.Single(await node.World.EventsAsync(kind)).Text(quoting));
        });

    [Theory]
    [InlineData("max.message.bytes", 60_000, 0)]
    [InlineData("message.timestamp.after.max.ms", 1, 60_000)]
    public void The_limit_that_has_refused_a_batch_needs_DescribeConfigs_on_the_topic(string setting, int bytes, int aheadMs) =>
        GuardedNode.Run(async node =>
        {
            await node.World.CreateTopicAsync("t", 1, (setting, "54321"));
            await node.Admin.AskAsync(Batches.Produce("t", 0, Batches.Of(node.World.Now() + aheadMs, new string('x', bytes))), 9);

            await node.PermitAsync(Describe, (ResourceType.Cluster, Access.ClusterName, AclOperation.DescribeConfigs));
            (ClusterEvent refused, RecordRefusal refusal) = await ReadAsync();
            Assert.Equal((setting, setting), (refused.Text(EventField.Setting), refusal.Setting));
            Assert.False(Tells(refused));
            Assert.All([refused.Text(EventField.Reason), refusal.Reason, refusal.Limit], static text =>
                Assert.True(text is null or "[hidden without DescribeConfigs on the topic]", text)
            );

            await node.PermitAsync(Describe, (ResourceType.Topic, "t", AclOperation.DescribeConfigs));
            (refused, refusal) = await ReadAsync();
            Assert.Equal(("54321", "54321"), (refused.Text(EventField.Limit), refusal.Limit));

            async Task<(ClusterEvent, RecordRefusal)> ReadAsync()
            {
                NodeReport report = await node.World.ReportAsync();
                return (
                    Assert.Single(report.Events, static each => each.Is(EventCatalog.RecordsRefused)),
                    Assert.Single(report.Clients.SelectMany(static client => client.Refusals))
                );
            }
        });

    [Fact]
    public void Changes_of_broker_configs_hide_secrets_and_unknown_keys() =>
        NodeWorld.Run(async world =>
        {
            RawClient client = await world.ConnectAsync();
            await client.AskAsync(Config(4, "", ("log.retention.ms", "1000"), ("plugin.token", "sesame")), 1);
            await client.AskAsync(Config(4, "1", ("listener.name.other.ssl.key.password", "sesame")), 1);
            await client.AskAsync(Config(32, "billing", ("consumer.session.timeout.ms", "50000")), 1);
            await client.AskAsync(
                new AlterConfigsRequest
                {
                    Resources =
                    [
                        new()
                        {
                            ResourceType = 4,
                            ResourceName = "1",
                            Configs = [new() { Name = "plugin.token", Value = "sesame" }],
                        },
                    ],
                },
                2
            );

            Assert.Equal(
                [
                    "group-changed billing consumer.session.timeout.ms=50000",
                    "broker-changed (all) log.retention.ms=1000, plugin.token=[hidden]",
                    "broker-changed 1 listener.name.other.ssl.key.password=[hidden]",
                    "broker-changed 1 all settings replaced by plugin.token=[hidden]",
                ],
                (await world.ReportAsync()).Events.Select(static each => $"{each.Kind} {each.Subject} {each.Text(EventField.Change)}")
            );
        });

    [Fact]
    public void A_forwarded_change_is_one_event_with_its_client() => ClusterWorld.Run(1, async cluster =>
        {
            for (int id = 1; id <= 3; id++)
                await (await cluster.ConnectAsync(id)).AskAsync(Password($"u{id}"), 0, "ops");

            Assert.Equal(
                [(1, "u1", "ops"), (2, "u2", "ops"), (3, "u3", "ops")],
                Enumerable
                    .Range(1, 3)
                    .SelectMany(id => cluster.Node(id).Context.Events.Read())
                    .Select(static each => (each.Node, each.Subject, each.Text(EventField.Client)!))
            );
        });

    [Theory]
    [InlineData(true, "broker-stopped 3")]
    [InlineData(false, "broker-down 3")]
    public void Brokers_record_that_another_one_goes_down_and_returns(bool isGraceful, string expected) =>
        ClusterWorld.Run(1, async cluster =>
        {
            var topic = new CreateTopicsRequest.CreatableTopic
            {
                Name = "t",
                NumPartitions = 3,
                ReplicationFactor = 3,
            };
            await (await cluster.ConnectAsync(1)).AskAsync(new CreateTopicsRequest { TimeoutMs = 5000, Topics = [topic] }, 7);
            if (isGraceful)
                await cluster.StopAsync(3);
            else
                cluster.Kill(3);
            await cluster.World.Driver.Scheduler.Delay(TimeSpan.FromSeconds(60));
            await cluster.StartAsync(3);
            await cluster.World.Driver.Scheduler.Delay(TimeSpan.FromSeconds(5));

            Assert.Empty(cluster.Node(3).Context.Events.Read());
            foreach (int witness in (int[])[1, 2])
            {
                ClusterEvent[] events = [.. cluster.Node(witness).Context.Events.Read().Where(EventCatalog.IsSeenByAllBrokers)];
                Assert.Equal([expected, "broker-returned 3"], events.Select(static each => $"{each.Kind} {each.Subject}"));
                Assert.InRange(events[1].Number(EventField.DurationMs)!.Value, 40_000, 70_000);
            }
        });

    [Fact]
    public void A_reset_and_a_deletion_of_offsets_name_the_user() =>
        NodeWorld.Run(async world =>
        {
            await world.CreateTopicAsync("t");
            GroupApiClient group = await GroupApiClient.ConnectAsync(world);
            await group.CommitAsync(8, 50);
            await group.CommitAsync(8, 20);
            await group.DeleteOffsetsAsync("t");

            ClusterEvent[] events = [.. (await world.ReportAsync()).Events.Where(static each => each.Subject == "g")];
            Assert.Equal(["offsets-deleted g", "offsets-reset g"], Sorted(events));
            string address = (await world.ClientAsync()).Identity.Address;
            Assert.All(events, each =>
                Assert.Equal(
                    ("ANONYMOUS", address, "t", 1L),
                    (
                        each.Text(EventField.User),
                        each.Text(EventField.Address),
                        each.Text(EventField.Topics),
                        each.Number(EventField.Offsets)
                    )
                )
            );
        });

    [Fact]
    public void The_offsets_of_share_groups_have_the_same_events() =>
        NodeWorld.Run(
            async world =>
            {
                await world.CreateTopicAsync("t");
                RawClient client = await world.ConnectAsync();
                await new GroupApiClient(client, "").FindCoordinatorAsync(4, 0, "g");
                await client.AskAsync(
                    new AlterShareGroupOffsetsRequest
                    {
                        GroupId = "g",
                        Topics = [new() { TopicName = "t", Partitions = [new()] }, new() { TopicName = "missing", Partitions = [new()] }],
                    },
                    0
                );
                await client.AskAsync(new DeleteShareGroupOffsetsRequest { GroupId = "g", Topics = [new() { TopicName = "t" }] }, 0);

                ClusterEvent[] events = [.. (await world.ReportAsync()).Events.Where(static each => each.Subject == "g")];
                Assert.Equal(["offsets-deleted g", "offsets-reset g"], Sorted(events));
                Assert.All(events, static each =>
                    Assert.Equal(("t", "test"), (each.Text(EventField.Topics), each.Text(EventField.Client)))
                );
            },
            [.. ShareWorld.NodeSettings]
        );

    private static IEnumerable<string> Sorted(IEnumerable<ClusterEvent> events) =>
        events.Select(static each => $"{each.Kind} {each.Subject}").Order(StringComparer.Ordinal);

    private static CreateAclsRequest.AclCreation Acl(string principal, string prefix = "pay-") =>
        new()
        {
            ResourceType = (sbyte)ResourceType.Topic,
            ResourceName = prefix,
            ResourcePatternType = (sbyte)PatternType.Prefixed,
            Principal = principal,
            Host = "10.0.0.7",
            Operation = (sbyte)AclOperation.Read,
            PermissionType = (sbyte)AclPermission.Allow,
        };

    private static AlterUserScramCredentialsRequest Password(string user) =>
        new()
        {
            Upsertions =
            [
                new()
                {
                    Name = user,
                    Mechanism = 1,
                    Iterations = 4096,
                    Salt = new byte[16],
                    SaltedPassword = new byte[32],
                },
            ],
        };

    private static AlterClientQuotasRequest Quota(string key, double value, bool validateOnly) =>
        new()
        {
            ValidateOnly = validateOnly,
            Entries =
            [
                new()
                {
                    Entity = [new() { EntityType = "client-id", EntityName = null }, new() { EntityType = "user", EntityName = "alice" }],
                    Ops = [new() { Key = key, Value = value }],
                },
            ],
        };

    private static IncrementalAlterConfigsRequest Config(sbyte type, string name, params (string Key, string Value)[] settings)
    {
        var resource = new IncrementalAlterConfigsRequest.AlterConfigsResource { ResourceType = type, ResourceName = name };
        foreach ((string key, string value) in settings)
            resource.Configs.Add(new() { Name = key, Value = value });
        return new IncrementalAlterConfigsRequest { Resources = [resource] };
    }

    private static bool Tells(ClusterEvent each) =>
        each.Fields.Values.Append(each.Message).Any(static text => text.Contains("54321", StringComparison.Ordinal));
}
