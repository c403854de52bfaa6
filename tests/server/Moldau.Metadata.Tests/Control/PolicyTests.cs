using Moldau.Metadata.Configuration;
using Moldau.Metadata.Configuration.Rules;
using Moldau.Metadata.Control;
using Moldau.Metadata.Features;
using Moldau.Metadata.Policies;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Metadata.Tests.Control;

/// <summary>Tests topic policies, and the guards of what switches protection on.</summary>
public sealed class PolicyTests
{
    private const string Billing =
        "min.replicas=2; min.insync.replicas=2..; retention.ms=..1000000; default.retention.ms=5000; unclean.leader.election.enable=false; "
        + "segment.bytes=2000000..; max.message.bytes=..2000000; min.cleanable.dirty.ratio=0.1..0.9";

    private const string Sized = "max.partitions=10; max.bytes=1000; default.retention.bytes=50",
        Validated = "confluent.value.schema.validation=true";

    private const int Older = 4;

    private readonly TestCluster cluster = new(configure: static options =>
        options with
        {
            ConfigRules = new CatalogConfigRules(new Dictionary<string, string>()),
        }
    );

    public PolicyTests()
    {
        foreach (int id in (int[])[1, 2, 3])
            Join(id, FeatureCatalog.MoldauWithPolicies);
    }

    [Theory]
    [InlineData("a.", "retention.msec=1", "did you mean 'retention.ms'")]
    [InlineData("a.", "retention.ms=9..1", "allows no value")]
    [InlineData("a.", "retention.ms=..", "has no end")]
    [InlineData("a.", "retention.ms=..5; default.retention.ms=-1", "the default of retention.ms is -1")]
    [InlineData("a.", "min.replicas=0", "from 1 to")]
    [InlineData("a.", "min.replicas=1; min.replicas=2", "twice")]
    [InlineData("a.", "min.cleanable.dirty.ratio=NaN", "not a number")]
    [InlineData("a.", "moldau.write.mode=clients", "the cluster itself")]
    [InlineData("a*", "min.replicas=2", "without a wildcard")]
    [InlineData("_", "team=a", "the cluster's own topics")]
    [InlineData("", "min.replicas=2", "names no prefix")]
    public void An_invalid_policy_is_refused(string prefix, string text, string reason) =>
        Assert.Contains(reason, SetPolicy(prefix, text).Message, StringComparison.Ordinal);

    [Fact]
    public void A_policy_cannot_be_set_for_one_broker() =>
        Assert.Equal(ErrorCode.InvalidRequest, Alter(ConfigResource.Broker(1), $"{PolicyKeys.KeyOf("a")}=min.replicas=2").Code);

    [Theory]
    [InlineData("bill", true)]
    [InlineData("billing.eu.", true)]
    [InlineData("d", true)]
    [InlineData("billing-", false)]
    public void A_prefix_that_overlaps_with_that_of_another_team_is_refused(string prefix, bool isRefused)
    {
        SetPolicy("billing.", "team=billing");
        Assert.Equal(isRefused, SetPolicy(prefix, "team=other").IsFailure);
    }

    [Theory]
    [InlineData(1, "", "the replication factor is 1, and the policy 'billing.' requires at least 2")]
    [InlineData(2, "retention.ms=-1", "retention.ms is -1 (unlimited), and the policy 'billing.' allows at most 1000000")]
    [InlineData(2, "cleanup.policy=", "retention.ms is unlimited, because cleanup.policy is empty")]
    [InlineData(2, "unclean.leader.election.enable=TRUE", "is true, and the policy 'billing.' allows only false")]
    [InlineData(2, "max.message.bytes=104857600", "is 104857600, and the policy 'billing.' allows at most 2000000")]
    [InlineData(2, "min.insync.replicas=1", "allows at least 2")]
    [InlineData(2, "internal.segment.bytes=100", "segment.bytes is 100")]
    [InlineData(2, "min.cleanable.dirty.ratio=NaN", "allows 0.1 to 0.9")]
    public void A_creation_outside_the_bounds_is_refused_with_bound_and_value(short factor, string configs, string reason)
    {
        SetPolicy("billing.", Billing);
        foreach (bool validateOnly in (bool[])[true, false])
        {
            var result = cluster.Create("billing.a", 1, factor, validateOnly, Pairs(configs));
            Assert.Equal(ErrorCode.PolicyViolation, (ErrorCode)result.ErrorCode);
            Assert.Contains(reason, result.ErrorMessage, StringComparison.Ordinal);
        }
    }

    [Fact]
    public void Defaults_fill_in_what_a_request_leaves_out()
    {
        SetPolicy("billing.", Billing);
        Assert.Equal(2, cluster.Create("billing.a", -1, -1).ReplicationFactor);
        Assert.Equal("2 5000 1048588", ValuesOf("billing.a", "min.insync.replicas", "retention.ms", "max.message.bytes"));
    }

    [Fact]
    public void The_longest_prefix_decides_and_the_topics_of_the_cluster_have_no_policy()
    {
        SetPolicy("*", "min.replicas=3");
        SetPolicy("a.", "min.replicas=2");
        SetPolicy("a.scratch.", "");
        string[] names = ["b", "a.b", "dlq.a.b", "a.scratch.b", TopicNames.ConsumerOffsets, "_schemas"];
        Assert.Equal([3, 2, 2, 1, 1, 1], names.Select(name => (int)cluster.Create(name, -1, -1).ReplicationFactor));
    }

    [Fact]
    public void No_default_shortens_an_unlimited_retention()
    {
        SetPolicy("a.", "default.retention.bytes=50");
        Assert.Equal(ErrorCode.None, Create("a.kept", 1, 1, "retention.ms=-1"));
        Assert.Equal("-1 -", ValuesOf("a.kept", "retention.ms", "retention.bytes"));
        Assert.Equal(ErrorCode.None, Create("a.longest", 1, 1, $"retention.ms={long.MaxValue}"));
        Assert.Equal("-", ValuesOf("a.longest", "retention.bytes"));

        SetPolicy("a.", Sized);
        Assert.Equal(ErrorCode.PolicyViolation, Create("a.app-x-repartition", 1, 1, "retention.ms=-1"));
        SetPolicy("a.", $"{Sized}; retention.ms=..9; unlimited.stream.topics=true");
        Assert.Equal(ErrorCode.None, Create("a.app-x-repartition", 1, 1, "retention.ms=-1"));
        Assert.Equal("-1 -", ValuesOf("a.app-x-repartition", "retention.ms", "retention.bytes"));
        Assert.Equal(ErrorCode.PolicyViolation, Alter(ConfigResource.Topic("a.app-x-repartition"), "retention.ms=10").Code);
        Assert.Equal(ErrorCode.PolicyViolation, Create("a.other", 1, 1, "retention.ms=-1"));
    }

    [Fact]
    public void Totals_count_dead_letters_added_partitions_replicas_and_configs()
    {
        SetPolicy("a.", Sized);
        Assert.Equal(ErrorCode.None, Create("a.x", 4, 2));
        Assert.Equal(ErrorCode.None, Create("dlq.a.x", 4, 2));
        Assert.Contains("11 partitions, and it allows 10", Grow("a.x", 7).ErrorMessage, StringComparison.Ordinal);
        Assert.Contains("1200 bytes", Alter(ConfigResource.Topic("a.x"), "retention.bytes=100").Message, StringComparison.Ordinal);
        Assert.Equal(0, Grow("a.x", 6).ErrorCode);
        Assert.Equal(ErrorCode.PolicyViolation, Move("a.x", 1, 2, 3));
        Assert.Equal(ErrorCode.None, Move("a.x", 3, 1));
    }

    [Fact]
    public void The_topics_of_one_request_count_together()
    {
        SetPolicy("a.", Sized);
        var request = new CreateTopicsRequest { ValidateOnly = true };
        foreach (string name in (string[])["a.1", "a.2"])
            request.Topics.Add(
                new CreateTopicsRequest.CreatableTopic
                {
                    Name = name,
                    NumPartitions = 6,
                    ReplicationFactor = 1,
                }
            );
        Assert.Equal(
            [ErrorCode.None, ErrorCode.PolicyViolation],
            cluster.Run(cluster.Controller.CreateTopics(cluster.Context(), request)).Topics.Select(static each => (ErrorCode)each.ErrorCode)
        );
    }

    [Fact]
    public void A_deleted_key_returns_to_its_declared_default_or_is_judged()
    {
        SetPolicy("billing.", Billing);
        Create("billing.a", 1, 3, "retention.ms=77 min.insync.replicas=3");
        var topic = ConfigResource.Topic("billing.a");
        Assert.Equal(ErrorCode.PolicyViolation, Alter(topic, "min.insync.replicas").Code);
        Assert.Equal(ErrorCode.None, Alter(topic, "retention.ms").Code);
        Assert.Equal("3 5000", ValuesOf("billing.a", "min.insync.replicas", "retention.ms"));

        Assert.Equal(ErrorCode.None, Assert.Single(cluster.Run(cluster.Controller.ReplaceConfigs([new(topic, [])], false))).Code);
        Assert.Equal("2 5000", ValuesOf("billing.a", "min.insync.replicas", "retention.ms"));
    }

    [Fact]
    public void A_deleted_key_does_not_follow_the_defaults_of_the_brokers_out_of_its_bounds()
    {
        SetPolicy("billing.", Billing);
        Create("billing.a", 1, 2, "max.message.bytes=500");
        Assert.Equal(ErrorCode.None, Alter(ConfigResource.Topic("billing.a"), "max.message.bytes").Code);
        Assert.Equal("1048588", ValuesOf("billing.a", "max.message.bytes"));
    }

    [Fact]
    public void The_schema_validation_of_a_policy_leaves_out_dead_letter_topics()
    {
        SetPolicy("a.", "moldau.schema.validation=content");
        Assert.Equal(ErrorCode.None, Create("a.x", 1, 1));
        Assert.Equal(ErrorCode.None, Create("dlq.a.x", 1, 1));
        Assert.Equal("content", ValuesOf("a.x", "moldau.schema.validation"));
        Assert.Equal("-", ValuesOf("dlq.a.x", "moldau.schema.validation"));
    }

    [Fact]
    public void Schema_validation_cannot_be_turned_on_as_a_default_of_the_brokers() =>
        Assert.Contains("no default for a broker", Alter(ConfigResource.ClusterDefault, Validated).Message, StringComparison.Ordinal);

    [Fact]
    public void An_older_topic_may_only_be_changed_towards_its_policy_and_gets_no_default()
    {
        Create("a.old", 1, 1, "retention.ms=9000");
        SetPolicy("a.", $"{Sized}; min.replicas=3; retention.ms=100..1000");
        var topic = ConfigResource.Topic("a.old");
        Assert.Equal(ErrorCode.None, Alter(topic, "segment.ms=1000").Code);
        Assert.Equal(ErrorCode.PolicyViolation, Alter(topic, "retention.ms=9001").Code);
        Assert.Equal(ErrorCode.PolicyViolation, Alter(topic, "retention.ms=99").Code);
        Assert.Equal(ErrorCode.None, Alter(topic, "retention.ms=8000").Code);
        Assert.Equal((short)ErrorCode.PolicyViolation, Grow("a.old", 2).ErrorCode);
        Assert.Equal(ErrorCode.None, Move("a.old", 1, 2));
        Assert.Equal("-", ValuesOf("a.old", "retention.bytes"));
        Assert.Equal(ErrorCode.None, Alter(topic, "retention.bytes=10").Code);
    }

    [Fact]
    public void A_stored_policy_that_cannot_be_read_admits_only_moves()
    {
        Create("a.old", 1, 1);
        MetadataRecord record = ConfigResource.ClusterDefault.RecordOf(PolicyKeys.KeyOf("a."), "later.entry=1");
        cluster.Run(new ControllerResult<string>([record], "", true));
        Assert.Contains("cannot be read", cluster.Create("a.x").ErrorMessage, StringComparison.Ordinal);
        Assert.Equal(ErrorCode.None, Move("a.old", 2));
    }

    [Fact]
    public void The_text_of_a_policy_reads_back_as_the_same_policy()
    {
        string text = PolicyText.Of(PolicyText.Parse("a.", $"{Billing}; {Sized}; team=a; cleanup.policy=compact, delete"));
        Assert.Equal(text, PolicyText.Of(PolicyText.Parse("a.", text)));
        Assert.Contains("; cleanup.policy=compact,delete; ", text, StringComparison.Ordinal);
    }

    [Fact]
    public void Policies_and_validation_need_controllers_that_enforce_them()
    {
        Create("t", 1, 1);
        SetPolicy("a.", Sized);
        cluster.Run(
            cluster.Controller.RegisterController(new ControllerRegistrationRequest { ControllerId = 7, IncarnationId = new Uuid(7, 7) })
        );
        Assert.Contains("controller 7 runs Apache Kafka", SetPolicy("b.", Sized).Message, StringComparison.Ordinal);
        Assert.Equal(ErrorCode.InvalidConfig, Alter(ConfigResource.Topic("t"), Validated).Code);
        Assert.Equal(ErrorCode.InvalidConfig, Create("u", 1, 1, Validated));
        Assert.Equal(ErrorCode.None, Alter(ConfigResource.ClusterDefault, PolicyKeys.KeyOf("a.")).Code);
    }

    [Fact]
    public void A_validated_topic_has_replicas_only_on_brokers_that_validate()
    {
        Join(Older, FeatureCatalog.MoldauWithPolicies - 1);
        Assert.Equal(ErrorCode.InvalidReplicationFactor, Create("four", 1, 4, Validated));
        Assert.Equal(ErrorCode.None, Create("three", 8, 3, Validated));
        Assert.Equal(0, Grow("three", 16).ErrorCode);
        Assert.DoesNotContain(Older, cluster.Image.Topics.Find("three")!.Partitions.Values.SelectMany(static each => each.Replicas));
        Assert.Equal(ErrorCode.InvalidReplicaAssignment, Move("three", 1, 2, Older));
        Create("plain", 1, 4);
        Assert.Contains(
            "Broker 4 runs",
            Alter(ConfigResource.Topic("plain"), "moldau.schema.validation=json").Message,
            StringComparison.Ordinal
        );

        BrokerRegistrationRequest asKafka = cluster.Registration(1, incarnation: 2, previousEpoch: cluster.Epoch(1));
        Assert.Contains(
            "unchecked records",
            cluster.Controller.RegisterBroker(cluster.Context(4), asKafka).Refusal,
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData("ssl.engine.factory.class=com.example.Engine", true)]
    [InlineData("ssl.engine.factory.class=", false)]
    [InlineData("ssl.engine.factory.class=org.apache.kafka.common.security.ssl.DefaultSslEngineFactory", false)]
    public void A_class_that_would_guard_something_cannot_be_stored(string setting, bool isRefused) =>
        Assert.Equal(isRefused, Alter(ConfigResource.Broker(1), setting).IsFailure);

    private static (string, string?)[] Pairs(string configs) =>
        [
            .. from each in configs.Split(' ', StringSplitOptions.RemoveEmptyEntries)
            let parts = each.Split('=', 2)
            select (parts[0], parts.ElementAtOrDefault(1)),
        ];

    private void Join(int id, short level)
    {
        BrokerRegistrationRequest request = cluster.Registration(id);
        request.Features.Add(new BrokerRegistrationRequest.Feature { Name = FeatureCatalog.MoldauVersion, MaxSupportedVersion = level });
        cluster.Run(cluster.Controller.RegisterBroker(cluster.Context(4), request));
        cluster.Heartbeat(id);
    }

    private ErrorCode Create(string name, int partitions, short factor, string configs = "") =>
        (ErrorCode)cluster.Create(name, partitions, factor, false, Pairs(configs)).ErrorCode;

    private ApiError SetPolicy(string prefix, string text) => Alter(ConfigResource.ClusterDefault, $"{PolicyKeys.KeyOf(prefix)}={text}");

    // A key without a value is deleted.
    private ApiError Alter(ConfigResource resource, string setting)
    {
        ConfigChange change = setting.Split('=', 2) is [var key, var value]
            ? new(key, ConfigOperation.Set, value)
            : new(setting, ConfigOperation.Delete, null);
        return Assert.Single(cluster.Run(cluster.Controller.AlterConfigs([new(resource, [change])], false)));
    }

    private CreatePartitionsResponse.CreatePartitionsTopicResult Grow(string topic, int total)
    {
        var request = new CreatePartitionsRequest();
        request.Topics.Add(
            new CreatePartitionsRequest.CreatePartitionsTopic
            {
                Name = topic,
                Count = total,
                Assignments = null,
            }
        );
        return Assert.Single(cluster.Run(cluster.Controller.CreatePartitions(cluster.Context(), request)).Results);
    }

    private ErrorCode Move(string topic, params int[] replicas)
    {
        var request = new AlterPartitionReassignmentsRequest { AllowReplicationFactorChange = true };
        var moved = new AlterPartitionReassignmentsRequest.ReassignableTopic { Name = topic };
        moved.Partitions.Add(new AlterPartitionReassignmentsRequest.ReassignablePartition { Replicas = [.. replicas] });
        request.Topics.Add(moved);
        return (ErrorCode)cluster.Run(cluster.Controller.AlterPartitionReassignments(request)).Responses[0].Partitions[0].ErrorCode;
    }

    private string ValuesOf(string topic, params string[] keys) =>
        string.Join(' ', keys.Select(key => cluster.Image.Configs.Of(ConfigResource.Topic(topic)).GetValueOrDefault(key, "-")));
}
