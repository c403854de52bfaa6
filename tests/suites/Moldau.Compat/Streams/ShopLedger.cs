using System.Buffers.Binary;
using System.Text;
using System.Text.Json;
using Confluent.Kafka;
using Confluent.Kafka.Admin;
using Moldau.Compat.Adoption;
using Moldau.Compat.Confluent;
using Moldau.Compat.ExactlyOnce;

namespace Moldau.Compat.Streams;

/// <summary>Writes the input of examples/Sales with Confluent's client, and knows the results. One call at a time.</summary>
/// <remarks>
/// Each order has a total of its own and is suspicious, so that a lost or repeated one shows in both outputs. The results must not depend
/// on which task is ahead. So the orders of a window, which close the one before, are written when the changelogs have all earlier ones, and
/// customers move to another region only in the windows in which they order nothing. A move has the time of the window for which it holds:
/// with today's time, an order could meet the region before.
/// </remarks>
/// <param name="written">The number of windows whose input the cluster has already. Playing these writes nothing.</param>
internal sealed class ShopLedger(ConfluentClient client, int written) : IDisposable
{
    public const string CustomerChangelog = "shop-customers-changelog",
        RevenueChangelog = "shop-revenue-changelog";
    private const int Partitions = 3,
        Regions = 8,
        Customers = 16,
        OrdersOfEach = 5;
    private static readonly DateTimeOffset First = new(2020, 1, 1, 0, 0, 0, TimeSpan.Zero);
    private readonly IProducer<byte[]?, byte[]?> _producer = client.ExactProducer();
    private readonly CommittedRecords _customers = new(client, CustomerChangelog, Partitions),
        _sums = new(client, RevenueChangelog, Partitions);
    private readonly List<string> _suspicious = [],
        _revenue = [];
    private volatile int _windows;
    private volatile string _awaited = "";

    /// <summary>Gets the number of windows whose orders are processed. Thread-safe.</summary>
    public int Windows => _windows;

    /// <summary>Gets what the current window waits for. Thread-safe.</summary>
    public string Awaited => _awaited;

    /// <summary>Creates all topics but those for repartitioning. The changelog of the windows would otherwise drop such old ones.</summary>
    public static async Task CreateTopicsAsync(ConfluentClient client)
    {
        using IAdminClient admin = client.Admin();
        await admin.CreateTopicsAsync(
            new[] { "customers", "orders", "suspicious", "revenue", CustomerChangelog, RevenueChangelog }.Select(
                static topic => new TopicSpecification
                {
                    Name = topic,
                    NumPartitions = Partitions,
                    ReplicationFactor = MovingCluster.Size,
                    Configs = new() { ["cleanup.policy"] = topic is CustomerChangelog or RevenueChangelog ? "compact" : "delete" },
                }
            )
        );
    }

    /// <summary>Writes the orders of the next window and the customers of the one after it, and waits until the stores have them.</summary>
    public async Task PlayWindowAsync(CancellationToken token)
    {
        int window = _windows;
        _awaited = $"the input of window {window} is not written";
        Dictionary<string, string> rows = await MoveCustomersAsync(window + 1, token);
        // The first window only brings customers.
        Dictionary<string, string> sums = window == 0 ? [] : await OrderAsync(window, token);
        _revenue.AddRange(sums.Select(static sum => $"{sum.Key}={sum.Value}"));
        // The changelogs have the rows of all windows before the last written one, and a search for those could read past its rows.
        if (window >= written - 1)
        {
            await ReachAsync(_customers, rows, Text, token);
            await ReachAsync(_sums, sums, static key => WindowOf(key[..^sizeof(int)]), token);
        }

        _windows = window + 1;
    }

    /// <summary>Checks both outputs after the instances have stopped, and returns their numbers.</summary>
    public async Task<string> CheckAsync(TimeSpan patience, CancellationToken token)
    {
        // The last window is still open.
        string[] closed = [.. _revenue.SkipLast(Regions)];
        await CheckAsync("revenue", closed, static record => $"{WindowOf(record.Key)}={Text(record.Value)}");
        await CheckAsync("suspicious", [.. _suspicious], static record => $"{Text(record.Key)}: {SaleOf(record.Value)}");
        return $"{_suspicious.Count} orders and {closed.Length} final results are exact";

        async Task CheckAsync(string topic, string[] expected, Func<Message<byte[], byte[]>, string> describe)
        {
            // The markers of the last transactions follow their commits.
            ConsumeResult<byte[], byte[]>[] records = await Client.EventuallyAsync<ConsumeResult<byte[], byte[]>[]>(
                () => Task.FromResult(Enumerable.Range(0, Partitions).SelectMany(i => client.ReadAll(topic, i)).ToArray()),
                read => read.Length >= expected.Length,
                token,
                patience
            );
            Assert.Equal(
                expected.Order(StringComparer.Ordinal),
                records.Select(record => describe(record.Message)).Order(StringComparer.Ordinal)
            );
        }
    }

    public void Dispose()
    {
        _producer.Dispose();
        _customers.Dispose();
        _sums.Dispose();
    }

    private static DateTimeOffset StartOf(int window) => First.AddMinutes(5 * window);

    private static string NameOf(int window, int customer) => $"customer-{window % 2}-{customer}";

    private static string RegionOf(int window, int customer) => $"region-{(window + customer) % Regions}";

    private static string Text(byte[] bytes) => Encoding.UTF8.GetString(bytes);

    private static string WindowOf(byte[] key) =>
        $"{Text(key[..^sizeof(long)])}@{BinaryPrimitives.ReadInt64BigEndian(key.AsSpan(^sizeof(long)))}";

    private static string SaleOf(byte[] score)
    {
        using var document = JsonDocument.Parse(score);
        JsonElement sale = document.RootElement.GetProperty("Sale");
        return $"{sale.GetProperty("Total")} in {sale.GetProperty("Region")}";
    }

    private async Task<Dictionary<string, string>> MoveCustomersAsync(int window, CancellationToken token)
    {
        Dictionary<string, string> rows = Enumerable
            .Range(0, Customers)
            .ToDictionary(customer => NameOf(window, customer), customer => $$"""{"Region":"{{RegionOf(window, customer)}}"}""");
        await Task.WhenAll(rows.Select(row => WriteAsync("customers", row.Key, row.Value, StartOf(window), token)));
        return rows;
    }

    private async Task<Dictionary<string, string>> OrderAsync(int window, CancellationToken token)
    {
        Dictionary<string, long> sums = [];
        List<Task> writing = [];
        for (int portion = 0; portion < OrdersOfEach; portion++)
        {
            // After the grace of the window before, and out of order.
            DateTimeOffset placed = StartOf(window).AddSeconds(40 - portion);
            for (int customer = 0; customer < Customers; customer++)
            {
                (string name, string region, int total) = (NameOf(window, customer), RegionOf(window, customer), 1001 + _suspicious.Count);
                string key = $"{region}@{StartOf(window).ToUnixTimeMilliseconds()}";
                sums[key] = sums.GetValueOrDefault(key) + total;
                _suspicious.Add($"{name}: {total} in {region}");
                string order = $$"""{"CustomerId":"{{name}}","Total":{{total}},"Placed":"{{placed:O}}"}""";
                writing.Add(WriteAsync("orders", $"{total}", order, DateTimeOffset.UtcNow, token));
            }

            // Spreads a window over several transactions.
            await Task.Delay(TimeSpan.FromMilliseconds(100), token);
        }

        await Task.WhenAll(writing);
        return sums.ToDictionary(static sum => sum.Key, static sum => $"{sum.Value}");
    }

    private Task WriteAsync(string topic, string key, string value, DateTimeOffset time, CancellationToken token) =>
        _windows < written
            ? Task.CompletedTask
            : _producer.ProduceAsync(
                topic,
                new Message<byte[]?, byte[]?>
                {
                    Key = Encoding.UTF8.GetBytes(key),
                    Value = Encoding.UTF8.GetBytes(value),
                    Timestamp = new Timestamp(time),
                },
                token
            );

    /// <summary>Reads a changelog until it has these rows.</summary>
    private async Task ReachAsync(
        CommittedRecords changelog,
        Dictionary<string, string> rows,
        Func<byte[], string> keyOf,
        CancellationToken token
    )
    {
        Dictionary<string, string> found = [];
        while (rows.Except(found).ToArray() is [var missing, ..])
        {
            _awaited = $"{missing.Key} is {found.GetValueOrDefault(missing.Key, "missing")} in its changelog, and not {missing.Value}";
            if (await changelog.ReachAsync(changelog.Read.Count + 1, TimeSpan.FromSeconds(1), token))
                found[keyOf(changelog.Read[^1].Message.Key)] = Text(changelog.Read[^1].Message.Value);
        }
    }
}
