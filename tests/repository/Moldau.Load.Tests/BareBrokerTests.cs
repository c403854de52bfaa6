using System.Net;
using HdrHistogram;
using Moldau.Load.Compare.Cells;
using Moldau.Load.Compare.Wire;
using Moldau.Protocol;

namespace Moldau.Load.Tests;

public sealed class BareBrokerTests : IDisposable
{
    private const int Partitions = 3;
    private static readonly Uuid Topic = new(1, 2);
    private readonly string folder = Directory.CreateTempSubdirectory("moldau-load-tests-").FullName;

    public void Dispose() => Directory.Delete(folder, recursive: true);

    [Theory]
    [InlineData(false, 1)]
    [InlineData(false, 16)]
    [InlineData(true, 16)]
    public async Task Every_request_of_every_connection_is_answered_once(bool isSynced, int depth)
    {
        var ledger = new PartitionLedger(Partitions);
        LongHistogram latency = Latencies.New();
        var budget = RequestBudget.OfCount(500);
        using var bare = new BareBroker(folder, isSynced);
        ProduceFrame frame = Frame(BatchTemplate.OfCount(1, 100));
        ProduceConnection[] connections =
        [
            .. Enumerable.Range(0, 5).Select(_ => Producer(bare.EndPoint, frame, [0, 1, 2], depth, budget, ledger, latency)),
        ];

        await ReplayLoop.RunAsync(connections);

        Assert.Equal((500, 500), (ledger.Total, latency.TotalCount));
        foreach (ProduceConnection connection in connections)
            connection.Dispose();
    }

    [Fact]
    public async Task New_clients_are_served_after_others_have_left()
    {
        var ledger = new PartitionLedger(Partitions);
        using var bare = new BareBroker(folder, isSynced: false);
        ProduceFrame frame = Frame(BatchTemplate.OfCount(1, 100));
        for (int i = 0; i < 3; i++)
        {
            using ProduceConnection connection = Producer(bare.EndPoint, frame, [0], 1, RequestBudget.OfCount(10), ledger, null);
            await ReplayLoop.RunAsync([connection]);
        }

        Assert.Equal(30, ledger.Total);
    }

    [Fact]
    public async Task A_consumer_gets_every_batch_that_producers_send_once_in_order_and_as_it_was()
    {
        const int Requests = 200;
        BatchTemplate batch = BatchTemplate.OfCount(10, 100);
        ProduceFrame frame = Frame(batch);
        var ledger = new PartitionLedger(Partitions);
        using var bare = new BareBroker(folder, isSynced: false, new BareRelay(frame, Partitions));
        int[] partitions = [.. Enumerable.Range(0, Partitions)];
        ReplayConnection[] producers =
        [
            .. partitions.Select(partition =>
                Producer(bare.EndPoint, frame, [partition], 16, RequestBudget.OfCount(Requests), ledger, null)
            ),
        ];
        var sizes = new FetchSizes();
        long[] ends = [.. partitions.Select(_ => (long)Requests * batch.Count)];
        using var consumer = new FetchConnection(
            bare.EndPoint,
            new FetchFrame(Topic, partitions, sizes),
            sizes,
            partitions,
            new long[Partitions],
            ends,
            new BatchCheck(batch)
        );

        await ReplayLoop.RunAsync([.. producers, consumer]);

        Assert.Equal((ends.Sum(), ends.Sum()), (ledger.Total, consumer.Records));
        foreach (ReplayConnection producer in producers)
            producer.Dispose();
    }

    private static ProduceFrame Frame(BatchTemplate batch) => new(Topic, -1, batch);

    private static ProduceConnection Producer(
        IPEndPoint endPoint,
        ProduceFrame frame,
        int[] partitions,
        int depth,
        RequestBudget budget,
        PartitionLedger ledger,
        LongHistogram? latency
    ) => new(endPoint, frame, partitions, depth, budget, ledger, (_, took) => latency?.RecordValue(took), null);
}
