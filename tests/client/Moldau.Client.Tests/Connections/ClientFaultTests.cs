using Moldau.Client.Producing;
using Moldau.Client.Tests.Clusters;
using Moldau.Protocol.Compression;

namespace Moldau.Client.Tests.Connections;

public sealed class ClientFaultTests(Peers peers)
{
    [Fact]
    public async Task An_unhandled_exception_in_a_loop_closes_the_client_but_not_the_process()
    {
        await using KafkaClient client = KafkaClient.Create(ClientOptions.For("127.0.0.1:1"), TimeProvider.System);
        await Assert.ThrowsAsync<InvalidOperationException>(() =>
            client.Cluster.Scheduler.Start("loop", static () => throw new InvalidOperationException("broken"))
        );
        KafkaException closed = await Assert.ThrowsAsync<KafkaException>(() => client.ConnectAsync(TestContext.Current.CancellationToken));
        Assert.Contains("broken", closed.Message, StringComparison.Ordinal);
        Assert.False(closed.IsRetriable);
    }

    [Fact]
    public async Task An_unsupported_compression_level_does_not_end_the_process()
    {
        await using KafkaClient client = await peers.ClientAsync("moldau");
        await Assert.ThrowsAnyAsync<Exception>(async () =>
        {
            await using var producer = new Producer(
                client,
                new ProducerOptions { Compression = CompressionType.Gzip, CompressionLevel = 0 }
            );
            await producer.ProduceAsync(new ProducerRecord(Names.New("level"), "v"u8.ToArray()), TestContext.Current.CancellationToken);
        });
        Assert.NotEmpty((await client.Admin.Cluster.DescribeAsync(TestContext.Current.CancellationToken)).Brokers);
    }
}
