using Moldau.Protocol;
using Moldau.Security.Authorization;

namespace Moldau.Security.Tests;

public sealed class AccessTests
{
    [Fact]
    public void The_authorizer_is_asked_for_the_principal_and_host_of_the_caller()
    {
        var authorizer = new RecordingAuthorizer();
        var access = new Access(new Principal(Principal.User, "alice"), "10.0.0.1", authorizer);
        Assert.True(access.Allows(AclOperation.Read, ResourceType.Topic, "orders"));
        Assert.False(access.AllowsOnCluster(AclOperation.Alter));
        Assert.Equal(["User:alice 10.0.0.1 Read Topic orders", "User:alice 10.0.0.1 Alter Cluster kafka-cluster"], authorizer.Questions);
    }

    [Theory]
    [InlineData(ApiKey.InitProducerId, "IdempotentWrite on the cluster, or Write on a topic, is needed")]
    [InlineData(ApiKey.CreateAcls, "Alter on the cluster is needed")]
    public void A_refusal_names_each_permission_that_is_sufficient(ApiKey api, string need) =>
        Assert.Equal(need, AccessErrors.NeedOf(ErrorCode.ClusterAuthorizationFailed, api));

    [Fact]
    public void A_caller_that_is_not_authenticated_may_do_nothing()
    {
        foreach (ResourceType type in Enum.GetValues<ResourceType>())
        {
            foreach (AclOperation operation in ResourceOperations.Of(type))
                Assert.False(Access.None.Allows(operation, type, "any"));
        }
    }

    // Bit fields of authorized operations (KIP-430) as a Kafka 4.4 node without an authorizer returns them.
    [Theory]
    [InlineData(ResourceType.Topic, 0b1101_1111_1000)]
    [InlineData(ResourceType.Group, 0b1101_0100_1000)]
    [InlineData(ResourceType.Cluster, 0b1_1111_1010_0000)]
    [InlineData(ResourceType.Any, 0)]
    public void The_operations_of_a_resource_type_are_those_of_Kafka(ResourceType type, int bits)
    {
        int found = 0;
        foreach (AclOperation operation in ResourceOperations.Of(type))
            found |= 1 << (int)operation;
        Assert.Equal(bits, found);
    }

    [Fact]
    public void Cluster_permissions_are_audited_only_when_they_allow_a_request()
    {
        var audit = new Trail();
        var authorizer = new AclAuthorizer([], allowsWithoutAcls: false, audit);
        authorizer.CompleteLoad();
        authorizer.Change(
            [],
            [
                .. ((AclOperation[])[AclOperation.Delete, AclOperation.Describe, AclOperation.Alter]).Select(static operation =>
                    Allow(operation, ResourceType.Cluster, Access.ClusterName, "admin")
                ),
                Allow(AclOperation.Delete, ResourceType.Topic, "orders", "alice"),
            ]
        );
        Access admin = CallerOf("admin"),
            alice = CallerOf("alice");

        Assert.Equal(ErrorCode.None, admin.Check(ApiKey.DeleteTopics, ResourceType.Topic, "orders"));
        Assert.Equal(ErrorCode.None, admin.CheckRequest(ApiKey.WriteTxnMarkers));
        Assert.True(admin.AllowsAll(ApiKey.ListGroups, ResourceType.Group));
        Assert.Equal(ErrorCode.None, alice.Check(ApiKey.DeleteTopics, ResourceType.Topic, "orders"));
        Assert.False(alice.AllowsAll(ApiKey.ListGroups, ResourceType.Group));
        Assert.Equal(ErrorCode.None, (admin with { IsQuiet = true }).Check(ApiKey.DeleteTopics, ResourceType.Topic, "orders"));
        Assert.Equal(
            [
                "User:admin Delete Topic orders True",
                "User:admin Alter Cluster kafka-cluster True",
                "User:admin Describe Cluster kafka-cluster True",
                "User:alice Delete Topic orders True",
            ],
            audit.Records
        );

        Access CallerOf(string name) => new(new Principal(Principal.User, name), "10.0.0.1", authorizer);
        static Acl Allow(AclOperation operation, ResourceType type, string resource, string user) =>
            new(type, resource, PatternType.Literal, $"User:{user}", Acl.Wildcard, operation, AclPermission.Allow);
    }

    private sealed class Trail : IAuditTrail
    {
        public List<string> Records { get; } = [];

        public void Record(Access caller, AclOperation operation, ResourceType type, string name, bool isAllowed) =>
            Records.Add($"{caller.Principal} {operation} {type} {name} {isAllowed}");
    }

    private sealed class RecordingAuthorizer : IAuthorizer
    {
        public List<string> Questions { get; } = [];

        public bool IsAllowed(Access caller, AclOperation operation, ResourceType type, string name)
        {
            Questions.Add($"{caller.Principal} {caller.Host} {operation} {type} {name}");
            return operation == AclOperation.Read;
        }
    }
}
