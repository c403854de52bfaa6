using Moldau.Metadata.Configuration.Rules;
using Moldau.Metadata.Control;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Metadata.Tests.Control;

/// <summary>
/// Names and numbers that .NET parses and Java does not. In the metadata log they would end Apache Kafka's controllers, or mean nothing to
/// its brokers.
/// </summary>
public sealed class NamesForKafkaTests
{
    private readonly TestCluster cluster = new TestCluster(configure: static options => options with { HasAuthorizer = true }).With(1, 2);

    private ErrorCode Alter(ConfigResource resource, string key, string value) =>
        cluster
            .Run(
                cluster.Controller.AlterConfigs([new ResourceChanges(resource, [new ConfigChange(key, ConfigOperation.Set, value)])], false)
            )[0]
            .Code;

    [Theory]
    [InlineData("1\0")]
    [InlineData("1\0\0")]
    [InlineData("1 ")]
    [InlineData(" 1")]
    [InlineData("1\n")]
    [InlineData("\t1")]
    [InlineData("1,0")]
    [InlineData("one")]
    public void A_broker_is_named_by_its_number_only(string name)
    {
        var resource = new ConfigResource(ConfigResourceType.Broker, name);
        Assert.Equal(ErrorCode.InvalidRequest, Alter(resource, "log.cleaner.threads", "2"));
        Assert.Empty(cluster.Log);
        var values = new Dictionary<string, string> { ["log.cleaner.threads"] = "2" };
        Assert.True(
            new CatalogConfigRules(new Dictionary<string, string>()).Validate(resource, values, new Dictionary<string, string>()).IsFailure
        );
    }

    [Theory]
    [InlineData(" 2")]
    [InlineData("2 ")]
    [InlineData("2\0")]
    public void The_minimum_of_replicas_in_sync_is_stored_without_whitespace(string value)
    {
        cluster.Create("t");
        cluster.Log.Clear();
        Assert.Equal(ErrorCode.None, Alter(ConfigResource.Topic("t"), "min.insync.replicas", value));
        Assert.Equal("2", cluster.Image.Configs.Of(ConfigResource.Topic("t"))["min.insync.replicas"]);
    }

    [Theory]
    [InlineData("retention.ms", "1000\u00a0", "1000")]
    [InlineData("unclean.leader.election.enable", "\u2003true", "true")]
    [InlineData("cleanup.policy", "compact,\u00a0delete", "compact,delete")]
    public void Values_are_stored_without_whitespace_that_Java_does_not_trim(string key, string value, string stored)
    {
        cluster.Create("t");
        Assert.Equal(ErrorCode.None, Alter(ConfigResource.Topic("t"), key, value));
        Assert.Equal(stored, cluster.Image.Configs.Of(ConfigResource.Topic("t"))[key]);
    }

    [Theory]
    [InlineData("10.0.0.0/8\0")]
    [InlineData("10.0.0.0\0/8")]
    [InlineData("0x0a.0.0.0/8")]
    [InlineData("fe80::1%1/64")]
    public void A_range_of_addresses_has_no_other_characters(string host)
    {
        var request = new CreateAclsRequest
        {
            Creations =
            [
                new()
                {
                    ResourceType = 2,
                    ResourceName = "t",
                    ResourcePatternType = 3,
                    Principal = "User:a",
                    Host = host,
                    Operation = 3,
                    PermissionType = 3,
                },
            ],
        };
        Assert.Equal((short)ErrorCode.InvalidRequest, cluster.Run(cluster.Controller.CreateAcls(request)).Results[0].ErrorCode);
    }

    [Fact]
    public void An_address_with_a_quota_has_no_control_characters()
    {
        var request = new AlterClientQuotasRequest
        {
            Entries =
            [
                new()
                {
                    Entity = [new() { EntityType = "ip", EntityName = "10.0.0.1\0" }],
                    Ops = [new() { Key = "connection_creation_rate", Value = 5 }],
                },
            ],
        };
        Assert.Equal((short)ErrorCode.InvalidRequest, cluster.Run(cluster.Controller.AlterClientQuotas(request)).Entries[0].ErrorCode);
    }
}
