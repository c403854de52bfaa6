using Moldau.Client.Clusters;

namespace Moldau.Testing.Tests;

public sealed class ResourceTests : IDisposable
{
    private readonly string file = Path.GetTempFileName();

    public void Dispose() => File.Delete(file);

    [Fact]
    public async Task A_cluster_starts_with_what_it_can_have_of_a_file_for_production()
    {
        File.WriteAllText(
            file,
            """
            topics:
              orders: {partitions: 6, replicas: 3, configs: {min.insync.replicas: 2, remote.storage.enable: true}}
            users: {billing: {password: {env: NOT_SET}}}
            acls: [{principal: billing, allow: read, resource: 'topic:orders'}]
            schemas: {orders-value: {versions: [{type: avro, schema: '"long"'}]}}
            tables: {orders: {to: 's3://bucket/orders'}}
            """
        );
        await using TestKafka kafka = await TestKafka.StartAsync(new TestKafkaOptions { Resources = [file], SchemaRegistry = true });
        await kafka.ProduceAsync("orders", "key", "value");
        TopicMetadata orders = Assert.Single(await kafka.Client.Admin.Topics.DescribeAsync(["orders"]));
        Assert.Equal(6, orders.Partitions.Count);
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        Assert.Equal("""["orders-value"]""", await http.GetStringAsync($"{kafka.SchemaRegistryUrl}/subjects"));
    }

    [Fact]
    public async Task An_invalid_file_ends_the_start_with_its_line()
    {
        File.WriteAllText(file, "topics:\n  orders: {partitons: 6}");
        var failure = await Assert.ThrowsAsync<InvalidDataException>(() =>
            TestKafka.StartAsync(new TestKafkaOptions { Resources = [file] })
        );
        Assert.StartsWith($"{file}, line 2", failure.Message, StringComparison.Ordinal);
    }
}
