using Moldau.Broker.Tests.Node;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security;

namespace Moldau.Broker.Tests.Handlers.Permissions;

/// <summary>Tests that a service does nothing for a user that a request of that user could not.</summary>
public sealed class ServiceAccessTests
{
    private const string Key = "errors.deadletterqueue.topic.name",
        CopyKey = "errors.deadletterqueue.copy.record.enable";
    private const sbyte GroupResource = 32;

    private static readonly (ResourceType, string, AclOperation) Configures = (ResourceType.Group, "g", AclOperation.AlterConfigs),
        Writes = (ResourceType.Topic, "dlq.t", AclOperation.Write);

    [Theory, InlineData(false), InlineData(true)]
    public void A_dead_letter_topic_needs_Write_and_an_absent_one_Create(bool replacesAll) =>
        GuardedNode.Run(async node =>
        {
            await node.PermitAsync(Configures);
            (ErrorCode error, string? message) = await SetAsync(node.Client, " dlq.t ", replacesAll);
            Assert.Equal(ErrorCode.TopicAuthorizationFailed, error);
            Assert.Contains("Write on topic dlq.t", message, StringComparison.Ordinal);

            await node.PermitAsync(Configures, Writes);
            Assert.Contains("Create on topic dlq.t", (await SetAsync(node.Client, "dlq.t", replacesAll)).Message, StringComparison.Ordinal);

            var create = new CreateTopicsRequest
            {
                Topics =
                [
                    new()
                    {
                        Name = "dlq.t",
                        NumPartitions = 1,
                        ReplicationFactor = 1,
                    },
                ],
            };
            await node.Admin.AskAsync(create, 5);
            Assert.Equal(ErrorCode.None, (await SetAsync(node.Client, "dlq.t", replacesAll)).Error);
        });

    [Theory, InlineData(false), InlineData(true)]
    public void A_dead_letter_topic_that_is_set_may_be_repeated_and_unset_without_an_ACL_on_it(bool replacesAll) =>
        GuardedNode.Run(async node =>
        {
            await node.PermitAsync(Configures);
            Assert.Equal(ErrorCode.None, (await SetAsync(node.Admin, "dlq.t", replacesAll)).Error);
            Assert.Equal(ErrorCode.None, (await SetAsync(node.Client, "dlq.t", replacesAll)).Error);
            Assert.Equal(ErrorCode.None, (await SetAsync(node.Client, "", replacesAll)).Error);
            Assert.Equal(ErrorCode.TopicAuthorizationFailed, (await SetAsync(node.Client, "dlq.t", replacesAll)).Error);
        });

    [Theory, InlineData(false), InlineData(true)]
    public void Beginning_or_redirecting_the_copies_of_records_needs_Read_on_the_group(bool replacesAll) =>
        GuardedNode.Run(async node =>
        {
            (ResourceType, string, AclOperation) ownsTopic = (ResourceType.Topic, "dlq.t", AclOperation.All),
                ownsOther = (ResourceType.Topic, "dlq.u", AclOperation.All);
            await node.PermitAsync(Configures, ownsTopic, ownsOther);
            Assert.Equal(ErrorCode.None, (await SetAsync(node.Client, "dlq.t", replacesAll, "false")).Error);
            (ErrorCode error, string? message) = await SetAsync(node.Client, "dlq.t", replacesAll, " TRUE");
            Assert.Equal(ErrorCode.GroupAuthorizationFailed, error);
            Assert.Contains("Read on group g", message, StringComparison.Ordinal);

            await node.PermitAsync(Configures, ownsTopic, (ResourceType.Group, "g", AclOperation.Read));
            Assert.Equal(ErrorCode.None, (await SetAsync(node.Client, "dlq.t", replacesAll, "true")).Error);

            await node.PermitAsync(Configures, ownsTopic, ownsOther);
            Assert.Equal(ErrorCode.None, (await SetAsync(node.Client, "dlq.t", replacesAll, "true")).Error);
            Assert.Equal(error, (await SetAsync(node.Client, "dlq.u", replacesAll, "true")).Error);
            // AlterConfigs ends the copies by leaving out their key.
            Assert.Equal(replacesAll ? ErrorCode.None : error, (await SetAsync(node.Client, "dlq.u", replacesAll)).Error);
        });

    [Fact]
    public void The_authorizer_answers_for_another_user_as_for_its_requests() =>
        GuardedNode.Run(
            async node =>
            {
                await using var client = new KafkaClient(
                    new ClientOptions { BootstrapServers = ["node:9092"] },
                    node.World.World.Driver.Transport,
                    node.World.Scheduler
                );
                await node.PermitAsync((ResourceType.Cluster, Access.ClusterName, AclOperation.Describe), Writes);
                Assert.Equal(new AccessDecision(true, IsExact: true), await ReadsAsync("User:admin", "dlq.t"));
                Assert.Equal(new AccessDecision(false, IsExact: true), await ReadsAsync("User:ANONYMOUS", "dlq.t"));
                Assert.True((await ReadsAsync("User:alice", "open")).IsAllowed);
                Assert.False((await ReadsAsync("User:alice", "audit")).IsAllowed);
                Assert.Equal(ErrorCode.InvalidRequest, (await Assert.ThrowsAsync<KafkaException>(() => ReadsAsync("alice", "open"))).Code);

                await node.PermitAsync((ResourceType.Cluster, Access.ClusterName, AclOperation.IdempotentWrite));
                KafkaException refused = await Assert.ThrowsAsync<KafkaException>(() => ReadsAsync("User:admin", "open"));
                Assert.Equal(ErrorCode.ClusterAuthorizationFailed, refused.Code);

                Task<AccessDecision> ReadsAsync(string user, string topic) =>
                    client.Admin.Acls.CheckAsync(user, AclOperation.Read, ResourceType.Topic, topic);
            },
            ("allow.everyone.if.no.acl.found", "true"),
            ("moldau.audit.topic", "audit")
        );

    private static async Task<(ErrorCode Error, string? Message)> SetAsync(
        RawClient client,
        string topic,
        bool replacesAll,
        string? copies = null
    )
    {
        if (replacesAll)
        {
            var replace = new AlterConfigsRequest { Resources = [new() { ResourceType = GroupResource, ResourceName = "g" }] };
            replace.Resources[0].Configs.Add(new() { Name = Key, Value = topic });
            if (copies is not null)
                replace.Resources[0].Configs.Add(new() { Name = CopyKey, Value = copies });
            AlterConfigsResponse.AlterConfigsResourceResponse replaced = (await client.AskAsync(replace, 2)).Responses[0];
            return ((ErrorCode)replaced.ErrorCode, replaced.ErrorMessage);
        }

        var alter = new IncrementalAlterConfigsRequest { Resources = [new() { ResourceType = GroupResource, ResourceName = "g" }] };
        alter.Resources[0].Configs.Add(new() { Name = Key, Value = topic });
        if (copies is not null)
            alter.Resources[0].Configs.Add(new() { Name = CopyKey, Value = copies });
        IncrementalAlterConfigsResponse.AlterConfigsResourceResponse altered = (await client.AskAsync(alter, 1)).Responses[0];
        return ((ErrorCode)altered.ErrorCode, altered.ErrorMessage);
    }
}
