using Moldau.Metadata.Configuration;
using Moldau.Metadata.Configuration.Rules;
using Moldau.Metadata.Control;
using Moldau.Metadata.Features;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Metadata.Tests.Control;

public sealed class TieredTopicRulesTests
{
    private const string Enabled = "remote.log.storage.system.enable=true",
        Tiered = "remote.storage.enable=true";

    private static readonly ConfigResource Topic = ConfigResource.Topic("t");

    private readonly TestCluster cluster = Start(Enabled);

    [Theory]
    [InlineData("cleanup.policy=compact", "only supports topics with cleanup.policy=delete")]
    [InlineData("cleanup.policy=delete,compact", "only supports topics with cleanup.policy=delete")]
    [InlineData("retention.ms=5 local.retention.ms=6", "local.retention.ms: Value must not be more than retention.ms property value: 5")]
    [InlineData("retention.bytes=5 local.retention.bytes=-1", "Value must not be -1 as retention.bytes value is set as 5.")]
    [InlineData("retention.ms=5 remote.copy.lag.ms=6", "Value must not exceed local.retention.ms (effective value: 5)")]
    [InlineData("local.retention.bytes=5 remote.copy.lag.bytes=6", "Value must not exceed local.retention.bytes (effective value: 5)")]
    [InlineData(
        "remote.log.copy.disable=true local.retention.ms=5",
        "`local.retention.ms` and `retention.ms` must be set to the identical"
    )]
    public void Contradictions_are_refused_for_tiered_topics_only(string settings, string message)
    {
        Assert.Equal(ErrorCode.None, Create(cluster, "t", settings).Code);
        foreach (
            ApiError error in new[]
            {
                Create(cluster, "new", $"{Tiered} {settings}"),
                Alter(Topic, Tiered),
                Replace($"{Tiered} {settings}"),
            }
        )
        {
            Assert.Equal(ErrorCode.InvalidConfig, error.Code);
            Assert.Contains(message, error.Message, StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData("cleanup.policy=")]
    [InlineData("retention.ms=-1 local.retention.ms=-1 remote.copy.lag.ms=7")]
    [InlineData("retention.ms=5 local.retention.ms=5 remote.copy.lag.ms=5 remote.log.copy.disable=true")]
    [InlineData("remote.log.copy.disable=true")]
    public void Consistent_settings_are_accepted(string settings) =>
        Assert.Equal(ErrorCode.None, Create(cluster, "t", $"{Tiered} {settings}").Code);

    [Theory]
    [InlineData("remote.log.storage.system.enable=false", ErrorCode.InvalidConfig)]
    [InlineData("moldau.store=", ErrorCode.InvalidConfig)]
    [InlineData("moldau.store=/store", ErrorCode.None)]
    public void The_controller_needs_a_store_or_the_switch_of_Kafka(string file, ErrorCode expected) =>
        Assert.Equal(expected, Create(Start(file), "t", Tiered).Code);

    [Fact]
    public void Switching_off_needs_the_consent_to_delete()
    {
        Create(cluster, "t", Tiered);
        Assert.StartsWith("It is invalid to disable", Alter(Topic, "remote.storage.enable=false").Message, StringComparison.Ordinal);
        Assert.StartsWith("It is invalid to disable", Replace("retention.ms=5").Message, StringComparison.Ordinal);
        Assert.Equal(ApiError.None, Alter(Topic, "remote.storage.enable=false remote.log.delete.on.disable=true"));
    }

    [Fact]
    public void Dynamic_defaults_count_for_a_topic()
    {
        const string settings = $"{Tiered} local.retention.ms=9999999999";
        Assert.Equal(ErrorCode.InvalidConfig, Create(cluster, "t", settings).Code);
        Assert.Equal(ApiError.None, Alter(ConfigResource.ClusterDefault, "log.retention.ms=-1"));
        Assert.Equal(ErrorCode.None, Create(cluster, "t", settings).Code);
    }

    [Theory]
    [InlineData("log.retention.ms=5 log.local.retention.ms=6", "Value must not be more than log.retention.ms property value: 5")]
    [InlineData("log.local.retention.bytes=5 log.remote.copy.lag.bytes=6", "Value must not exceed log.local.retention.bytes")]
    public void Contradicting_defaults_of_brokers_are_refused(string settings, string message)
    {
        ApiError error = Alter(ConfigResource.ClusterDefault, settings);
        Assert.Equal(ErrorCode.InvalidRequest, error.Code);
        Assert.Contains(message, error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Contradicting_defaults_in_a_file_matter_only_with_a_store()
    {
        const string settings = "log.retention.hours=1 log.local.retention.ms=-1";
        Assert.Null(CrossChecks.Objection(new ConfigLayers(Parse(settings))));
        Assert.Equal("log.local.retention.ms", CrossChecks.Objection(new ConfigLayers(Parse($"{Enabled} {settings}")))?.Key);
    }

    [Fact]
    public void The_stored_registration_of_a_broker_with_a_low_level_stops_nothing()
    {
        Create(cluster, "t", "retention.ms=5");
        BrokerRegistrationRequest request = cluster.Registration(2);
        request.Features.Add(new() { Name = FeatureCatalog.MoldauVersion, MaxSupportedVersion = 1 });
        cluster.Run(cluster.Controller.RegisterBroker(cluster.Context(4), request));
        Assert.Equal(ApiError.None, Create(cluster, "new", Tiered));
        Assert.Equal(ApiError.None, Alter(Topic, Tiered));
    }

    [Fact]
    public void The_metadata_topic_is_not_tiered_and_keeps_its_number_of_partitions()
    {
        Assert.Equal(ErrorCode.InvalidConfig, Create(cluster, TopicNames.RemoteLogMetadata, Tiered).Code);
        Assert.Equal(ErrorCode.None, Create(cluster, TopicNames.RemoteLogMetadata, "remote.storage.enable=false").Code);
        var request = new CreatePartitionsRequest();
        request.Topics.Add(
            new()
            {
                Name = TopicNames.RemoteLogMetadata,
                Count = 2,
                Assignments = null,
            }
        );
        CreatePartitionsResponse response = cluster.Run(cluster.Controller.CreatePartitions(cluster.Context(3), request));
        Assert.Equal(ErrorCode.InvalidPartitions, (ErrorCode)response.Results[0].ErrorCode);
    }

    [Fact]
    public void The_metadata_topic_is_deleted_only_when_no_topic_is_tiered()
    {
        Create(cluster, TopicNames.RemoteLogMetadata, "retention.ms=-1");
        Create(cluster, "t", Tiered);
        Assert.Equal(ErrorCode.InvalidRequest, Delete(TopicNames.RemoteLogMetadata));
        Assert.Equal(ErrorCode.None, Delete("t"));
        Assert.Equal(ErrorCode.None, Delete(TopicNames.RemoteLogMetadata));

        ErrorCode Delete(string name)
        {
            var request = new DeleteTopicsRequest();
            request.Topics.Add(new() { Name = name });
            return (ErrorCode)cluster.Run(cluster.Controller.DeleteTopics(cluster.Context(6), request)).Responses[0].ErrorCode;
        }
    }

    private static TestCluster Start(string file) =>
        new TestCluster(configure: options => options with { ConfigRules = new CatalogConfigRules(Parse(file)) }).With(1);

    private static Dictionary<string, string> Parse(string settings) =>
        settings.Split(' ').Select(static each => each.Split('=')).ToDictionary(static pair => pair[0], static pair => pair[1]);

    private static ApiError Create(TestCluster on, string name, string settings)
    {
        var result = on.Create(name, configs: [.. Parse(settings).Select(static pair => (pair.Key, (string?)pair.Value))]);
        return new ApiError((ErrorCode)result.ErrorCode, result.ErrorMessage);
    }

    private static ResourceChanges[] Changes(ConfigResource resource, string settings) =>
        [new(resource, [.. Parse(settings).Select(static pair => new ConfigChange(pair.Key, ConfigOperation.Set, pair.Value))])];

    private ApiError Alter(ConfigResource resource, string settings) =>
        cluster.Run(cluster.Controller.AlterConfigs(Changes(resource, settings), false))[0];

    private ApiError Replace(string settings) => cluster.Run(cluster.Controller.ReplaceConfigs(Changes(Topic, settings), false))[0];
}
