using Moldau.Client.Admin;
using Moldau.Client.Tests.Simulated;
using Moldau.Protocol;

namespace Moldau.Client.Tests;

public sealed class AdminResultTests
{
    [Fact]
    public void Every_result_with_an_error_code_has_ThrowIfFailed() =>
        Assert.DoesNotContain(
            typeof(AdminClient).Assembly.ExportedTypes.Where(static type => type.Namespace == typeof(AdminClient).Namespace),
            static type => type.GetProperty("Error")?.PropertyType == typeof(ErrorCode) && type.GetMethod("ThrowIfFailed") is null
        );

    [Fact]
    public void Failed_offset_resets_and_deletions_throw_with_their_partition() =>
        SimulatedCluster.Run(async cluster =>
        {
            await using KafkaClient client = cluster.Client();
            await cluster.FillAsync(client, "orders", 1, 3);
            TopicPartition known = new("orders", 0),
                unknown = new("orders", 7);
            var resets = await client.Admin.Groups.AlterOffsetsAsync("billing", [new CommittedOffset(known, 1)]);
            resets[0].ThrowIfFailed();
            resets = await client.Admin.Groups.AlterOffsetsAsync("billing", [new CommittedOffset(unknown, 1)]);
            Assert.Contains("orders-7", Assert.Throws<KafkaException>(resets[0].ThrowIfFailed).Message, StringComparison.Ordinal);
            var deletions = await client.Admin.Partitions.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [known] = 99 });
            Assert.Equal(ErrorCode.OffsetOutOfRange, Assert.Throws<KafkaException>(deletions[0].ThrowIfFailed).Code);
        });
}
