using Moldau.Metadata.Configuration;
using Moldau.Metadata.Configuration.Rules;
using Moldau.Metadata.Control;
using Moldau.Metadata.Features;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security;

namespace Moldau.Metadata.Tests.Control;

public sealed class MirrorRulesTests
{
    private const string Mode = "moldau.write.mode",
        Source = "moldau.mirror.source=prod/AAAAAAAAAAAAAAAAAAAAAA/1/old",
        Mirrored = $"{Mode}=mirror {Source}",
        Seal = $"{Mode}=sealed",
        Open = $"{Mode} moldau.mirror.source";

    private const int OfKafka = 4;

    private readonly TestCluster cluster = new(configure: static options =>
        options with
        {
            ConfigRules = new CatalogConfigRules(new Dictionary<string, string>()),
        }
    );

    public MirrorRulesTests()
    {
        foreach ((int id, short? level) in new (int, short?)[] { (1, 4), (2, 4), (OfKafka, null) })
        {
            Register(id, level);
            cluster.Heartbeat(id);
        }
    }

    [Theory]
    [InlineData("t", Mirrored, false, ErrorCode.InvalidConfig)]
    [InlineData("t", Source, false, ErrorCode.InvalidConfig)]
    [InlineData("t", Source, true, ErrorCode.InvalidConfig)]
    [InlineData("t", $"{Mode}=mirror", true, ErrorCode.InvalidConfig)]
    [InlineData("t", $"{Seal} {Source}", true, ErrorCode.InvalidConfig)]
    [InlineData("t", $"{Mirrored} moldau.restore=AQAAAAAAAAAAAAAAAAAAAA:1000", false, ErrorCode.InvalidConfig)]
    [InlineData("t", Mirrored, true, ErrorCode.None)]
    [InlineData(TopicNames.Mirrors, "", false, ErrorCode.PolicyViolation)]
    [InlineData(TopicNames.Mirrors, "", true, ErrorCode.PolicyViolation)]
    [InlineData(TopicNames.Mirrors, $"{Mode}=mirror", false, ErrorCode.PolicyViolation)]
    [InlineData(TopicNames.Mirrors, "moldau.restore=AQAAAAAAAAAAAAAAAAAAAA:1000", false, ErrorCode.PolicyViolation)]
    [InlineData(TopicNames.Mirrors, $"{Mode}=mirror moldau.restore=AQAAAAAAAAAAAAAAAAAAAA:1000", false, ErrorCode.None)]
    [InlineData(TopicNames.Mirrors, $"{Mode}=mirror", true, ErrorCode.None)]
    public void Only_a_node_creates_a_topic_with_a_mode(string topic, string configs, bool isByNode, ErrorCode expected) =>
        Assert.Equal(expected, Create(topic, configs, isByNode).Code);

    [Theory]
    [InlineData(Seal)]
    [InlineData(Mode)]
    [InlineData(Open)]
    [InlineData($"{Mode}=clients")]
    [InlineData("moldau.mirror.source=other/AAAAAAAAAAAAAAAAAAAAAA/1/old")]
    public void A_user_changes_neither_key(string changes)
    {
        Create("t", Mirrored);
        ApiError error = Alter("t", changes, isByNode: false);
        Assert.Equal(ErrorCode.InvalidConfig, error.Code);
        Assert.Contains("moldau mirror promote", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("moldau.mirror.retention", "true")]
    [InlineData("moldau.mirror.reserved", "t")]
    public void Only_a_node_sets_the_details_of_a_mirror_and_only_on_a_read_only_topic(string key, string value)
    {
        Create("t", Mirrored);
        Create("plain", "");
        Assert.Equal(ErrorCode.InvalidConfig, Create("new", $"{key}={value}", isByNode: false).Code);
        Assert.Contains(key, Alter("t", $"{key}={value}", isByNode: false).Message, StringComparison.Ordinal);
        Assert.True(Alter("plain", $"{key}={value}", isByNode: true).IsFailure);

        Assert.Equal(ApiError.None, Alter("t", $"{key}={value}", isByNode: true));
        Assert.True(Alter("t", key, isByNode: false).IsFailure);
        Assert.Equal(ApiError.None, Alter("t", "retention.ms=5", isByNode: false));
        Assert.Equal(ApiError.None, Alter("t", key, isByNode: true));
    }

    [Fact]
    public void The_mode_moves_one_way_and_each_step_can_be_repeated()
    {
        Create("t", Mirrored);
        (string Changes, bool IsAccepted)[] steps =
        [
            (Open, false),
            (Mirrored, true),
            (Seal, true),
            (Seal, true),
            (Mirrored, false),
            (Mode, false),
            (Open, true),
            (Open, true),
            (Seal, false),
            (Mirrored, false),
        ];
        Assert.Equal(steps, steps.Select(step => (step.Changes, !Alter("t", step.Changes, isByNode: true).IsFailure)).ToArray());
        Assert.Empty(ConfigsOf("t"));
    }

    [Fact]
    public void The_topic_of_the_mirrors_keeps_its_mode()
    {
        Create(TopicNames.Mirrors, $"{Mode}=mirror");
        Assert.All([Seal, Mode, Source], change => Assert.True(Alter(TopicNames.Mirrors, change, isByNode: true).IsFailure));
    }

    [Theory]
    [InlineData("retention.ms=5")]
    [InlineData($"retention.ms=5 {Mirrored}")]
    public void A_tool_that_writes_all_configs_keeps_the_keys(string configs)
    {
        Create("t", $"{Mirrored} segment.ms=7");
        Assert.Equal(ApiError.None, cluster.Run(cluster.Controller.ReplaceConfigs(Changes("t", configs), false))[0]);
        Assert.Equal(ApiError.None, Alter("t", configs, isByNode: false));
        Assert.Equal([Source, $"{Mode}=mirror", "retention.ms=5"], ConfigsOf("t"));
    }

    [Fact]
    public void The_keys_are_described_as_read_only() =>
        Assert.Equal(
            ["moldau.mirror.retention", "moldau.mirror.source", Mode],
            new ConfigDescriber(new ConfigLayers(new Dictionary<string, string>()))
                .Topic(Parse($"{Mirrored} moldau.mirror.retention=true").ToDictionary(static each => each.Name, static each => each.Value!))
                .Where(static each => each.IsReadOnly)
                .Select(static each => each.Name)
                .Order(StringComparer.Ordinal)
        );

    [Fact]
    public void The_default_mode_is_not_stored()
    {
        Assert.Equal(ErrorCode.None, Create("t", $"{Mode}=clients", isByNode: false).Code);
        Assert.Equal(ApiError.None, Alter("t", $"{Mode}=clients", isByNode: false));
        Assert.Empty(ConfigsOf("t"));
    }

    [Fact]
    public void Only_a_node_adds_partitions_and_only_on_brokers_with_mirrors()
    {
        Create("t", Mirrored, replicas: 2);
        Assert.Equal(ErrorCode.PolicyViolation, Grow(isByNode: false, 2, null));
        Assert.Equal(ErrorCode.InvalidReplicaAssignment, Grow(isByNode: true, 2, [new() { BrokerIds = [1, OfKafka] }]));
        Assert.Equal(ErrorCode.None, Grow(isByNode: true, 20, null));
        Assert.Equal([1, 2], cluster.Image.Topics.Find("t")!.Partitions.Values.SelectMany(static each => each.Replicas).Distinct().Order());

        ErrorCode Grow(bool isByNode, int count, MessageArray<CreatePartitionsRequest.CreatePartitionsAssignment>? assignments)
        {
            var request = new CreatePartitionsRequest
            {
                Topics =
                [
                    new()
                    {
                        Name = "t",
                        Count = count,
                        Assignments = assignments,
                    },
                ],
            };
            return (ErrorCode)cluster.Run(cluster.Controller.CreatePartitions(Context(isByNode), request)).Results[0].ErrorCode;
        }
    }

    [Fact]
    public void A_broker_of_Apache_Kafka_gets_no_replica_until_the_promotion()
    {
        Assert.Contains("without mirrors do not count", Create("t", Mirrored, replicas: 3).Message, StringComparison.Ordinal);
        Assert.Equal(ErrorCode.InvalidReplicaAssignment, Create("t", Mirrored, on: OfKafka).Code);
        Create("t", Mirrored, on: 1);
        Assert.Equal(ErrorCode.InvalidReplicaAssignment, Move());
        Alter("t", Seal, isByNode: true);
        Assert.Equal(ErrorCode.InvalidReplicaAssignment, Move());
        Alter("t", Open, isByNode: true);
        Assert.Equal(ErrorCode.None, Move());

        ErrorCode Move()
        {
            var request = new AlterPartitionReassignmentsRequest
            {
                Topics = [new() { Name = "t", Partitions = [new() { Replicas = [OfKafka] }] }],
            };
            return (ErrorCode)cluster.Run(cluster.Controller.AlterPartitionReassignments(request)).Responses[0].Partitions[0].ErrorCode;
        }
    }

    [Fact]
    public void A_broker_with_a_replica_of_a_mirror_topic_cannot_be_rolled_back_to_Apache_Kafka()
    {
        Create("t", Mirrored, on: 1);
        ControllerResult<BrokerRegistrationResponse> refused = Register(1, level: null);
        Assert.Equal(ErrorCode.UnsupportedVersion, (ErrorCode)refused.Response.ErrorCode);
        Assert.Contains("'t'", refused.Refusal, StringComparison.Ordinal);
        Assert.Equal(0, Register(2, level: null).Response.ErrorCode);
        Alter("t", Seal, isByNode: true);
        Alter("t", Open, isByNode: true);
        Assert.Equal(0, Register(1, level: null).Response.ErrorCode);
    }

    // A name without a value is deleted.
    private static IEnumerable<ConfigChange> Parse(string changes) =>
        from change in changes.Split(' ', StringSplitOptions.RemoveEmptyEntries)
        let parts = change.Split('=')
        select new ConfigChange(parts[0], parts.Length == 1 ? ConfigOperation.Delete : ConfigOperation.Set, parts.ElementAtOrDefault(1));

    private static ResourceChanges[] Changes(string topic, string changes) => [new(ConfigResource.Topic(topic), [.. Parse(changes)])];

    private ControllerContext Context(bool isByNode) => cluster.Context() with { Access = Access.Unrestricted with { IsNode = isByNode } };

    private IEnumerable<string> ConfigsOf(string topic) =>
        cluster.Image.Configs.Of(ConfigResource.Topic(topic)).Select(static each => $"{each.Key}={each.Value}");

    private ApiError Alter(string topic, string changes, bool isByNode) =>
        cluster.Run(cluster.Controller.AlterConfigs(Changes(topic, changes), false, isByNode))[0];

    private ApiError Create(string name, string configs, bool isByNode = true, short replicas = 1, int? on = null)
    {
        var topic = new CreateTopicsRequest.CreatableTopic
        {
            Name = name,
            NumPartitions = on is null ? 1 : -1,
            ReplicationFactor = on is null ? replicas : (short)-1,
            Configs =
            [
                .. Parse(configs)
                    .Select(static each => new CreateTopicsRequest.CreatableTopicConfig { Name = each.Name, Value = each.Value }),
            ],
        };
        if (on is { } broker)
            topic.Assignments.Add(new() { BrokerIds = [broker] });
        var result = cluster.Run(cluster.Controller.CreateTopics(Context(isByNode), new CreateTopicsRequest { Topics = [topic] })).Topics[
            0
        ];
        return new ApiError((ErrorCode)result.ErrorCode, result.ErrorMessage);
    }

    private ControllerResult<BrokerRegistrationResponse> Register(int id, short? level)
    {
        long previous = cluster.Image.Cluster.Broker(id)?.Epoch ?? -1;
        BrokerRegistrationRequest request = cluster.Registration(id, incarnation: cluster.NextOffset, previousEpoch: previous);
        if (level is { } max)
            request.Features.Add(new() { Name = FeatureCatalog.MoldauVersion, MaxSupportedVersion = max });
        ControllerResult<BrokerRegistrationResponse> result = cluster.Controller.RegisterBroker(cluster.Context(4), request);
        cluster.Run(result);
        return result;
    }
}
