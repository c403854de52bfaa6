using System.Reflection;
using System.Text.RegularExpressions;
using Moldau.Client.Admin;
using Moldau.Processes;

namespace Moldau.Client.Tests;

/// <summary>Compares docs/dotnet/admin.md with the code, and with the methods of Java's Admin.</summary>
public sealed partial class AdminTableTests
{
    /// <summary>The methods of <c>org.apache.kafka.clients.admin.Admin</c> in Apache Kafka 4.4.</summary>
    private const string JavaMethods = """
        abortTransaction addRaftVoter alterClientQuotas alterConsumerGroupOffsets alterPartitionReassignments alterReplicaLogDirs
        alterShareGroupOffsets alterStreamsGroupOffsets alterUserScramCredentials clientInstanceId close create createAcls
        createDelegationToken createPartitions createTopics deleteAcls deleteConsumerGroupOffsets deleteConsumerGroups deleteRecords
        deleteShareGroupOffsets deleteShareGroups deleteStreamsGroupOffsets deleteStreamsGroups deleteTopics describeAcls
        describeClassicGroups describeClientQuotas describeCluster describeConfigs describeConsumerGroups describeDelegationToken
        describeFeatures describeLogDirs describeMetadataQuorum describeProducers describeReplicaLogDirs describeShareGroups
        describeStreamsGroups describeTopics describeTransactions describeUserScramCredentials electLeaders expireDelegationToken
        fenceProducers forceTerminateTransaction incrementalAlterConfigs listClientMetricsResources listConfigResources
        listConsumerGroupOffsets listConsumerGroups listGroups listOffsets listPartitionReassignments listShareGroupOffsets
        listStreamsGroupOffsets listTopics listTransactions metrics registerMetricForSubscription removeMembersFromConsumerGroup
        removeRaftVoter renewDelegationToken unregisterBroker unregisterController unregisterMetricFromSubscription updateFeatures
        """;

    private static readonly string Page = File.ReadAllText(Path.Join(RepositoryFolder.Root, "docs", "dotnet", "admin.md"));

    [Fact]
    public void Every_method_of_Javas_Admin_has_a_row() =>
        Assert.Equal(
            JavaMethods.Split((char[])[' ', '\r', '\n'], StringSplitOptions.RemoveEmptyEntries),
            Rows()
                .SelectMany(static row => Names().Matches(row[1]).Select(static match => match.Groups[1].Value))
                .Order(StringComparer.Ordinal)
        );

    [Fact]
    public void Every_member_in_the_table_exists()
    {
        string[][] rows = [.. Rows()];
        Assert.NotEmpty(rows);
        Assert.All(rows, static row =>
        {
            string[] members = [.. Names().Matches(row[2]).Select(static match => match.Groups[1].Value)];
            Assert.NotEmpty(members);
            Assert.All(members, static member => Assert.True(Exists(member), $"{member} does not exist"));
        });
    }

    [Fact]
    public void Every_call_of_the_AdminClient_is_on_the_page()
    {
        IEnumerable<string> calls =
            from part in typeof(AdminClient).GetProperties()
            from method in part.PropertyType.GetMethods(BindingFlags.Public | BindingFlags.Instance | BindingFlags.DeclaredOnly)
            select $"`Admin.{part.Name}.{method.Name}`";
        Assert.All(calls, static call => Assert.Contains(call, Page, StringComparison.Ordinal));
    }

    // Admin.Topics.CreateAsync is a member of a property of KafkaClient.Admin, all others are TYPE.MEMBER.
    private static bool Exists(string member) =>
        member.Split('.') switch
        {
            ["Admin", var part, var call] => typeof(AdminClient).GetProperty(part)?.PropertyType.GetMember(call).Length > 0,
            [var type, var name] => typeof(KafkaClient).Assembly.ExportedTypes.Any(each =>
                each.Name == type && each.GetMember(name).Length > 0
            ),
            _ => false,
        };

    private static IEnumerable<string[]> Rows() =>
        Page.Split('\n')
            .Where(static line => line.StartsWith("| `", StringComparison.Ordinal))
            .Skip(1)
            .Select(static line => line.Split('|'));

    [GeneratedRegex("`([^`]+)`")]
    private static partial Regex Names();
}
