using System.Text;
using Confluent.Kafka;
using Moldau.Compat.Confluent;

namespace Moldau.Compat.Integrations;

/// <summary>Represents the input and the output topic of an example, and the results that the committed orders must give.</summary>
internal sealed class OrderTopics(string bootstrap)
{
    public const int Partitions = 3;
    private const int OrdersPerTransaction = 900;
    private readonly ConfluentClient _client = new(bootstrap);
    private readonly List<Order> _committed = [];
    private int _nextId;

    public string Input { get; init; } = NodeFixture.Name("orders");

    public string Output { get; } = NodeFixture.Name("results");

    /// <summary>Gets the committed orders with a total of 100 or more, in the form of <see cref="ReadOutput"/>, sorted.</summary>
    public string[] LargeOrders =>
        [.. _committed.Where(static order => order.Total >= 100).Select(static order => $"{order.Key}\t{order.Json}").Order()];

    /// <summary>Gets each customer with the sum of the committed orders, in the form of <see cref="ReadOutput"/>, sorted.</summary>
    public string[] Totals =>
        [
            .. _committed
                .GroupBy(static order => order.Customer)
                .Select(static orders => $"{orders.Key}\t{orders.Sum(static order => order.Total)}")
                .Order(),
        ];

    public async Task CreateAsync()
    {
        await _client.CreateTopicAsync(Input, Partitions);
        await _client.CreateTopicAsync(Output);
    }

    /// <summary>Writes four transactions to all partitions, of which the second and the last are aborted.</summary>
    public async Task WriteOrdersAsync()
    {
        using IProducer<byte[]?, byte[]?> producer = _client.Producer(config => config.TransactionalId = Input);
        producer.InitTransactions(ConfluentClient.Patience);
        for (int transaction = 0; transaction < 4; transaction++)
        {
            Order[] orders = [.. Enumerable.Range(_nextId, OrdersPerTransaction).Select(static id => new Order(id))];
            _nextId += orders.Length;
            producer.BeginTransaction();
            await Task.WhenAll(
                orders.Select(order => producer.ProduceAsync(new TopicPartition(Input, order.Id % Partitions), order.Message))
            );
            if (transaction % 2 == 1)
            {
                producer.AbortTransaction(ConfluentClient.Patience);
                continue;
            }

            producer.CommitTransaction(ConfluentClient.Patience);
            _committed.AddRange(orders);
        }
    }

    /// <summary>Writes three records that are not orders, at the offsets 0 to 2 of partition 0 of a new topic.</summary>
    public async Task WriteOtherRecordsAsync()
    {
        using IProducer<byte[]?, byte[]?> producer = _client.Producer();
        await ConfluentClient.ProduceAsync(producer, Input, ["not JSON", """{"total":500}"""]);
        await producer.ProduceAsync(new TopicPartition(Input, 0), new Message<byte[]?, byte[]?>());
    }

    /// <summary>Returns the records of the output in their order, each as key, tab and value.</summary>
    public string[] ReadOutput(IsolationLevel isolation = IsolationLevel.ReadCommitted) =>
        [
            .. _client
                .ReadAll(Output, isolation: isolation)
                .Select(static record =>
                    $"{Encoding.UTF8.GetString(record.Message.Key ?? [])}\t{Encoding.UTF8.GetString(record.Message.Value)}"
                ),
        ];

    /// <summary>Returns the records of the output without repetitions, sorted.</summary>
    public string[] ReadDistinct() => [.. ReadOutput().Distinct().Order()];

    /// <summary>Returns the last record of each key of the output, sorted.</summary>
    public string[] ReadLatest() => [.. ReadOutput().GroupBy(static line => line.Split('\t')[0]).Select(Enumerable.Last).Order()];

    /// <summary>Checks that the output has each large order once. It waits, because markers follow the commit of a transaction.</summary>
    public async Task AssertLargeOrdersAsync() =>
        Assert.Equal(
            LargeOrders,
            await Client.EventuallyAsync(
                () => Task.FromResult(ReadOutput().Order().ToArray()),
                read => read.Length >= LargeOrders.Length,
                TestContext.Current.CancellationToken
            )
        );

    private sealed record Order(int Id)
    {
        // Some orders have no key, like those that "moldau produce" sends from orders.jsonl.
        public string? Key => Id % 10 == 0 ? null : $"order-{Id}";

        public string Customer => $"customer-{Id % 7}";

        public int Total => 1 + (Id * 37 % 200);

        public string Json => $$"""{"id":{{Id}},"customer":"{{Customer}}","total":{{Total}}}""";

        public Message<byte[]?, byte[]?> Message =>
            new() { Key = Key == null ? null : Encoding.UTF8.GetBytes(Key), Value = Encoding.UTF8.GetBytes(Json) };
    }
}
