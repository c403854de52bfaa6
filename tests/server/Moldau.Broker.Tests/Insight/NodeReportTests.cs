using Moldau.Broker.Tests.Handlers.Permissions;
using Moldau.Broker.Tests.Node;
using Moldau.Broker.Tests.Quotas;
using Moldau.Broker.Tests.Sharing;
using Moldau.Insight;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Compression;
using Moldau.Protocol.Messages;
using Moldau.Security;

namespace Moldau.Broker.Tests.Insight;

/// <summary>Tests how a whole node reports its clients and the traffic of its partitions.</summary>
public sealed class NodeReportTests
{
    [Fact]
    public void A_report_needs_Describe_on_the_cluster() =>
        GuardedNode.Run(async node =>
        {
            DescribeClusterResponse refused = await node.Client.AskAsync(InsightTag.Ask(InsightParts.All), 2);
            Assert.Equal(ErrorCode.ClusterAuthorizationFailed, (ErrorCode)refused.ErrorCode);
            Assert.Null(refused.UnknownTags);

            await node.PermitAsync((ResourceType.Cluster, Access.ClusterName, AclOperation.Describe));
            Assert.Equal(
                ["ANONYMOUS", "admin"],
                (await node.World.ReportAsync()).Clients.Select(static each => each.Identity.User).Distinct().Order(StringComparer.Ordinal)
            );
        });

    [Fact]
    public void A_plain_DescribeCluster_is_answered_as_before() =>
        NodeWorld.Run(async world =>
        {
            RawClient client = await world.ConnectAsync();
            Assert.NotNull((await client.AskAsync(InsightTag.Ask(InsightParts.All), 0)).UnknownTags);
            // The request and response of the question are reused.
            foreach (
                List<UnknownTag>? tags in new List<UnknownTag>?[]
                {
                    null,
                    [new UnknownTag(10_000, [7])],
                    [new UnknownTag(DescribeClusterRequest.InsightTag, [])],
                }
            )
            {
                DescribeClusterResponse plain = await client.AskAsync(new DescribeClusterRequest { UnknownTags = tags }, 0);
                Assert.Null(plain.UnknownTags);
                Assert.Single(plain.Brokers);
            }
        });

    [Fact]
    public void A_report_has_only_the_parts_that_were_asked_for() =>
        NodeWorld.Run(async world =>
        {
            await world.CreateTopicAsync("t");
            await ProduceAsync(world, await world.ConnectAsync(), "a");
            NodeReport report = await world.ReportAsync(InsightParts.Partitions);
            Assert.Equal((1, 1, 0), (report.Node, report.Partitions.Count, report.Clients.Count));
        });

    [Fact]
    public void A_client_has_its_software_requests_records_codecs_and_errors() =>
        NodeWorld.Run(async world =>
        {
            await world.CreateTopicAsync("t");
            RawClient client = await world.ConnectAsync();
            await client.AskAsync(new ApiVersionsRequest { ClientSoftwareName = "librdkafka", ClientSoftwareVersion = "2.3.0" }, 3);
            byte[] plain = Batches.Of(world.Now(), "a", "b", "c"),
                packed = Batches.Of(new RecordBatchOptions { Compression = CompressionType.Lz4 }, world.Now(), "d");
            await client.AskAsync(Batches.Produce("t", 0, plain), 9);
            await client.AskAsync(Batches.Produce("t", 0, packed), 9);
            await client.AskAsync(Batches.Fetch("t", 0, 0), 11);
            await client.AskAsync(Batches.Fetch("t", 0, 99), 11);

            ClientActivity seen = await world.ClientAsync();
            Assert.Equal(("ANONYMOUS", "librdkafka", "2.3.0"), (seen.Identity.User, seen.Identity.Software, seen.Identity.Version));
            Assert.True(System.Net.IPAddress.TryParse(seen.Identity.Address, out _));
            Assert.Equal((1, false, (double?)2), (seen.Connections, seen.IsNode, seen.RecordsPerProduceRequest));
            Assert.Equal(
                new RequestFlow
                {
                    Requests = 5,
                    ProduceRequests = 2,
                    Connects = 1,
                    Errors = 1,
                },
                seen.Requests
            );
            int bytes = plain.Length + packed.Length;
            var records = new RecordFlow
            {
                RecordsIn = 4,
                BytesIn = bytes,
                BatchesIn = 2,
                UncompressedBytesIn = plain.Length,
                BytesOut = bytes,
            };
            Assert.Equal((records, "t", records), (seen.Records, Assert.Single(seen.Topics).Topic, seen.Topics[0].Records));
            Assert.Equal(["none", "lz4"], seen.Compression);
            Assert.Equal(("Fetch", "OFFSET_OUT_OF_RANGE"), (Assert.Single(seen.Errors).Api, seen.Errors[0].Error));
        });

    [Fact]
    public void The_records_of_a_share_group_count_for_the_client_and_the_partition() =>
        ShareWorld.Run(
            async (world, topic) =>
            {
                await world.ProduceAsync("a", "b");
                ShareMember member = await ShareMember.ConnectAsync(world, "one");
                Assert.Equal("0-1 x1", ShareMember.Acquired(await member.FetchAsync(topic, 5000)));
                RecordFlow partition = Assert.Single((await world.ReportAsync()).Partitions, static each => each.Topic == "t").Records;
                Assert.True(partition.BytesIn > 0);
                Assert.Equal((partition.BytesIn, partition.BytesIn), (partition.BytesOut, (await world.ClientAsync()).Records.BytesOut));
            }
        );

    [Fact]
    public void Rates_are_those_of_the_last_minute() =>
        NodeWorld.Run(async world =>
        {
            await world.CreateTopicAsync("t", partitions: 2);
            RawClient client = await world.ConnectAsync();
            await ProduceAsync(world, client, [.. Enumerable.Repeat("early", 10_000)]);
            for (int i = 0; i < 100; i++)
            {
                await ProduceAsync(world, client, "a", "b", "c", "d");
                await world.Scheduler.Delay(TimeSpan.FromSeconds(1));
            }

            PartitionActivity partition = Assert.Single((await world.ReportAsync()).Partitions);
            Assert.Equal(
                ("t", 0, (int?)1, 10_400.0),
                (partition.Topic, partition.Partition, partition.Leader, partition.Records.RecordsIn)
            );
            Assert.InRange(partition.PerSecond.RecordsIn, 3.5, 4.5);
            Assert.InRange((await world.ClientAsync()).RecordsPerSecond.RecordsIn, 3.5, 4.5);

            await client.CloseAsync();
            await world.Scheduler.Delay(TimeSpan.FromSeconds(61));
            ClientActivity left = await world.ClientAsync();
            Assert.Equal((0, 10_400.0, default(RecordFlow)), (left.Connections, left.Records.RecordsIn, left.RecordsPerSecond));
            Assert.Equal(default, (await world.ReportAsync()).Partitions[0].PerSecond);
        });

    [Fact]
    public void A_connection_that_keeps_changing_its_client_id_counts_as_one_client() =>
        NodeWorld.Run(async world =>
        {
            RawClient client = await world.ConnectAsync();
            for (int i = 0; i < 100; i++)
                await client.AskAsync(new MetadataRequest(), 9, $"id-{i}");
            Assert.Equal(100 - 1 - Limits.ClientIdChanges, (await world.ClientAsync("*")).Requests.Requests);
        });

    [Fact]
    public void Only_who_may_act_as_a_node_counts_as_one() =>
        GuardedNode.Run(async node =>
        {
            await node.Admin.AskAsync(new MetadataRequest(), 9, "broker-2-fetcher-0");
            await node.Client.AskAsync(new MetadataRequest(), 9, "broker-2-fetcher-0");
            NodeReport report = InsightTag.ReportOf(await node.Admin.AskAsync(InsightTag.Ask(InsightParts.Clients), 2))!;
            Assert.Equal("admin", Assert.Single(report.Clients, static client => client.IsNode).Identity.User);
        });

    [Theory]
    [InlineData("producer_byte_rate")]
    [InlineData("consumer_byte_rate")]
    public void A_throttled_client_is_named_with_its_quota(string quota) =>
        NodeWorld.Run(async world =>
        {
            await world.CreateTopicAsync("t");
            RawClient client = await world.ConnectAsync();
            await ClientQuotaTests.SetAsync(client, quota, 500, ("client-id", "test"));
            int throttleMs = (await ProduceAsync(world, client, new string('x', 10_000))).ThrottleTimeMs;
            throttleMs += (await client.AskAsync(Batches.Fetch("t", 0, 0), 11)).ThrottleTimeMs;

            Throttling throttling = Assert.Single((await world.ClientAsync()).Throttles);
            Assert.Equal((quota, (double?)500, (long)throttleMs), (throttling.Quota, throttling.Limit, throttling.TotalMs));
            ClusterEvent throttled = Assert.Single(await world.EventsAsync(EventCatalog.ClientThrottled));
            Assert.Equal(("test", quota, "500"), (throttled.Subject, throttled.Text(EventField.Setting), throttled.Text(EventField.Limit)));
        });

    private static Task<ProduceResponse> ProduceAsync(NodeWorld world, RawClient client, params string[] values) =>
        client.AskAsync(Batches.Produce("t", 0, Batches.Of(world.Now(), values)), 9);
}
